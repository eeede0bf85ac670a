package health

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/data"
	pb "github.com/cairn-storage/cairn/proto"
)

// fillOf returns the share of a disk that is not free, or nil if its heartbeat does not tell.
func fillOf(row *pb.DiskRow, beat *pb.DiskBeat) *float64 {
	if row.Bytes == 0 || beat.Used+beat.Free == 0 {
		return nil
	}
	return new(1 - float64(min(beat.Free, row.Bytes))/float64(row.Bytes))
}

// addDevice completes a disk with what its node says of the hardware. A released disk has no
// heartbeat, and keeps the health that it had.
func (f *Facts) addDevice(d *Disk, row *pb.DiskRow) {
	all := f.ReportOf(row.Node).GetDevices()
	i := slices.IndexFunc(all, func(r *pb.DeviceReport) bool { return bytes.Equal(r.Uuid, row.Uuid) })
	if i < 0 {
		return
	}
	r := all[i]
	d.Device = r.Device
	d.Serial = r.Serial
	d.Latency = seconds(time.Duration(r.LatencyUs) * time.Microsecond)
	d.Released = r.Released
	switch {
	case r.Hung:
		d.Health = hungWord
		d.Reason = r.Fault
	case r.Fault != "":
		d.Health = data.Failed.String()
		d.Reason = r.Fault
	}
}

// whereabouts says where a person finds a disk: "/srv/1 (/dev/sdb, serial WD-123)".
func whereabouts(d Disk) string {
	path := cmp.Or(d.Path, "its path")
	switch {
	case d.Serial != "":
		return fmt.Sprintf("%s (%s, serial %s)", path, d.Device, d.Serial)
	case d.Device != "":
		return fmt.Sprintf("%s (%s)", path, d.Device)
	}
	return path
}

// releasedFault is the condition of a disk that was released after a fault.
func releasedFault(n Node, d Disk) Condition {
	c := Condition{
		Name: "disk-failed", Severity: Critical, Since: d.Since, Affected: []string{diskName(n, d)},
		What: diskName(n, d) + " has failed, and is released", detail: d.Reason,
		Next: fmt.Sprintf("unmount %s, mount an empty disk there and run `cairn disk replace %s %s`; if the device works, `cairn disk reopen %[2]s %[3]s` uses it again",
			whereabouts(d), n.Name, cmp.Or(d.Path, "PATH")),
	}
	if d.Health == hungWord {
		c.Name = "disk-hung"
		c.Severity = Warning
		c.What = diskName(n, d) + " completes no writes, and is released"
	}
	return c
}

// DiskConditions returns the conditions that affect each disk, by its number.
func (s *Status) DiskConditions() map[uint32][]Condition {
	byName := map[string][]Condition{}
	for _, c := range s.Conditions {
		for _, name := range c.Affected {
			byName[name] = append(byName[name], c)
		}
	}
	byDisk := map[uint32][]Condition{}
	s.eachDisk(func(n Node, d Disk) { byDisk[d.ID] = byName[diskName(n, d)] })
	return byDisk
}
