package meta

import (
	"context"
	"iter"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// Observer is told what happens to this node's replicas. Its functions must not block.
type Observer struct {
	// Committed gets the writes of state machines, once queries can see them.
	Committed func(group uint32, writes iter.Seq2[store.NS, store.Cols])
	// LeaderChanged is called when a replica begins or ceases to lead.
	LeaderChanged func(group uint32, leads bool)
}

// Observe sets the server's one observer.
func (s *Server) Observe(o *Observer) { s.observer.Store(o) }

// Leads returns nil if this node leads a group, and otherwise the error that redirects a caller.
func (s *Server) Leads(ctx context.Context, group uint32) error {
	g, err := s.group(group)
	if err != nil || g.IsLeader() {
		return err
	}
	snap, err := g.ReadIndex(ctx)
	if err == nil {
		snap.Close()
	}
	return err
}

func (s *Server) leaderChanged(group uint32, leads bool) {
	if o := s.observer.Load(); o != nil {
		o.LeaderChanged(group, leads)
	}
}

func (s *Server) committed(group uint32, changes iter.Seq[raftgroup.Change]) {
	if o := s.observer.Load(); o != nil {
		o.Committed(group, writesOf(changes))
	}
}

// writesOf yields the columns that each run of changes to one namespace has written.
func writesOf(changes iter.Seq[raftgroup.Change]) iter.Seq2[store.NS, store.Cols] {
	return func(yield func(store.NS, store.Cols) bool) {
		var ns store.NS
		var cols store.Cols
		for c := range changes {
			if len(c.Key) < 9 || store.Col(c.Key[0]) < firstCol || store.Col(c.Key[0]) > lastCol {
				continue
			}
			if next := store.NS(be64(c.Key[1:9])); next != ns {
				if cols != 0 && !yield(ns, cols) {
					return
				}
				ns = next
				cols = 0
			}
			cols |= 1 << c.Key[0]
		}
		if cols != 0 {
			yield(ns, cols)
		}
	}
}
