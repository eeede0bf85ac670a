package machine

import (
	"cmp"
	"context"
	"reflect"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Queries of a group without a majority. An owner's commands, such as Renew, Seal and Flush, are
// often undecided then. They change the volume's rows but not its contents, so a reader can start
// from the rows before them and take the rest from the journal.

var _ store.Reconciler = (*Machine)(nil)

// Unowned is a [Takeover] for reading only. Its Volume is as the committed commands left it. Its
// Segments include those of undecided commands, so nothing may be changed or dropped because of them.
type Unowned struct {
	Takeover
	// End is the least LSN at which the journal ends. Replicas that have less lack flushed writes.
	End LSN
}

func (u *Unowned) wire(c *wire.Coder) {
	u.Takeover.wire(c)
	wire.U64(c, &u.End)
}

type askUnowned struct{ Branch Branch }

func (x *askUnowned) wire(c *wire.Coder) { wire.U32(c, &x.Branch) }

func (x *askUnowned) read(v view) (wirer, error) {
	r, vol, err := v.activeVolume(x.Branch)
	if err != nil {
		return nil, err
	}
	t, err := v.takeover(x.Branch, r, vol)
	if err != nil {
		return nil, err
	}
	t.Volume.Lease = 0
	return &Unowned{Takeover: *t, End: max(r.sealed, r.flushed)}, nil
}

// Unowned returns what it takes to read a volume without claiming it.
func (c *Client) Unowned(ctx context.Context, family store.NS, b Branch) (*Unowned, error) {
	var u Unowned
	err := c.ask(ctx, family, queryUnowned, &askUnowned{b}, &u)
	if !store.Is(err, store.KindUnknownFormat) {
		return &u, err
	}
	t, err := c.Volume(ctx, family, b) // the replica runs release 0.3.0
	t.Volume.Lease = 0
	return &Unowned{Takeover: *t, End: max(t.Volume.Sealed, t.Volume.Flushed)}, err
}

// UnownedPageMap is [Client.PageMap] without the undecided commands. With the journal that
// [Client.Unowned] describes, it gives the volume's contents, provided that a later call of that
// method still has the same result.
func (c *Client) UnownedPageMap(ctx context.Context, family store.NS, t Target, from uint32, n int) (*PageMap, error) {
	var p PageMap
	err := c.ask(ctx, family, queryUnownedMap, &askMap{t, from, uint32(n)}, &p)
	if store.Is(err, store.KindUnknownFormat) { // the replica runs release 0.3.0
		return c.PageMap(ctx, family, t, from, n)
	}
	return &p, err
}

// Settings returns a volume's row for a caller that needs neither its owner, its journal nor its
// counters. Unlike [Client.Volume], it works while commands that change only these are undecided.
func (c *Client) Settings(ctx context.Context, family store.NS, b Branch) (*Volume, error) {
	t, err := c.Volume(ctx, family, b)
	if !store.NoQuorum(err) {
		return &t.Volume, err
	}
	u, err := c.Unowned(ctx, family, b)
	return &u.Volume, err
}

// Reconcile implements [store.Reconciler].
func (*Machine) Reconcile(query, earlier, later []byte) ([]byte, bool) {
	switch _, op := open(query); op {
	case queryUnownedMap:
		return earlier, true
	case queryUnowned:
		return reconcile(earlier, later, (*Unowned).add)
	case queryTakeover:
		return reconcile(earlier, later, func(a, b *Takeover) bool {
			extendLease(&a.Volume, &b.Volume)
			return reflect.DeepEqual(a, b)
		})
	case queryVolumes:
		return reconcile(earlier, later, func(a, b *Volumes) bool {
			for i := range min(len(a.Volumes), len(b.Volumes)) {
				extendLease(&a.Volumes[i], &b.Volumes[i])
			}
			return reflect.DeepEqual(a, b)
		})
	}
	return nil, false
}

// reconcile decodes two replies, and returns the first as merge leaves it.
func reconcile[T any, P interface {
	*T
	wirer
}](earlier, later []byte, merge func(a, b P) bool) ([]byte, bool) {
	a, b := P(new(T)), P(new(T))
	if cmp.Or(answered(earlier, nil, a), answered(later, nil, b)) != nil || !merge(a, b) {
		return nil, false
	}
	return encode(a), true
}

// extendLease gives both rows the longer lease, which the owner may be relying on.
func extendLease(a, b *Volume) {
	a.Lease = max(a.Lease, b.Lease)
	b.Lease = a.Lease
}

// add takes in the journal of a later state, and reports whether the volume is otherwise the same.
func (u *Unowned) add(later *Unowned) bool {
	if !reflect.DeepEqual(u.Volume.settings(), later.Volume.settings()) {
		return false
	}
	u.End = max(u.End, later.End)
	for _, s := range later.Segments {
		i, found := slices.BinarySearchFunc(u.Segments, s.Number, func(x Segment, number uint32) int { return cmp.Compare(x.Number, number) })
		if found {
			u.Segments[i] = s
		} else {
			u.Segments = slices.Insert(u.Segments, i, s)
		}
		// An owner registers segments only after its claim was committed, and writes only to those.
		u.Volume.Epoch = max(u.Volume.Epoch, s.Epoch)
	}
	return len(u.Segments) <= MaxSegments
}

// settings returns the row without the fields that change while the contents and the access stay.
func (v Volume) settings() Volume {
	v.Epoch, v.Owner, v.Lease = 0, "", 0
	v.Flushed, v.Sealed, v.Seq = 0, 0, 0
	v.Mapped, v.Stored, v.Snapshots, v.Depth = 0, 0, 0, 0
	return v
}
