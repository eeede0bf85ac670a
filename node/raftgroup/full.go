package raftgroup

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// checkRoom returns why this leader takes no command that needs space, or nil. If only
// its own disk is in the way, it begins to hand over.
func (g *Group) checkRoom() error {
	full := g.h.space.full.Load()
	switch {
	case !full && !g.trans.progress.anyFull():
	case !g.majorityHasRoom():
		return &store.Error{
			Op: "propose", Kind: store.KindNoSpace, Resource: fmt.Sprintf("group %d", g.id),
			Err:  fmt.Errorf("fewer than a majority of its voters have %d MiB free", g.h.opts.MinFree>>20),
			Hint: "free space on the metadata disks, or delete data; deletes are still accepted",
		}
	case full:
		g.yieldIfFull()
		return g.unavailable("the leader's metadata disk is full; it is transferring leadership")
	}
	return nil
}

// isFull reports whether a member's disk was full when this leader last heard of it.
func (g *Group) isFull(m Member) bool {
	if m.Node == g.self.Node {
		return g.h.space.full.Load()
	}
	return g.trans.progress.get(m.serverID(), g.raft.LastIndex()).full
}

func (g *Group) majorityHasRoom() bool {
	margin := 0
	for _, m := range g.Members() {
		if m.Voter && g.isFull(m) {
			margin--
		} else if m.Voter {
			margin++
		}
	}
	return margin > 0
}

// OutOfRoom reports whether this replica leads, and takes only commands that free space.
func (g *Group) OutOfRoom() bool { return g.IsLeader() && !g.majorityHasRoom() }

// successorsWithRoom returns the successors whose disks are not full.
func (g *Group) successorsWithRoom() []Member {
	return slices.DeleteFunc(g.successors(), g.isFull)
}

// yieldIfFull hands the leadership over, in the background, if this disk is full and
// another leader would take commands.
func (g *Group) yieldIfFull() {
	due := func() bool { return g.h.space.full.Load() && g.majorityHasRoom() }
	g.yield(due, g.successorsWithRoom, "the metadata disk is full; transferring leadership")
}
