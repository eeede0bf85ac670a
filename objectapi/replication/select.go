package replication

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// idOf returns the number by which shipments name a destination. It must never change.
func idOf(arn string) machine.Destination {
	sum := sha256.Sum256([]byte(arn))
	return machine.Destination(binary.BigEndian.Uint64(sum[:]) | 1)
}

// Wants reports whether a new object is to be replicated, and so begins as PENDING.
func (c *Config) Wants(key string, m *machine.Meta) bool {
	return len(c.senders(key, &machine.Record{Meta: *m}, true)) > 0
}

// senders returns the rules that send a version (data), or a change of its attributes, one for
// each destination. A nil configuration has none.
func (c *Config) senders(key string, r *machine.Record, data bool) []*Rule {
	if c == nil {
		return nil
	}
	return slices.DeleteFunc(c.rulesFor(key, r.Tags), func(rule *Rule) bool { return !rule.sends(r, data) })
}

// sends reports whether a rule that covers a version sends it (RP-2, RP-4, RP-5, RP-7).
func (r *Rule) sends(v *machine.Record, data bool) bool {
	if v.Replication == machine.Replica {
		return !data && r.selection().ReplicaModifications.on()
	}
	if v.Marker {
		return r.Filter == nil || r.Markers.on()
	}
	if encryptionOf(v) == sse.KMS && !r.selection().KMS.on() {
		return false
	}
	if !data {
		return v.Replication != ""
	}
	c, _ := class.Of(v.StorageClass)
	return !c.Archived
}

// encryptionOf returns how a version is encrypted. An envelope that cannot be read counts as
// none: the reading of the data will say what is wrong with it.
func encryptionOf(v *machine.Record) sse.Mode {
	info, _ := sse.Describe(v.Encryption)
	return info.Mode
}

func routesOf(rules []*Rule) []machine.Route {
	routes := make([]machine.Route, len(rules))
	for i, r := range rules {
		routes[i] = machine.Route{To: idOf(r.Destination.Bucket), Timed: r.timed()}
	}
	return routes
}

// Again returns what has a version replicated once more to all its destinations, whatever became
// of it before; nil if no rule sends it.
func (c *Config) Again(key string, v *machine.Record, now store.Time) *machine.Dispatch {
	rules := c.senders(key, v, true)
	if len(rules) == 0 {
		return nil
	}
	return &machine.Dispatch{Key: key, Version: v.Version, Data: true, Since: now, Routes: routesOf(rules)}
}
