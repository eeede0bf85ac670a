package admin

import (
	"fmt"
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
)

var (
	descDiskInfo      = diskDesc("cairn_disk_info", "1 for each disk that is not retired.", "state", "health")
	descDiskFill      = diskDesc("cairn_disk_fill_ratio", "Share of the disk that is not free.")
	descDiskLatency   = diskDesc("cairn_disk_write_latency_seconds", "Duration of a recent write of one block to the disk, with its sync.")
	descDiskCondition = diskDesc("cairn_disk_condition", "1 for each warning or critical condition of the disk.", "condition")
)

func diskDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(name, help, append([]string{"disk", "node", "path", "device", "serial"}, labels...), nil)
}

func diskLabels(node string, d client.Disk, more ...string) []string {
	return append([]string{fmt.Sprint(d.ID), node, strings.ToValidUTF8(d.Path, "?"), d.Device, d.Serial}, more...)
}

func emitDisks(st *health.Status, gauge emit) {
	for _, z := range st.Zones {
		for _, n := range z.Nodes {
			for _, d := range n.Disks {
				emitDisk(n.Name, d, gauge)
			}
		}
	}
	emitted := map[string]bool{} // labels must be unique
	for _, c := range st.DiskConditions() {
		key := fmt.Sprint(c.Disk.ID, " ", c.Name)
		if c.Severity != health.Info && !emitted[key] {
			emitted[key] = true
			gauge(descDiskCondition, 1, diskLabels(c.Node, c.Disk, c.Name)...)
		}
	}
}

func emitDisk(node string, d client.Disk, gauge emit) {
	if d.State == placement.DiskRetired.String() {
		return
	}
	gauge(descDiskInfo, 1, diskLabels(node, d, d.State, d.Health)...)
	if d.Fill != nil {
		gauge(descDiskFill, *d.Fill, diskLabels(node, d)...)
	}
	if d.Latency > 0 {
		gauge(descDiskLatency, float64(d.Latency), diskLabels(node, d)...)
	}
}
