package health

import (
	"fmt"

	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/placement"
)

// findHiddenFullDisks names the full disks that findSpace leaves out, for a cluster that rejects data.
// Writers go by a disk's last heartbeat until it is marked out: it may come back as full as it
// was, and the shards that it missed could not be backfilled.
func findHiddenFullDisks(v *view) (out []Condition) {
	if !v.outlook.TakesDataGivenRoom() {
		return nil
	}
	v.eachDisk(func(n Node, d Disk) {
		if !v.outlook.full(placement.DiskID(d.ID)) {
			return
		}
		c := Condition{Name: "disk-full", Severity: Critical, Affected: []string{diskName(n, d)}}
		switch {
		case d.Health != data.Full.String():
			c.What, c.detail = diskName(n, d)+" was full when it last responded", "it counts as full until it is marked out"
			c.Next = fmt.Sprintf("bring it back, then delete data or add disks; or wait until it is marked out, after `down_out`; "+
				"if the node is permanently lost, run `cairn node remove %s`", n.Name)
		case d.State == placement.DiskDraining.String():
			c.What = diskName(n, d) + " is full and accepts no new shards"
			c.Next = "delete data, or let its drain finish; see `cairn plan status`"
		default:
			return
		}
		out = append(out, c)
	})
	return out
}
