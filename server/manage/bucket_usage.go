package manage

import (
	"cmp"
	"encoding/hex"
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// measureTime is how long one call goes on measuring.
const measureTime = time.Second

// Measurable names the buckets that have objects of their own.
func (h *Buckets) Measurable(c *caller.Caller) ([]string, error) {
	names := []string{}
	err := h.each(c, func(b *bucket.Bucket) error {
		if !b.Has(bucket.FieldDirectory) {
			names = append(names, b.Name)
		}
		return nil
	})
	return names, err
}

// Usage measures a bucket by storage class, from a cursor on.
func (h *Buckets) Usage(c *caller.Caller, name, from string) (*client.BucketUsage, error) {
	n, b, err := h.measurable(c, name)
	if err != nil {
		return nil, err
	}
	cursor, err := hex.DecodeString(from)
	if err != nil {
		return nil, &store.Error{Op: opMeasureBucket, Kind: store.KindInvalid, Resource: "cursor", Err: err}
	}
	view, began := n.Root().View(), time.Now()
	meter := usage.Meter{Objects: machine.NewClient(n.Store()), Locate: locator(view), Now: began, Day: cmp.Or(h.Day, 24*time.Hour)}
	classes := usage.Usage{}
	for {
		if cursor, err = meter.Page(c.Context(), b.NS(), cursor, &classes); err != nil {
			return nil, err
		}
		if cursor == nil || time.Since(began) > measureTime {
			return &client.BucketUsage{Classes: classes, Notes: classNotes(view.Policies(), classes), Cursor: hex.EncodeToString(cursor)}, nil
		}
	}
}

// locator tells of a blob by the policy of its placement group.
func locator(view *root.View) func(store.Ref) (usage.Code, int64) {
	return func(ref store.Ref) (usage.Code, int64) {
		var p *placement.Policy
		if pg := view.PG(placement.PGID(ref.Blob.PG())); pg != nil {
			p = view.Policy(pg.Policy)
		}
		if p == nil { // the group is newer than this node's map
			return usage.Code{Placement: "unknown"}, 0
		}
		stored := int64(blob.StoredBytes(*p, int(ref.Len)))
		if ref.Blob.IsMember() { // its share of the pack
			_, size := ref.Blob.InPack()
			stored = int64(blob.StoredBytes(*p, size)) * int64(store.MemberRoom(int(ref.Len))) / int64(size)
		}
		return usage.Code{Placement: p.Class.String(), Label: p.Label}, stored
	}
}

// classNotes says which of the classes in use the cluster has no policy for, and what would give it one.
func classNotes(policies []placement.Policy, used usage.Usage) map[string]string {
	notes := map[string]string{}
	for _, u := range used {
		c, _ := class.Of(u.Class)
		switch p, _ := placement.Select(policies, c.Placement, store.MaxBlob); {
		case c.Placement == store.ClassOneZone && p.Class == c.Placement && p.Zone == "":
			notes[c.Name] = "each blob is in one zone, but not all in the same one: choose a zone with `cairn apply --one-zone`"
		case p.Class == c.Placement:
		case c.Placement == store.ClassOneZone:
			notes[c.Name] = "stored in all zones: choose one with `cairn apply --one-zone`"
		case c.Placement == store.ClassArchive:
			notes[c.Name] = "stored on ordinary disks: add archive disks, then run `cairn apply --reencode`"
		default:
			notes[c.Name] = "stored like STANDARD, because no wider code is as safe; `cairn plan` reports when there are enough nodes for one"
		}
	}
	return notes
}
