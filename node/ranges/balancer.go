package ranges

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement/rangeplan"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// restSurveys is for how many surveys after a move its groups take part in no other: their figures
// must first show the range in its new place.
const restSurveys = 2

// Balancer splits, moves and merges ranges, and adds groups.
type Balancer struct {
	Cluster
	Limits        rangeplan.Limits
	Window        time.Duration // for which a load must last
	NodesPerGroup int           // 0: it adds no groups
	Leads         func() bool   // whether this node leads the root group
	Logger        *slog.Logger
	Retries       store.Retries // may be nil

	resting map[uint32]int // surveys left, by group
}

// Run works until ctx ends.
func (b *Balancer) Run(ctx context.Context) {
	b.resting = map[uint32]int{}
	task := retry.Track(b.Retries, "range-balancing", "")
	defer task.Done()
	for retry.Sleep(ctx, b.Window/meta.Intervals) == nil {
		if view := b.Root.View(); !b.Leads() || !view.Cluster().Formed {
			task.Done()
			continue
		}
		err := b.step(ctx)
		task.Note(err)
		if err != nil && ctx.Err() == nil {
			b.Logger.Warn("metadata could not be balanced", "err", err)
		}
	}
}

func (b *Balancer) step(ctx context.Context) (failed error) {
	replies := b.survey(ctx, &pb.MetaSurvey{SmallBytes: b.Limits.Small(), QuietWrites: b.Limits.Quiet()})
	groups, rows := b.groups(replies)
	for _, a := range rangeplan.Plan(groups, b.Limits) {
		if err := b.carryOut(ctx, a, rows[a.Range]); store.ReasonOf(err) != root.ReasonChanged {
			failed = errors.Join(failed, err)
		}
	}
	return errors.Join(failed, b.grow(ctx, groups, replies))
}

// groups puts the replies together with the map. It returns the groups that have a leader, and the
// directory's row of each range.
func (b *Balancer) groups(replies map[uint32]*pb.MetaSurveyReply) (groups []*rangeplan.Group, rows map[*rangeplan.Range]*pb.RangeRow) {
	view, loads := b.Root.View(), map[uint32]*pb.GroupLoad{}
	for _, reply := range replies {
		for _, g := range reply.Groups {
			loads[g.Group] = g
		}
	}
	b.noteMoves()
	rows = map[*rangeplan.Range]*pb.RangeRow{}
	for _, row := range view.Groups() {
		load := loads[row.Id]
		if load == nil {
			continue
		}
		g := &rangeplan.Group{ID: row.Id, Bytes: load.Bytes, Writes: load.Writes, Busy: !load.Measured || b.resting[row.Id] > 0}
		for _, m := range row.Members {
			g.Busy, g.Short = g.Busy || replies[m.Node] == nil, g.Short || replies[m.Node].GetShort()
		}
		g.Ranges = make([]rangeplan.Range, 0, len(load.Ranges))
		for _, x := range load.Ranges {
			r, ok := view.RangeOf(store.NS(x.Ns), x.Start)
			if ok && r.Group == g.ID && r.To == 0 && bytes.Equal(r.Start, x.Start) && bytes.Equal(r.End, x.End) {
				g.Ranges = append(g.Ranges, planned(x, r))
				rows[&g.Ranges[len(g.Ranges)-1]] = r
			}
		}
		groups = append(groups, g)
	}
	return groups, rows
}

func (b *Balancer) noteMoves() {
	for g := range b.resting {
		b.resting[g]--
		if b.resting[g] == 0 {
			delete(b.resting, g)
		}
	}
	for _, ns := range b.Root.View().Reshaped() {
		for _, r := range b.Root.View().Ranges(ns) {
			if r.To != 0 {
				b.rest(r.Group, r.To)
			}
		}
	}
}

func (b *Balancer) rest(from, to uint32) {
	b.resting[from], b.resting[to] = restSurveys+1, restSurveys+1
}

func planned(x *pb.RangeLoad, row *pb.RangeRow) rangeplan.Range {
	r := rangeplan.Range{
		NS: x.Ns, Start: string(x.Start), End: string(x.End), Bytes: x.Bytes, Writes: x.Writes, Sustained: x.Sustained,
		Settled: x.Settled, Quiet: x.Quiet, Manual: row.Manual,
	}
	if kind := store.NS(x.Ns).Kind(); kind == store.KindObject || kind == store.KindFile {
		r.BySize, r.ByLoad = string(x.BySize), string(x.ByLoad)
	}
	return r
}

func (b *Balancer) carryOut(ctx context.Context, a rangeplan.Action, r *pb.RangeRow) (err error) {
	log := b.Logger.With("of", b.Root.View().Describe(store.NS(r.Ns)), "group", a.From, "why", a.Why)
	switch a.Kind {
	case rangeplan.Split:
		log.Info("splitting a range")
		return b.Root.Split(ctx, r, []byte(a.Key), false)
	case rangeplan.Merge:
		log.Info("merging two ranges")
		return b.Root.Merge(ctx, r)
	}
	log.Info("moving a range", "to", a.To)
	b.rest(a.From, a.To)
	_, err = b.Root.BeginMove(ctx, r, a.To)
	return err
}

// grow adds a group if one is wanted, all nodes answer and all groups have leaders.
func (b *Balancer) grow(ctx context.Context, groups []*rangeplan.Group, replies map[uint32]*pb.MetaSurveyReply) error {
	view := b.Root.View()
	var size int64
	for _, g := range groups {
		size += g.Bytes
	}
	nodes := len(view.Nodes())
	if plan := view.Plan(); plan != nil && plan.DoneMs == 0 {
		return nil // nodes may be about to leave
	}
	if len(replies) < nodes || len(groups) < len(view.Groups())-1 || len(groups) >= rangeplan.GroupsWanted(nodes, b.NodesPerGroup, size, b.Limits) {
		return nil
	}
	row, err := b.Root.AddGroup(ctx)
	if err == nil {
		b.Logger.Info("a metadata group was added", "group", row.Id, "voters", root.MemberIDs(row))
	}
	return err
}
