package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
)

// reversion is a [Revert] that the chunk rows do not show yet.
//
// A read at seq or later ignores the branch's older versions, and continues in source. No flush
// writes at seq. Sweep puts a version there for each chunk that differs between source and seq-1,
// and then removes the reversion, which changes no read. Both points are pinned until then.
type reversion struct {
	seq    Seq
	source layer
	next   uint32 // chunks below are settled
}

func (x *reversion) wire(c *wire.Coder) {
	wire.U32(c, &x.seq)
	x.source.wire(c)
	wire.U32(c, &x.next)
}

// base returns the oldest seq of the branch that a read at seq sees, and where the read continues.
func (r *branchRec) base(seq Seq) (oldest Seq, under layer) {
	for _, x := range slices.Backward(r.reversions) {
		if x.seq <= seq {
			return x.seq, x.source
		}
	}
	return 0, layer{r.parent, r.parentSeq}
}

// beginReversion uses up the branch's current seq, which must have no versions. The caller stores r.
func (c *change) beginReversion(b Branch, r *branchRec, source layer) error {
	seq := r.seq
	r.seq++
	r.reversions = append(r.reversions, reversion{seq: seq, source: source})
	c.put(colSweep, be32(uint32(b), uint32(seq)), &sweepRec{seq: seq}) // brings Sweep to the branch
	if err := c.pin(b, seq-1); err != nil {
		return err
	}
	return c.pin(source.branch, source.seq)
}

// settle does a bounded step of a branch's oldest reversion.
func (c *change) settle(b Branch, r *branchRec) (*Progress, error) {
	k, err := c.newSweeper(b, r)
	if err != nil {
		return nil, err
	}
	x := &r.reversions[0]
	rows, done, err := k.settleSome(x)
	if err := k.close(err); err != nil {
		return nil, err
	}
	if done {
		if err := c.unpin(b, x.seq-1); err != nil {
			return nil, err
		}
		if err := c.unpin(x.source.branch, x.source.seq); err != nil {
			return nil, err
		}
		r.reversions = r.reversions[1:]
	}
	c.putBranch(b, r)
	return &Progress{More: true, Rows: rows}, nil
}

// settleSome advances x.next, and returns how many versions it wrote.
func (k *sweeper) settleSome(x *reversion) (rows int, done bool, err error) {
	before, err := k.lineage(k.branch, x.seq-1)
	if err != nil {
		return 0, false, err
	}
	after, err := k.lineage(x.source.branch, x.source.seq)
	if err != nil {
		return 0, false, err
	}
	both := slices.Concat(before, after)
	for budget := stepRows; budget > 0 && len(k.tally.order) < stepBlobs; {
		found, ok, more := k.versions.next(both, x.next, &budget)
		if !ok {
			x.next = more
			return rows, more == 0, nil
		}
		x.next = found.chunk + 1
		if !k.falls(found.chunk, x.seq) || k.versions.sameVersion(before, after, found.chunk) {
			continue
		}
		want, err := k.versions.resolve(after, found.chunk)
		if err != nil {
			return 0, false, err
		}
		// The clone of nil is a version of zeroes, which hides the older ones.
		if err := k.insert(found.chunk, x.seq, want.clone()); err != nil {
			return 0, false, err
		}
		rows++
	}
	return rows, false, nil
}
