package s3api

import (
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/inventory"
)

var inventorySetting = namedSetting[inventory.Config]{
	Named: inventory.Setting, root: inventory.Root, listRoot: "ListInventoryConfigurationsResult",
	id: func(c *inventory.Config) string { return c.ID },
	check: func(q *request, _ *bucket.Bucket, _ *inventory.Config) error {
		return q.refuseInDirectory("An inventory")
	},
}

func (g *Gateway) startInventories() {
	w := &inventory.Worker{
		List: g.objects.ListVersions, Transport: g.Transport, Day: calendar.Day(g.day),
		Logger: g.observer.log, Metrics: g.observer.inventory,
	}
	g.jobs.Add(w.Job())
}
