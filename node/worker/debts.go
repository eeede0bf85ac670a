package worker

import (
	"cmp"
	"context"
	"math/bits"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fill"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/progress"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxDebts is how many debts that can be paid now a pass takes on; the rest
	// waits for the next.
	maxDebts = 10_000
	// repairBatch is how many shards a node is asked for at a time, and
	// repairTimeout how long it may take for them.
	repairBatch   = 16
	repairTimeout = time.Minute
	// passTime is when a pass that gets on ends all the same: debts that are held back must
	// not hold up more urgent ones, deletions, or the counts in the status.
	passTime = 10 * time.Second
)

// payDebts brings in owed shards.
func (w *Worker) payDebts(ctx context.Context, g *raftgroup.Group, s *GroupStats) (err error) {
	defer func() { s.Jobs.Debts.SetError(err) }()
	debts, err := w.readDebts(g, s)
	s.DebtsIncomplete = err != nil
	if err != nil || len(debts) == 0 {
		return err
	}
	if err := w.forgetDroppedSlots(ctx, g, debts); err != nil {
		return err
	}
	byNode, err := w.assign(debts)
	if err != nil {
		return err
	}
	var calls errgroup.Group
	for node, owed := range byNode {
		calls.Go(func() error { return w.payNode(ctx, g, node, owed, &s.Jobs.Debts) })
	}
	return calls.Wait()
}

// readDebts reads the group's debts, those with the least redundancy left first.
func (w *Worker) readDebts(g *raftgroup.Group, s *GroupStats) ([]meta.Debt, error) {
	snap, err := g.ReadLocal()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	var debts []meta.Debt
	shards := 0
	for d, err := range meta.Debts(snap, store.BlobID{}) {
		if err != nil {
			return nil, err
		}
		s.Debts++
		shards += bits.OnesCount16(d.Missing)
		w.countByDisk(d, s.DebtsByDisk)
		s.DebtsByLeft[w.left(d)]++
		if made := store.TimeOf(store.Epoch2020) + 1000*store.Time(d.Blob.Created()); s.OldestDebt == 0 || made < s.OldestDebt {
			s.OldestDebt = made
		}
		if w.payable(d) || w.droppedSlots(d) != 0 {
			debts = append(debts, d)
		}
		if len(debts) == 2*maxDebts {
			debts = w.mostUrgent(debts)
		}
	}
	s.Jobs.Debts.SetLeft(uint64(shards))
	return w.mostUrgent(debts), nil
}

func (w *Worker) countByDisk(d meta.Debt, shards map[uint32]uint64) {
	holders, _ := w.places(d.Blob)
	for i, holder := range holders {
		if d.Missing&(1<<i) != 0 {
			shards[uint32(holder)]++
		}
	}
}

// mostUrgent sorts debts by redundancy left, then by age, and keeps the first maxDebts.
func (w *Worker) mostUrgent(debts []meta.Debt) []meta.Debt {
	left := make(map[store.BlobID]int, len(debts))
	for _, d := range debts {
		left[d.Blob] = w.left(d)
	}
	slices.SortStableFunc(debts, func(a, b meta.Debt) int {
		return cmp.Or(cmp.Compare(left[a.Blob], left[b.Blob]), cmp.Compare(a.Blob.Created(), b.Blob.Created()))
	})
	return debts[:min(len(debts), maxDebts)]
}

// left returns how many more shards the blob could lose.
func (w *Worker) left(d meta.Debt) int {
	return w.cfg.Root.Left(w.cfg.Root.View().PG(placement.PGID(d.Blob.PG())), d.Missing)
}

// payable reports whether a node that should have one of the shards answers.
func (w *Worker) payable(d meta.Debt) bool {
	pg := w.cfg.Root.View().PG(placement.PGID(d.Blob.PG()))
	if pg == nil {
		return false
	}
	for i, holder := range pg.Holders {
		if d.Missing&(1<<i) != 0 && w.answers(holder) {
			return true
		}
	}
	return false
}

// answers reports whether the node of a disk is up, and the disk does not hang.
func (w *Worker) answers(d placement.DiskID) bool {
	state, _ := w.cfg.Root.Live().Node(placement.NodeID(w.cfg.Root.View().Disk(d).GetNode()))
	return state == root.Up && !w.cfg.Root.Live().Disk(d).GetHung()
}

// owed is a shard that a node should get.
type owed struct {
	id   disk.ShardID
	left int
}

// assign sorts the owed shards by the node that should have them; nodes that do
// not answer are left out.
func (w *Worker) assign(debts []meta.Debt) (map[placement.NodeID][]owed, error) {
	view := w.cfg.Root.View()
	topo, err := view.Topology()
	if err != nil {
		return nil, err
	}
	out := map[placement.NodeID][]owed{}
	for _, d := range debts {
		pg := view.PG(placement.PGID(d.Blob.PG()))
		if pg == nil {
			continue
		}
		for i, holder := range pg.Holders {
			node, ok := topo.NodeOf(holder)
			if d.Missing&(1<<i) == 0 || !ok {
				continue
			}
			if w.answers(holder) {
				out[node.ID] = append(out[node.ID], owed{disk.ShardID{Blob: d.Blob, Index: uint8(i)}, w.left(d)})
			}
		}
	}
	return out, nil
}

// payNode asks one node for its owed shards, batch by batch, and ends what is
// paid. A node that does not answer ends the pass for it; a shard that cannot be
// had now does not keep the others waiting.
func (w *Worker) payNode(ctx context.Context, g *raftgroup.Group, node placement.NodeID, all []owed, job *progress.Job) (failed error) {
	began := time.Now()
	for batch := range slices.Chunk(all, repairBatch) {
		ids := make([]disk.ShardID, len(batch))
		for i, o := range batch {
			ids[i] = o.id
		}
		rctx, cancel := w.whileUp(ctx, node, repairTimeout)
		done, last, err := fill.Ask(rctx, w.cfg.Fabric, node, ids, batch[0].left <= 1)
		cancel()
		if err != nil {
			return err
		}
		var paid []meta.Debt
		for i, ok := range done {
			if ok {
				paid = append(paid, meta.Debt{Blob: ids[i].Blob, Missing: 1 << ids[i].Index})
			}
		}
		if len(paid) > 0 {
			w.cfg.Killpoint.At("debt/paid")
			if err := meta.Repaired(ctx, g, w.cfg.Sessions.With(g.ID()), paid); err != nil {
				return err
			}
			job.Did(uint64(len(paid)))
		}
		if len(paid) < len(ids) {
			failed = store.Errorf(store.KindUnavailable, "repair shards", "node %d: %s", node, last)
		}
		if len(paid) > 0 && time.Since(began) > passTime {
			break
		}
	}
	return failed
}
