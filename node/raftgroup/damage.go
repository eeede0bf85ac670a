package raftgroup

import (
	"bytes"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/store"
)

// Damage that a replica meets by itself, without a comparison.
//
// A table with a bad checksum is this disk's fault, so its replicas are quarantined at once. A row that
// makes no sense may be the same on all replicas: the leader gives way, and a comparison decides. The
// last replica in service stays, and answers what it can.

// tableDamaged quarantines the replicas with rows in a damaged table. Pebble calls it from
// the read or the compaction that met the damage. One that is being compared is left to the comparison.
func (h *Host) tableDamaged(info pebble.DataCorruptionInfo) {
	h.log.Error("metadata store: a table is damaged", "info", info.String())
	number, _ := strconv.ParseUint(strings.TrimSuffix(filepath.Base(info.Path), ".sst"), 10, 64)
	for _, g := range h.running() {
		if number <= g.scrub.replacedTables.Load() {
			continue // a compaction that began before the rows were replaced
		}
		lower, upper := groupBounds(g.id)
		overlaps := bytes.Compare(info.Bounds.Start, upper) < 0 && info.Bounds.End.IsUpperBoundFor(bytes.Compare, lower)
		if overlaps && !g.scrub.hashing.Load() && g.hasStandIn() {
			g.quarantineUnreadable("file " + info.Path + " is damaged")
		}
	}
}

// newestTable returns the highest number of a table's file.
func (h *Host) newestTable() (number uint64, err error) {
	levels, err := h.db.SSTables()
	for _, table := range slices.Concat(levels...) {
		number = max(number, uint64(table.BackingSSTNum))
	}
	return number, err
}

// hasStandIn reports whether another replica is known to be in service.
func (g *Group) hasStandIn() bool {
	leader, known := g.Leader()
	if leader == g.self.Node {
		return len(g.successors()) > 0
	}
	return known
}

// resumeIfLast returns a replica to service with its damaged table, if no other is in service. Several
// may meet damage before they hear of each other's. Checksums keep the damage out of any answer.
func (g *Group) resumeIfLast() bool {
	s := &g.scrub
	s.mu.Lock()
	outvoted := s.record.quarantine != ""
	s.mu.Unlock()
	if outvoted || s.applyFailed.Load() || slices.ContainsFunc(g.sources(), g.inService) {
		return false
	}
	err := g.applyHeldBack(func(error) { s.applyFailed.Store(true) }, func() error {
		g.log.Warn("no other replica is in service; this one continues with its damaged table")
		s.mu.Lock()
		defer s.mu.Unlock()
		s.unreadable = ""
		s.quarantined.Store(s.whyLocked() != "")
		return nil
	})
	return err == nil
}

// inService asks a member whether it is not quarantined.
func (g *Group) inService(m Member) bool {
	var reply hashReply
	err := g.callMember(g.ctx, g.h.opts.HeartbeatTimeout, m, rpc.RaftHash, &hashRequest{}, &reply, nil)
	return err == nil && reply.state != hashQuarantined
}

// isDamage reports whether an error says that the rows are not what was written.
func isDamage(err error) bool {
	return pebble.IsCorruptionError(err) || store.Is(err, store.KindCorrupt)
}

// QueryError returns what the sender of a query gets for its error. If the fault may be this replica's
// and another can take over, that is [store.KindUnavailable], on which the sender asks again.
func (g *Group) QueryError(err error) error {
	if !isDamage(err) && !store.Is(err, store.KindInternal) {
		return err
	}
	unusable := g.usable()
	if unusable != nil {
		return unusable
	}
	if len(g.eagerSuccessors()) == 0 {
		return err
	}
	if !g.reluctant() {
		g.log.Error("a query failed on this replica's rows; comparing them with the others", "err", err)
		g.RequestComparison(true)
	}
	g.noteGivingWay()
	g.yield(g.reluctant, g.eagerSuccessors, "this replica cannot answer a query; transferring leadership")
	return g.unavailable("this replica cannot answer the query, and is transferring leadership")
}
