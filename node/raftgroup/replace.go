package raftgroup

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

// replacement is a good replica's rows, in tables that are ready to be ingested.
type replacement struct {
	g  *Group
	in *installer
}

// firstReplacementTable keeps the names of a replacement's tables apart from those of a
// snapshot that Raft receives at the same time.
const firstReplacementTable = 1 << 24

// replaceQuarantined is the host's goroutine that ends quarantines. It sleeps while there
// is none. All replicas are handled together because one damaged table may span several.
func (h *Host) replaceQuarantined() {
	beat := h.opts.HeartbeatTimeout
	backoff := retry.Exponential(beat/4, 300*beat)
	var again <-chan time.Time
	for {
		select {
		case <-h.ctx.Done():
			return
		case <-h.scrub.quarantined:
			backoff.Reset()
		case <-again:
		}
		again = nil
		if !h.tryReplacements() {
			again = time.After(backoff.Next())
		}
	}
}

// tryReplacements makes one attempt for each quarantined replica, and reports whether all
// succeeded.
func (h *Host) tryReplacements() (ok bool) {
	ok = true
	failed := func(g *Group, err error) {
		ok = false
		g.log.Warn("cannot replace the metadata of a damaged replica; retrying", "err", err)
		g.scrub.mu.Lock()
		defer g.scrub.mu.Unlock()
		g.scrub.replaceErr = err
	}
	over := make(chan struct{})
	defer close(over)
	groups := h.running()
	slices.SortFunc(groups, func(a, b *Group) int { return cmp.Compare(a.id, b.id) })
	var ready []replacement
	for _, g := range groups {
		// The task keeps Group.Close from returning while its rows are worked on.
		if !g.scrub.quarantined.Load() || g.fsm.haltError() != nil || !g.tasks.run(func() { <-over }) {
			continue
		}
		in, err := g.fetchRows()
		if err != nil && g.resumeIfLast() {
			continue
		}
		if err != nil {
			failed(g, err)
			continue
		}
		defer in.abort() // tables that were ingested are gone already
		ready = append(ready, replacement{g, in})
	}
	swapped := len(ready) > 0
	for len(ready) > 0 {
		n, err := h.swapRows(ready)
		for _, r := range ready[:n] {
			if err != nil {
				failed(r.g, err)
			} else if err := r.g.catchUp(); err != nil {
				failed(r.g, err)
			}
		}
		ready = ready[n:]
	}
	// That verifies the new rows, and finds other groups that share a damaged table.
	if swapped {
		h.requestComparisons()
	}
	return ok
}

// requestComparisons asks the leaders of the groups that are in service here to compare them.
func (h *Host) requestComparisons() {
	for _, g := range h.running() {
		node, _ := g.Leader()
		if m, ok := memberOn(g.Members(), node); ok && !g.scrub.quarantined.Load() {
			_ = g.callMember(g.ctx, voteTimeout, m, rpc.RaftRequestComparison, noFields{}, noFields{}, nil) // else the schedule gets to it
		}
	}
}

// fetchRows copies the rows of the next source into tables, and waits until they may
// take the place of the replica's.
func (g *Group) fetchRows() (in *installer, err error) {
	sources := g.sources()
	if len(sources) == 0 {
		return nil, errors.New("the group has no other replica")
	}
	g.scrub.mu.Lock()
	from := sources[g.scrub.nextAttempt%len(sources)]
	g.scrub.nextAttempt++
	g.scrub.mu.Unlock()

	in = newInstaller(g.fsm.snaps, 0, 0, groupConfig{})
	in.first = firstReplacementTable
	err = g.download(from, in)
	if err == nil {
		err = g.awaitSwap(in.pos)
	}
	if err != nil {
		in.abort()
		return nil, fmt.Errorf("copy from node %d: %w", from.Node, err)
	}
	return in, nil
}

func (g *Group) download(from Member, in *installer) error {
	q := exportRequest{session: rand.Uint64(), first: true, least: g.fsm.pos.Load().index}
	for r := (exportReply{}); !r.last; q.first = false {
		if g.h.space.full.Load() {
			return errors.New("the metadata disk has no space for a second copy of the metadata; free some space there")
		}
		err := g.callMember(g.ctx, pageTimeout, from, rpc.RaftExport, &q, &r, func(part []byte) (err error) {
			if q.first {
				in.pos.index, in.pos.term = r.index, r.term
				in.conf, err = decodeConfig([]byte(r.config))
				if err != nil {
					return err
				}
			}
			g.h.space.wrote(len(part))
			return in.write(part)
		})
		if err != nil {
			return err
		}
	}
	return in.finish()
}

