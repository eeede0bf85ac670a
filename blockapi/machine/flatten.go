package machine

import "github.com/cairn-storage/cairn/internal/wire"

// Flatten copies rows from a clone's parent, a bounded number at a time, until
// the clone does not need the parent any more: reads then have fewer places to
// look at, and the parent's point is unpinned. Pages are not copied.
type Flatten struct{ Branch Branch }

func (x *Flatten) wire(c *wire.Coder) { wire.U32(c, &x.Branch) }

// apply gives the copies seq 0, so that they lie under all versions of the
// clone's own and show where those do not.
func (x *Flatten) apply(c *change) (wirer, error) {
	r, err := c.branch(x.Branch)
	if err != nil || r.parent == 0 {
		return &Progress{}, err
	}
	k, err := c.newSweeper(x.Branch, r)
	if err != nil {
		return nil, err
	}
	reply, err := k.flatten()
	if err := k.close(err); err != nil {
		return nil, err
	}
	if reply.More {
		c.putBranch(x.Branch, r)
		return reply, nil
	}
	parent, seq := r.parent, r.parentSeq
	r.parent, r.parentSeq, r.flatten = 0, 0, 0
	c.putBranch(x.Branch, r)
	return reply, c.unpin(parent, seq)
}

// flatten copies what the parent shows from the branch's flatten mark on, and
// moves the mark.
func (k *sweeper) flatten() (*Progress, error) {
	under, err := k.lineage(k.r.parent, k.r.parentSeq)
	if err != nil {
		return nil, err
	}
	reply := &Progress{}
	for budget := stepRows; budget > 0 && len(k.tally.order) < stepBlobs; {
		x, ok, more := k.versions.next(under, k.r.flatten, &budget)
		if !ok && more == 0 {
			return reply, nil
		}
		if !ok {
			k.r.flatten = more
			break
		}
		from, err := k.chunkRow(x.chunk, under[x.layer].branch, x.seq)
		if err != nil {
			return nil, err
		}
		if from.mapped() > 0 && k.falls(x.chunk, 0) {
			reply.Rows++
			if err := k.insert(x.chunk, 0, from); err != nil {
				return nil, err
			}
		}
		k.r.flatten = x.chunk + 1
	}
	reply.More = true
	return reply, nil
}

// falls reports whether a read of the branch at seq or later finds no version that new: it
// does at the first such point, or without one at the head, if it does anywhere.
func (k *sweeper) falls(chunk uint32, seq Seq) bool {
	at, ok := k.points.from(k.branch, seq)
	if !ok {
		if !k.r.headLives() {
			return false
		}
		at = maxSeq
	}
	_, own := k.versions.newestIn(window{layer{k.branch, at}, seq}, chunk)
	return !own
}

// insert makes from the branch's version of the chunk at seq, where it has none.
func (k *sweeper) insert(chunk uint32, seq Seq, from *content) error {
	elder, younger, err := k.versions.neighbours(chunk, k.branch, seq)
	if err != nil {
		return err
	}
	grown, err := k.tally.replace(elder, nil, from, younger)
	if err != nil {
		return err
	}
	k.r.stored += uint64(grown)
	k.putChunk(chunk, k.branch, seq, from)
	return nil
}
