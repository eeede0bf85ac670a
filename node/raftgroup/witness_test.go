package raftgroup

import (
	"context"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
)

// counterHistory records increments and reads of one counter for the linearizability checker.
type counterHistory struct {
	clock atomic.Int64 // orders events that have the same virtual time
	reads atomic.Int64 // that have succeeded

	mu  sync.Mutex
	ops []porcupine.Operation
}

// An operation's input is what it adds, and its output the value afterwards, or nil if that is unknown.
var counterModel = porcupine.Model{
	Init: func() any { return uint64(0) },
	Step: func(state, input, output any) (bool, any) {
		next := state.(uint64) + input.(uint64)
		return output == nil || output == next, next
	},
}

func (h *counterHistory) record(call int64, adds uint64, output any) {
	op := porcupine.Operation{Call: call, Return: h.clock.Add(1), Input: adds, Output: output}
	if output == nil {
		op.Return = math.MaxInt64
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ops = append(h.ops, op)
}

// add increments the counter through the first of some nodes that can.
func (h *counterHistory) add(t *testing.T, s *Session, nodes []*testNode) {
	call, cmd := h.clock.Add(1), s.Begin()
	defer s.End(cmd.Seq)
	cmd.Data = []byte("add a")
	for t.Context().Err() == nil {
		for _, n := range nodes {
			ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
			reply, err := n.g.Propose(ctx, cmd)
			cancel()
			if err == nil {
				h.record(call, 1, binary.BigEndian.Uint64(reply))
				return
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// read has the node from ask the node at, with its own replica as the witness.
func (h *counterHistory) read(from, at *testNode) bool {
	call := h.clock.Add(1)
	ctx, cancel := context.WithTimeout(context.Background(), 50*time.Millisecond)
	defer cancel()
	s, err := at.g.ReadWitnessed(ctx, from.Witness(testGroup))
	if err != nil {
		return false
	}
	defer s.Close()
	value, err := counterIn(s, "a")
	if err != nil {
		return false
	}
	h.record(call, 0, value)
	h.reads.Add(1)
	return true
}

func (h *counterHistory) requireLinearizable(t *testing.T) {
	t.Helper()
	require.True(t, porcupine.CheckOperations(counterModel, h.ops), "the history is not linearizable")
}

// stubborn is a group of seven nodes. The first leads, and does not notice for long that it is cut off.
type stubborn struct {
	*cluster
	history   counterHistory
	session   *Session
	announced func() // if set, it runs when the leader has announced a change of voters
}

// withStubbornLeader runs f on a group in which the first nodes vote and the others learn. Then it
// asks the first node through each witness, and checks the history.
func withStubbornLeader(t *testing.T, voters int, f func(t *testing.T, s *stubborn)) {
	synctest.Test(t, func(t *testing.T) {
		s := &stubborn{cluster: newCluster(t, 7), session: NewSession(1)}
		defer s.close()
		first := s.nodes[0]
		first.tweak = func(o *Options) {
			o.HeartbeatTimeout = 30 * time.Second
			o.Killpoint = func(point string) {
				if point == "voters/announced" && s.announced != nil {
					s.announced()
				}
			}
		}
		var members []Member
		for i, n := range s.nodes {
			members = append(members, n.member(i < voters))
		}
		for _, n := range s.nodes {
			s.start(n, members)
		}
		eventually(t, "the first node leads", func() bool {
			_ = s.leader().g.TransferLeadership(t.Context(), first.id) // tried again if it fails
			synctest.Wait()
			return first.g.IsLeader()
		})
		s.history.add(t, s.session, s.nodes)
		time.Sleep(s.hb / 2)
		f(t, s)
		require.True(t, first.g.IsLeader(), "or the test shows nothing")
		for _, from := range s.nodes {
			s.history.read(from, first)
		}
		s.history.requireLinearizable(t)
	})
}

// split cuts the nodes with the given indexes off from the others, and returns those.
func (c *cluster) split(side ...int) (others []*testNode) {
	for i, n := range c.nodes {
		if slices.Contains(side, i) {
			continue
		}
		others = append(others, n)
		for _, j := range side {
			c.cut.Store([2]placement.NodeID{n.id, c.nodes[j].id}, struct{}{})
			c.cut.Store([2]placement.NodeID{c.nodes[j].id, n.id}, struct{}{})
		}
	}
	return others
}

func TestTheLeaderItsNeighbourAndTheWitnessSuffice(t *testing.T) {
	withStubbornLeader(t, 6, func(t *testing.T, s *stubborn) {
		s.split(0, 1)
		require.True(t, s.history.read(s.nodes[2], s.nodes[0]))
		s.nodes[2].g.muted.Store(true)
		require.Zero(t, s.nodes[2].Witness(testGroup).Term, "it may have forgotten a vote")
	})
}

// No witness makes up the half: not one in a later term, a learner, or one that also confirms.
func TestNoWitnessHelpsADeposedLeader(t *testing.T) {
	withStubbornLeader(t, 6, func(t *testing.T, s *stubborn) {
		s.history.add(t, s.session, s.split(0, 1, 6))
	})
}

// The leader has half of six voters, but the others are a majority of the five or seven before.
func TestHalfDoesNotSufficeWhileVotersChange(t *testing.T) {
	for _, voters := range []int{5, 7} {
		withStubbornLeader(t, voters, func(t *testing.T, s *stubborn) {
			others := make(chan []*testNode, 1)
			s.announced = func() { others <- s.split(0, 1, 5) }
			ctx, cancel := context.WithTimeout(t.Context(), s.hb)
			defer cancel()
			if voters == 5 {
				require.Error(t, s.nodes[0].g.Promote(ctx, s.nodes[5].member(true)))
			} else {
				require.Error(t, s.nodes[0].g.Demote(ctx, s.nodes[6].member(true)))
			}
			s.history.add(t, s.session, <-others)
		})
	}
}

// withCommandOnTheOtherHalf has the last three of six voters commit and serve a command that the
// leader does not know to be on four disks.
func withCommandOnTheOtherHalf(t *testing.T, then func(s *stubborn)) {
	withStubbornLeader(t, 6, func(t *testing.T, s *stubborn) {
		s.net.SetFaults(func(from, to placement.NodeID, m fabric.Method) fabric.Fault {
			_, cut := s.cut.Load([2]placement.NodeID{from, to})
			return fabric.Fault{DropRequest: cut, DropReply: from <= 3 && to > 3 && m != rpc.RaftBeat.Number}
		})
		s.history.record(s.history.clock.Add(1), 1, nil)
		ctx, cancel := context.WithTimeout(t.Context(), s.hb/2)
		defer cancel()
		_, err := s.nodes[0].g.Propose(ctx, Command{Data: []byte("add a")})
		require.Error(t, err)
		other := s.split(0, 1, 2)[0]
		eventually(t, "a read without a leader", func() bool { return s.history.read(other, other) })
		then(s)
	})
}

func TestHalfDoesNotSufficeWithACommandInFlight(t *testing.T) {
	withCommandOnTheOtherHalf(t, func(*stubborn) {})
}

// The partition heals, and the leader asks a majority before it has heard that the command is committed.
func TestAHalfThatCommitsDeposesTheLeader(t *testing.T) {
	withCommandOnTheOtherHalf(t, func(s *stubborn) {
		s.cut.Clear()
		require.False(t, s.history.read(s.nodes[6], s.nodes[0]))
		s.split(0, 1, 2)
	})
}

// The group goes between four and seven voters, and is split at random, also within a change.
func TestWitnessedReadsAreLinearizableWhileVotersChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 7)
		defer c.close()
		c.net.SetFaults(func(from, to placement.NodeID, _ fabric.Method) fabric.Fault {
			_, cut := c.cut.Load([2]placement.NodeID{from, to})
			return fabric.Fault{DropRequest: cut, Delay: rand.N(2 * time.Millisecond)}
		})
		c.startAll()
		var h counterHistory
		var clients sync.WaitGroup
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		clients.Go(func() {
			for s := NewSession(1); retry.Sleep(ctx, rand.N(c.hb)) == nil; {
				h.add(t, s, c.nodes)
			}
		})
		for _, at := range c.nodes {
			clients.Go(func() {
				for retry.Sleep(ctx, rand.N(c.hb/5)) == nil {
					h.read(c.nodes[rand.N(7)], at)
				}
			})
		}
		for range 30 {
			g, m := c.leader().g, c.nodes[4+rand.N(3)].member(true)
			change := g.Promote
			if hasVoter(g.configuration(), m) {
				change = g.Demote
			}
			if m.Node != g.self.Node {
				clients.Go(func() { _ = change(ctx, m) }) // the split may interrupt it
			}
			time.Sleep(rand.N(10 * time.Millisecond))
			c.split(rand.Perm(7)[:3]...)
			time.Sleep(rand.N(6 * c.hb))
			c.cut.Clear()
			time.Sleep(2 * c.hb)
		}
		stop()
		clients.Wait()
		t.Logf("%d operations, of which %d are reads", len(h.ops), h.reads.Load())
		require.Greater(t, h.reads.Load(), int64(30))
		h.requireLinearizable(t)
	})
}
