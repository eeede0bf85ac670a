package machine

import (
	"cmp"
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

var (
	_ store.Restorer   = (*Machine)(nil)
	_ store.Renumberer = (*Machine)(nil)
	_ store.Referrer   = (*Machine)(nil)
)

// Restore implements [store.Restorer]. The journals' holders know later volumes, epochs
// and segments than a backup does, and exports later snapshots. Segments that the rows
// name are replayed as far as they are still there; they keep their epochs, by which a
// recovery knows them.
func (*Machine) Restore(e store.Era, col store.Col, value []byte) ([]byte, error) {
	edit := func(row wirer, change func() error) ([]byte, error) {
		err := decode(value, row, store.KindCorrupt, "row of a backup")
		if err == nil {
			err = change()
		}
		if err != nil {
			return nil, err
		}
		return encode(row), nil
	}
	switch col {
	case colFamily:
		f := &familyRec{}
		return edit(f, func() error { return cmp.Or(store.Advance(e, &f.lastBranch), store.Advance(e, &f.lastSnapshot)) })
	case colBranch:
		r := &branchRec{}
		return edit(r, func() error {
			r.disown()
			return cmp.Or(store.Advance(e, &r.epoch), store.Advance(e, &r.segment))
		})
	}
	return value, nil
}

// pastRestore is a quarter of an era. Numbers that begin so far into one are above those of a restore
// that had the same era and was given up, and still let a later restore use the next era.
const pastRestore = 1 << 22

// Renumber implements [store.Renumberer]. It moves the same counters as a restore. An owner that
// still runs is refused from then on, and the next one replays the journal.
func (*Machine) Renumber(tx store.Txn, e store.Era) error {
	v := view{tx}
	f, err := load[familyRec](v, colFamily, nil, "family row")
	if err != nil {
		return err
	}
	f = cmp.Or(f, &familyRec{}) // the lost entries may have made its first volume
	store.Skip(e, &f.lastBranch)
	store.Skip(e, &f.lastSnapshot)
	tx.Put(colFamily, Key, nil, encode(f))
	return v.walk(colBranch, nil, nil, func(suffix, value []byte) (bool, error) {
		r := &branchRec{}
		if err := decode(value, r, store.KindCorrupt, "branch row"); err != nil {
			return true, err
		}
		r.disown()
		store.Skip(e, &r.epoch)
		store.Skip(e, &r.segment)
		r.epoch += pastRestore
		r.segment += pastRestore
		tx.Put(colBranch, Key, suffix, encode(r))
		return false, nil
	})
}

// SkipEra releases a volume, and moves its epoch and segment numbers past those that a restore in
// the next era has used. The journal replicas remember them after that restore is given up.
type SkipEra struct {
	Branch Branch
	Epoch  uint64
}

func (x *SkipEra) wire(c *wire.Coder) {
	wire.U32(c, &x.Branch)
	wire.U64(c, &x.Epoch)
}

func (x *SkipEra) apply(c *change) (wirer, error) {
	r, err := c.owned(x.Branch, x.Epoch)
	if err != nil {
		return nil, err
	}
	next := store.EraOf(r.epoch) + 1
	if next == 0 {
		return nil, refuse(store.KindTooLarge, ReasonLimit, "the volume has used all generations; create another from a snapshot", "%v", x.Branch)
	}
	r.disown()
	r.epoch = next.First() + pastRestore
	r.segment = max(r.segment, uint32(r.epoch))
	c.putBranch(x.Branch, r)
	return nil, nil
}

// SkipEra sends a [SkipEra].
func (c *Client) SkipEra(ctx context.Context, family store.NS, x *SkipEra) error {
	return c.do(ctx, family, opSkipEra, x, nil)
}

// disown ends the lease of a branch's owner, if it has one.
func (r *branchRec) disown() {
	if r.owner != "" {
		r.owner, r.lease = "", 0
	}
}

// Refs implements [store.Referrer].
func (*Machine) Refs(row store.Row) (string, []store.Ref, error) {
	if row.Col != colChunk {
		return "", nil, nil
	}
	if len(row.Suffix) != len(chunkSuffix(0, 0, 0)) {
		return "", nil, store.Errorf(store.KindCorrupt, "decode chunk row", "suffix %x", row.Suffix)
	}
	var c content
	err := decode(row.Value, &c, store.KindCorrupt, "chunk row")
	const mib = ChunkSize >> 20
	at, volume := int64(suffix32(row.Suffix, 0))*mib, FormatID(VolumePrefix, row.NS, suffix32(row.Suffix, 1))
	return fmt.Sprintf("MiB %d to %d of %s, or of its snapshots and clones", at, at+mib, volume), c.refs, err
}
