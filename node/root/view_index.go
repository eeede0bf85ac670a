package root

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// The rows that a view keeps in order: the ranges of each namespace, and the names of each owner.

func (v *View) setRangeLocked(r *pb.Row) error {
	if len(r.Key) < 9 {
		return store.Errorf(store.KindCorrupt, "update map", "range key of %d bytes", len(r.Key))
	}
	ns, start := store.NS(binary.BigEndian.Uint64(r.Key[1:])), r.Key[9:]
	list := v.ranges[ns]
	if !v.copied[ns] {
		list, v.copied[ns] = slices.Clone(list), true
	}
	i, found := slices.BinarySearchFunc(list, start, func(x *pb.RangeRow, start []byte) int { return bytes.Compare(x.Start, start) })
	if found || len(list) > 0 {
		v.notifyLocked(Change{Ranges: ns})
	}
	if found {
		list = slices.Delete(list, i, i+1)
	}
	if !r.Deleted {
		row := &pb.RangeRow{}
		if err := decodeRow(r.Value, row); err != nil {
			return err
		}
		list = slices.Insert(list, i, row)
		if row.Gen > 1 {
			v.reshaped[ns] = struct{}{}
		}
	}
	v.ranges[ns] = list
	if len(list) == 0 {
		delete(v.ranges, ns)
		delete(v.reshaped, ns)
	}
	return nil
}

type ownerKind struct {
	owner string
	kind  store.NameKind
}

func (v *View) setNameLocked(r *pb.Row) error {
	if len(r.Key) < 3 {
		return store.Errorf(store.KindCorrupt, "update map", "name key of %d bytes", len(r.Key))
	}
	kind, name := store.NameKind(r.Key[1]), string(r.Key[2:])
	v.notifyLocked(Change{Kind: kind, Name: name})
	if v.names[kind] == nil {
		v.names[kind] = map[string]*pb.NameRow{}
	}
	before := v.names[kind][name]
	err := setRow(v.names[kind], name, r, &pb.NameRow{})
	created := before == nil && v.names[kind][name].GetGen() == 1
	if mayRevoke(kind, created) {
		v.accessChanges++
	}
	was := ownerKind{before.GetOwner(), kind}
	is := ownerKind{v.names[kind][name].GetOwner(), kind}
	if i, found := slices.BinarySearch(v.owned[was], name); found && was != is {
		v.owned[was] = slices.Delete(v.owned[was], i, i+1)
		if len(v.owned[was]) == 0 {
			delete(v.owned, was)
		}
	}
	if i, found := slices.BinarySearch(v.owned[is], name); !found && is.owner != "" {
		v.owned[is] = slices.Insert(v.owned[is], i, name)
	}
	return err
}

// namesOf is [Client.ListNames] for one owner.
func (v *View) namesOf(kind store.NameKind, owner, after string, limit int) []store.Name {
	v.mu.RLock()
	defer v.mu.RUnlock()
	names := v.owned[ownerKind{owner, kind}]
	page := []store.Name{}
	for i, _ := slices.BinarySearch(names, after+"\x00"); i < len(names) && len(page) < limit; i++ {
		n := NameOf(v.names[kind][names[i]])
		n.Attrs = bytes.Clone(n.Attrs)
		page = append(page, n)
	}
	return page
}

// CountNames implements [store.Names].
func (c *Client) CountNames(_ context.Context, kind store.NameKind, owner string) (int, error) {
	c.view.mu.RLock()
	defer c.view.mu.RUnlock()
	return len(c.view.owned[ownerKind{owner, kind}]), nil
}

// viewIsCurrent reports whether the view soon has all that the root committed before the call.
func (c *Client) viewIsCurrent(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, 250*time.Millisecond)
	defer cancel()
	return c.syncOnce(ctx) == nil
}
