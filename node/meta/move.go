package meta

import (
	"context"
	"encoding/binary"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxRounds is how often a move copies what has changed before it gives up. It freezes the range
	// after a round that fits fewParts commands.
	maxRounds = 30
	fewParts  = 2
	// maxFrozen is how long the target may take for the last round. Then the move is aborted.
	maxFrozen = time.Second
)

// move carries out the move that a row of the directory names. The steps are in the package comment.
func (s *RangeReconciler) move(ctx context.Context, g *replica, row *pb.RangeRow) error {
	row, err := s.client.root.BeginMove(ctx, row, row.To)
	if err != nil {
		return err
	}
	s.killpoint.At("move/begun")
	began := time.Now()
	frozenAt, err := s.handOver(ctx, g, row)
	if err != nil && !g.IsLeader() {
		return err // the next leader begins again
	}
	if err != nil {
		if abortErr := s.client.root.AbortMove(ctx, row); store.ReasonOf(abortErr) != root.ReasonChanged {
			err = errors.Join(err, abortErr)
		}
	}
	s.killpoint.At("move/decided")
	ns := store.NS(row.Ns)
	order := []uint32{row.To, row.Group}
	if err != nil {
		order = []uint32{row.Group, row.To} // first the one that is to serve
	}
	err = errors.Join(err, s.client.Reshape(ctx, ns, order[0]))
	frozenFor := time.Since(frozenAt)
	s.killpoint.At("move/served")
	err = errors.Join(err, s.client.Reshape(ctx, ns, order[1]))
	if err == nil {
		s.log.Info("a range has moved", "namespace", ns.ID(), "from", row.Group, "to", row.To, "took", time.Since(began), "frozen", frozenFor)
	}
	return err
}

// handOver copies the range, freezes it, and commits the move.
func (s *RangeReconciler) handOver(ctx context.Context, g *replica, row *pb.RangeRow) (frozenAt time.Time, err error) {
	c, err := s.prepare(ctx, g, row)
	if err != nil {
		return frozenAt, err
	}
	g.tap.Store(c.tap)
	defer g.tap.Store(nil)
	if err := c.copyAll(ctx); err != nil {
		return frozenAt, err
	}
	s.killpoint.At("move/copied")
	for round := 0; ; round++ {
		before := c.parts
		if err := c.copyChanges(ctx, 0); err != nil {
			return frozenAt, err
		}
		if c.parts-before <= fewParts {
			break
		}
		if round == maxRounds {
			return frozenAt, errOutrun
		}
	}
	// Only the root can end the freeze, so it must be there.
	if err := s.client.root.Sync(ctx); err != nil {
		return frozenAt, err
	}
	frozenAt = time.Now()
	if err := s.freezeAndSend(ctx, g, c); err != nil {
		return frozenAt, err
	}
	s.killpoint.At("move/sent")
	return frozenAt, s.client.root.CommitMove(ctx, row)
}

// prepare tells both groups of the move.
func (s *RangeReconciler) prepare(ctx context.Context, g *replica, row *pb.RangeRow) (*copier, error) {
	ns := store.NS(row.Ns)
	for _, group := range []uint32{row.Group, row.To} {
		if err := s.client.Reshape(ctx, ns, group); err != nil {
			return nil, err
		}
	}
	rng := g.mirror.of(ns).inMove(row.Gen)
	if rng == nil {
		return nil, errMoveEnded
	}
	return newCopier(g, rng, func(ctx context.Context, part *pb.MetaIngest) error {
		if !g.IsLeader() {
			return store.Errorf(store.KindUnavailable, "move range", "this node no longer leads the group")
		}
		return s.client.toGroup(ctx, row.To, &pb.MetaCommand{Cmd: &pb.MetaCommand_Ingest{Ingest: part}})
	}), nil
}

func (s *RangeReconciler) freezeAndSend(ctx context.Context, g *replica, c *copier) error {
	ctx, cancel := context.WithTimeout(ctx, maxFrozen)
	defer cancel()
	freeze := &pb.MetaFreeze{Ns: uint64(c.tap.rng.ns), Move: c.tap.rng.move}
	raw, err := encodeCommand(&pb.MetaCommand{Cmd: &pb.MetaCommand_Freeze{Freeze: freeze}})
	if err != nil {
		return err
	}
	// It is proposed at this replica, so that the tap has seen all that came before.
	at, err := g.Propose(ctx, raftgroup.Command{Data: raw, Freeing: true})
	if err != nil {
		return err
	}
	s.killpoint.At("move/frozen")
	return c.copyChanges(ctx, store.Time(binary.BigEndian.Uint64(at)))
}
