package meta

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A reconciler looks after each change of the map, but no more often than every minLook, and every
	// maxLook for groups that it has begun to lead.
	minLook = 10 * time.Millisecond
	maxLook = time.Second
	// deletedLook is how often it looks for the rows of deleted namespaces.
	deletedLook = time.Minute
)

// RangeReconciler makes the groups that this node leads follow the root's range directory. It reshapes their
// ranges, and carries out their moves, one at a time for each group.
type RangeReconciler struct {
	server    *Server
	client    *Client
	log       *slog.Logger
	retries   store.Retries
	killpoint killpoint.Hook

	busy     sync.Map // the tasks that run
	failed   sync.Map // the tasks that may have a failure on record
	running  sync.WaitGroup
	warnings rate.Sometimes
}

// task is a kind of work on a group.
type task struct {
	group uint32
	moves bool
}

// NewRangeReconciler returns the reconciler of a node. hook is nil but in tests.
func NewRangeReconciler(s *Server, c *Client, retries store.Retries, hook killpoint.Hook) *RangeReconciler {
	return &RangeReconciler{server: s, client: c, log: s.log, retries: retries, killpoint: hook, warnings: rate.Sometimes{First: 10, Interval: 10 * time.Second}}
}

// Run works until ctx ends.
func (s *RangeReconciler) Run(ctx context.Context) {
	defer s.running.Wait()
	for lookedAll := time.Now(); ctx.Err() == nil; {
		_, changed := s.server.view.Epoch()
		all := time.Since(lookedAll) > deletedLook
		if all {
			lookedAll = time.Now()
		}
		wait := maxLook
		if len(s.server.view.Reshaped()) == 0 {
			wait = deletedLook
		}
		working := map[uint32]bool{}
		for _, g := range s.server.led() {
			if s.look(ctx, g, all) {
				wait = 10 * minLook
				working[uint32(g.ID())] = true
			}
		}
		if all {
			s.forgetFailures(working)
		}
		if retry.Sleep(ctx, minLook) == nil {
			_ = retry.SleepOrWake(ctx, wait, changed) // the loop sees the context
		}
	}
}

// look starts what there is to do for a group, and reports whether there is anything.
func (s *RangeReconciler) look(ctx context.Context, g *replica, all bool) (work bool) {
	id, view := uint32(g.ID()), s.server.view
	var behind []store.NS
	var move *pb.RangeRow
	for _, ns := range view.Reshaped() {
		rows, has := view.Ranges(ns), g.mirror.of(ns)
		if !has.follows(wantedLayout(ns, 0, rows, id)) {
			behind = append(behind, ns)
			continue
		}
		for _, r := range rows {
			if r.Group == id && r.To != 0 && (move == nil || has.inMove(r.Gen).state == frozen) {
				move = r
			}
		}
	}
	if all {
		era := store.Era(view.Cluster().Era)
		for ns, has := range g.mirror.all {
			// A namespace whose name a recovery has lost was not emptied first.
			mayHaveRows := has.version > 1 || ns.ID() < era.First() && view.Version() >= version.Min
			if mayHaveRows && has.version != deleted && len(view.Ranges(ns)) == 0 {
				behind = append(behind, ns)
			}
		}
	}
	if len(behind) > 0 {
		s.start(ctx, task{group: id}, func() (failed error) {
			for _, ns := range behind {
				s.killpoint.At("range/changed")
				if err := s.client.Reshape(ctx, ns, id); err != nil {
					failed = err
				}
				s.killpoint.At("range/reshaped")
			}
			return failed
		})
	}
	if move != nil {
		s.start(ctx, task{group: id, moves: true}, func() error { return s.move(ctx, g, move) })
	}
	return len(behind) > 0 || move != nil
}

// start runs a task unless it is running.
func (s *RangeReconciler) start(ctx context.Context, t task, run func() error) {
	if _, busy := s.busy.LoadOrStore(t, true); busy {
		return
	}
	s.running.Go(func() {
		defer s.busy.Delete(t)
		err := run()
		if err == nil {
			s.track(t).Done()
		}
		if err != nil && ctx.Err() == nil && store.ReasonOf(err) != root.ReasonChanged {
			s.track(t).Note(err)
			s.failed.Store(t, true)
			s.warnings.Do(func() { s.log.Warn("a change of ranges failed", "group", t.group, "move", t.moves, "err", err) })
			_ = retry.Sleep(ctx, maxLook/4) // the node may be stopping
		}
	})
}

func (s *RangeReconciler) track(t task) retry.Task {
	kind := "range-change"
	if t.moves {
		kind = "range-move"
	}
	return retry.Track(s.retries, kind, fmt.Sprint("group meta ", t.group))
}

// forgetFailures withdraws the failures of the groups that have no work here any more.
func (s *RangeReconciler) forgetFailures(working map[uint32]bool) {
	for key := range s.failed.Range {
		t := key.(task)
		if !working[t.group] {
			s.failed.Delete(t)
			s.track(t).Done()
		}
	}
}

// led returns the replicas that lead.
func (s *Server) led() (led []*replica) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, g := range s.groups {
		if g.IsLeader() {
			led = append(led, g)
		}
	}
	return led
}
