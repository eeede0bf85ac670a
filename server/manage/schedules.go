package manage

import (
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
)

// Schedules lists the snapshot schedules.
func (h *Volumes) Schedules(c *caller.Caller) ([]client.Schedule, error) {
	list, err := h.Ops.Schedules(c)
	out := []client.Schedule{}
	for _, x := range list {
		out = append(out, client.Schedule{
			Name: x.Name, TagKey: x.Tag.Key, TagValue: x.Tag.Value,
			EveryHours: int(x.Every / time.Hour), Keep: x.Keep, KeepForHours: int(x.KeepFor / time.Hour),
		})
	}
	return out, err
}

// AddSchedule adds one.
func (h *Volumes) AddSchedule(c *caller.Caller, x client.Schedule) (client.Schedule, error) {
	return x, h.Ops.AddSchedule(c, &control.Schedule{
		Name: x.Name, Tag: machine.Tag{Key: x.TagKey, Value: x.TagValue}, Every: time.Duration(x.EveryHours) * time.Hour,
		Keep: x.Keep, KeepFor: time.Duration(x.KeepForHours) * time.Hour,
	})
}
