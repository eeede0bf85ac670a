package node

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/topology"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// A node releases a disk that has failed or is drained: it closes all its files, so that the disk can
// be unmounted. That changes nothing on the disk or in the cluster map, and is undone by opening it.

const (
	// releaseInterval is how often the node looks for disks to release. It costs no call while there is none.
	releaseInterval = 2 * time.Second
	// releaseTimeout bounds the calls that decide on one disk.
	releaseTimeout = 30 * time.Second
)

var (
	errReleased = errors.New("it is released, and can be unmounted")
	errLastCopy = errors.New("it stays open for reads, because it may have the last copy of some data")
)

// JournalFinder names the volumes whose journals may need one of the disks.
type JournalFinder func(ctx context.Context, disks []uint32) (volumes []string, err error)

// FindJournalsWith lets the node release its drained disks. The engine does not know volumes.
func (n *Node) FindJournalsWith(find JournalFinder) { n.disks.journalsOn.Store(&find) }

// releaseDisks runs until ctx ends.
func (n *Node) releaseDisks(ctx context.Context) {
	releases := retry.TrackEach(n.retries, "release")
	for range retry.Ticks(ctx, releaseInterval) {
		results := map[string]error{}
		for id, d := range n.disks.data.ByID() {
			results[fmt.Sprint("disk ", id)] = n.releaseIfDue(ctx, id, d)
		}
		releases.Note(results)
	}
}

// releaseIfDue returns no error while a rebuild or a drain is under way.
func (n *Node) releaseIfDue(ctx context.Context, id placement.DiskID, d *disk.Disk) error {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	view := n.root.View()
	fault := n.disks.faultOf(id)
	due := false
	var err error
	switch {
	case fault != nil && !placement.AdminState(view.Disk(id).GetAdmin()).Counted():
		due, err = n.mayReleaseFailed(ctx, id, d)
	case slices.Contains(view.Plan().GetDisks(), uint32(id)) && view.Plan().GetDoneMs() != 0:
		fault = nil
		due = n.mayReleaseDrained(ctx, id)
	}
	if !due {
		return err
	}
	return n.disks.release(ctx, d, fault)
}

// faultOf returns the last heartbeat of a disk that has failed or rejects all writes, and otherwise
// nil. Writes that hang keep a filesystem busy, whatever the node closes.
func (s *diskSet) faultOf(id placement.DiskID) *pb.DiskBeat {
	beat := s.root.Live().Disk(id)
	if data.Health(beat.GetHealth()) == data.Failed {
		return beat
	}
	if !beat.GetHung() {
		return nil
	}
	for _, stall := range s.writeProbes.Load().stalls() {
		if stall.Disk == uint32(id) && stall.Error != "" {
			return &pb.DiskBeat{Hung: true, Why: stall.Error}
		}
	}
	return nil
}

// mayReleaseFailed reports whether a failed disk that is marked out is of no more use. Its journal
// is of none, because it cannot be fenced.
func (n *Node) mayReleaseFailed(ctx context.Context, id placement.DiskID, d *disk.Disk) (bool, error) {
	dead, _ := readDisk(n.disks.data.Path(d), func() (bool, error) { return d.Dead(), nil }) // one that hangs may return
	rebuilding, err := n.root.Rebuilding(id)
	if rebuilding && !dead || err != nil {
		return false, err
	}
	facts := health.Collect(ctx, n.fabric, n.root)
	loss := health.Loss{Disks: []uint32{uint32(id)}}
	last, err := facts.LastCopies(loss, nil)
	if err != nil {
		return false, err
	}
	if last.Groups > 0 || facts.Names["volumes"] > 0 && facts.Slots(id) > 0 && !facts.UnflushedBlobsSurvive(loss) {
		return false, errLastCopy
	}
	return true, nil
}

// mayReleaseDrained reports whether `cairn plan status`, which also says what a drain waits for, calls
// a disk safe to switch off. A mirror that cannot do without the disk keeps it open.
func (n *Node) mayReleaseDrained(ctx context.Context, id placement.DiskID) bool {
	find := n.disks.journalsOn.Load()
	if find == nil || n.mirror.cannotSpare(id) {
		return false
	}
	facts := health.Collect(ctx, n.fabric, n.root)
	return topology.SafeToRemove(facts, uint32(id), func(disks []uint32) ([]string, error) { return (*find)(ctx, disks) })
}

// release closes a disk. fault is nil for one that is drained.
func (s *diskSet) release(ctx context.Context, d *disk.Disk, fault *pb.DiskBeat) error {
	err := s.paths.lockCommand(ctx)
	if err != nil {
		return err
	}
	defer s.paths.unlock()
	i := slices.IndexFunc(s.paths.all, func(p *diskPath) bool { return p.open == d })
	if i < 0 {
		return nil // it was unmounted or reopened meanwhile
	}
	p := s.paths.all[i]
	p.device = proto.CloneOf(p.device)
	p.device.Released = true
	p.device.Fault = fault.GetWhy()
	p.device.Hung = fault.GetHung()
	p.problem = errReleased.Error()
	s.paths.publishDevices() // first, because the mirror looks when it sees the disk closed
	s.detach(p)
	s.log.Info("a disk is released, and can be unmounted", "disk", p.Path, "device", p.device.Device, "serial", p.device.Serial)
	return nil // watchPaths registers the change
}

// staysReleased reports whether the disk at a path was released after a drain that still holds. One
// that was released after a fault needs no such test: it is opened as at a start, if it can be.
func (s *diskSet) staysReleased(p *diskPath) bool {
	if !p.device.GetReleased() || p.device.Fault != "" || !bytes.Equal(p.device.Uuid, p.found.UUID[:]) {
		return false
	}
	return slices.Contains(s.root.View().Plan().GetDisks(), s.diskByUUID(p.device.Uuid).GetId())
}

// isReleased reports whether a disk, given by its UUID in hex, is released.
func (s *diskSet) isReleased(uuid string) bool {
	devices := s.paths.devices.Load()
	return devices != nil && slices.ContainsFunc(*devices, func(d *pb.DeviceReport) bool { return d.Released && hex.EncodeToString(d.Uuid) == uuid })
}
