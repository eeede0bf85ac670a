package manage

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
)

// Retentions lists the rules of the recycle bin.
func (h *Volumes) Retentions(c *caller.Caller) ([]client.RetentionRule, error) {
	list, err := h.Ops.Retentions(c)
	out := []client.RetentionRule{}
	for _, x := range list {
		out = append(out, client.RetentionRule{Name: x.Name, TagKey: x.Tag.Key, TagValue: x.Tag.Value, Days: x.Days})
	}
	return out, err
}

// AddRetention adds one.
func (h *Volumes) AddRetention(c *caller.Caller, x client.RetentionRule) (client.RetentionRule, error) {
	return x, h.Ops.AddRetention(c, &control.Retention{Name: x.Name, Tag: machine.Tag{Key: x.TagKey, Value: x.TagValue}, Days: x.Days})
}