// awaitSwap waits until the log reaches the position of the new rows, so that a restart
// finds them as it would its own, and until the last reader of the old rows has left.
func (g *Group) awaitSwap(pos position) error {
	beat := g.h.opts.HeartbeatTimeout
	for deadline := time.Now().Add(10 * beat); ; {
		var l raft.Log
		var err error
		switch {
		case pos.index > max(g.scrub.delivered.Load(), g.fsm.pos.Load().index) && (g.logs.GetLog(pos.index, &l) != nil || l.Term != pos.term):
			err = fmt.Errorf("the log here has not reached entry %d", pos.index)
		case g.scrub.readers.Load() > 0:
			err = errors.New("the old rows are still being read")
		}
		if err == nil || time.Now().After(deadline) || retry.Sleep(g.ctx, beat/50) != nil {
			return err
		}
	}
}

// swapRows replaces the rows of the first n replicas, as many as have no other group between
// them, in one atomic and durable step. Their key range is cut out of the tables without
// reading those that lie inside it, which is how a damaged table goes away.
func (h *Host) swapRows(ready []replacement) (n int, err error) {
	h.scrub.swapping.Lock()
	defer h.scrub.swapping.Unlock()
	for n = 1; n < len(ready) && !h.hasGroupBetween(ready[n-1].g.id, ready[n].g.id); {
		n++
	}
	var files []string
	for _, r := range ready[:n] {
		r.g.scrub.applying.Lock()
		defer r.g.scrub.applying.Unlock()
		if r.g.fsm.pos.Load().index > r.in.pos.index { // the log may not reach back to them
			return n, errors.New("the copy is older than the rows that it should replace")
		}
		files = append(files, r.in.files...)
	}
	if err := h.flushForSwap(); err != nil {
		return n, err
	}
	newest, err := h.newestTable()
	if err != nil {
		return n, err
	}
	span := pebble.KeyRange{Start: appendGroup(nil, ready[0].g.id), End: appendGroup(nil, ready[n-1].g.id+1)}
	if _, err := h.db.IngestAndExcise(h.ctx, files, nil, nil, span); err != nil {
		return n, fmt.Errorf("install rows: %w", err)
	}
	for _, r := range ready[:n] {
		r.g.scrub.replacedTables.Store(newest)
		r.g.scrub.replacedIndex.Store(r.in.pos.index)
		if err := r.g.fsm.load(); err != nil {
			r.g.fsm.halt(err)
		}
	}
	return n, nil
}

func (h *Host) hasGroupBetween(a, b GroupID) bool {
	ids := h.Stored()
	h.mu.Lock()
	defer h.mu.Unlock()
	for id := range h.groups {
		ids = append(ids, id)
	}
	return slices.ContainsFunc(ids, func(id GroupID) bool { return a < id && id < b })
}

// flushForSwap empties the memtables, for which Pebble would wait without end on a full or
// dead disk. Unlike flush it ignores background errors: a damaged table causes a stream of
// them.
func (h *Host) flushForSwap() error {
	flushed, err := h.db.AsyncFlush()
	if err != nil {
		return fmt.Errorf("flush rows: %w", err)
	}
	select {
	case <-flushed:
		return h.ctx.Err()
	case <-h.ctx.Done():
		return h.ctx.Err()
	case <-time.After(flushAtEndTimeout):
		return errors.New("flush rows: the metadata disk is full or does not respond")
	}
}

// catchUp applies the entries that were held back during the quarantine, and ends it.
func (g *Group) catchUp() error {
	return g.applyHeldBack(g.fsm.halt, func() error {
		g.log.Info("the rows of the damaged replica were replaced", "index", g.fsm.pos.Load().index)
		why := g.ScrubStats().Quarantine
		g.scrub.applyFailed.Store(false)
		return g.updateScrub(func(r *scrubRecord) {
			r.replaced, r.replacedAt, r.replacedWhy = r.replaced+1, store.TimeOf(g.h.opts.Clock()), why
			r.quarantine, r.sources = "", nil
		})
	})
}

// applyHeldBack applies the entries that were held back, and calls end before Raft hands over the next.
// If an entry cannot be applied, it calls failed instead.
func (g *Group) applyHeldBack(failed func(error), end func() error) error {
	for {
		done, err := g.applyHeldBatch(failed, end)
		if done || err != nil {
			return err
		}
	}
}

func (g *Group) applyHeldBatch(failed func(error), end func() error) (done bool, err error) {
	g.scrub.applying.Lock()
	defer g.scrub.applying.Unlock()
	if err := cmp.Or(g.fsm.haltError(), g.ctx.Err()); err != nil {
		return false, err
	}
	var logs []*raft.Log
	next := g.fsm.pos.Load().index + 1
	for ; next <= g.scrub.delivered.Load() && len(logs) < maxEntries; next++ {
		l := &raft.Log{}
		if err := g.logs.GetLog(next, l); err != nil {
			return false, fmt.Errorf("read entry %d: %w", next, err)
		}
		if l.Type == raft.LogCommand || l.Type == raft.LogConfiguration {
			logs = append(logs, l)
		}
	}
	if err := g.fsm.applyBatch(logs, make([]any, len(logs))); err != nil {
		failed(err)
		return false, err
	}
	if next <= g.scrub.delivered.Load() {
		return false, nil
	}
	return true, end()
}
