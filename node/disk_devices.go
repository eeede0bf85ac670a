package node

import (
	"bytes"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// noteDevice records the hardware of the disk that was found at a path. It is kept when the disk dies
// or is unmounted, which is when the operator needs it.
func (p *diskPath) noteDevice() {
	at, _ := readDisk(p.Path, func() (diskfs.Location, error) { return diskfs.Locate(p.Path) }) // a disk in memory has none
	hardware := at.Hardware()
	p.filesystem = filesystemAt(p.Path)
	p.device = &pb.DeviceReport{Uuid: slices.Clone(p.found.UUID[:]), Device: hardware.Device, Serial: hardware.Serial}
}

// publishDevices makes the devices of the paths available to reports. The caller holds the turn.
func (ps *diskPaths) publishDevices() {
	var devices []*pb.DeviceReport
	for _, p := range ps.all {
		if p.device != nil && bytes.Equal(p.device.Uuid, p.uuid) {
			devices = append(devices, p.device)
		}
	}
	ps.devices.Store(&devices)
}

// devices describes the hardware of the node's disks. It waits for no I/O.
func (s *diskSet) devices(probes *writeProbes) (reports []*pb.DeviceReport) {
	published := s.paths.devices.Load()
	if published == nil {
		return nil
	}
	for _, device := range *published {
		r := proto.CloneOf(device)
		latency := probes.latency(placement.DiskID(s.diskByUUID(r.Uuid).GetId()))
		r.LatencyUs = uint64(latency.Microseconds())
		reports = append(reports, r)
	}
	return reports
}

// latency returns that of a disk's probe, or 0 if it has none.
func (p *writeProbes) latency(id placement.DiskID) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, probe := range p.disks {
		if probe.id == id {
			return probe.Latency()
		}
	}
	return 0
}
