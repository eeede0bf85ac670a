package admin

import (
	"fmt"
	"math"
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
	conditions := st.DiskConditions()
	for _, z := range st.Zones {
		for _, n := range z.Nodes {
			for _, d := range n.Disks {
				if d.State != placement.DiskRetired.String() {
					emitDisk(n.Name, d, conditions[d.ID], gauge)
				}
			}
		}
	}
}

func emitDisk(node string, d client.Disk, conditions []health.Condition, gauge emit) {
	fill, latency := math.NaN(), math.NaN()
	if d.Fill != nil {
		fill = *d.Fill
	}
	if d.Latency > 0 {
		latency = float64(d.Latency)
	}
	gauge(descDiskInfo, 1, diskLabels(node, d, d.State, d.Health)...)
	gauge(descDiskFill, fill, diskLabels(node, d)...)
	gauge(descDiskLatency, latency, diskLabels(node, d)...)
	active := map[string]bool{"disk-failed": false} // so that a healthy disk has a series
	for _, c := range conditions {
		if c.Severity != health.Info {
			active[c.Name] = true
		}
	}
	for name, holds := range active {
		gauge(descDiskCondition, one(holds), diskLabels(node, d, name)...)
	}
}
