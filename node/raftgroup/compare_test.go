package raftgroup

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
)

// withCompared runs a test on a group of n replicas in which the counter "a" is 3.
func withCompared(t *testing.T, n int, test func(*testing.T, *cluster, *Session)) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, n)
		defer c.close()
		c.startAll()
		s := NewSession(1)
		for range 3 {
			c.add1(s, "a")
		}
		c.converge()
		test(t, c, s)
	})
}

// falsify changes the counter "a" on one replica, behind Raft's back.
func (n *testNode) falsify(t *testing.T, v uint64) {
	require.NoError(t, n.db.Set(rowKey(testGroup, []byte("\x10a")), binary.BigEndian.AppendUint64(nil, v), pebble.NoSync))
	require.NoError(t, n.flush())
}

// rotTables flips a bit in the first block of every table.
func (n *testNode) rotTables(t *testing.T) {
	require.NoError(t, n.flush())
	names, err := n.fs.List("data")
	require.NoError(t, err)
	for _, name := range slices.DeleteFunc(names, func(name string) bool { return !isTable(name) }) {
		f, err := n.fs.OpenReadWrite("data/"+name, vfs.WriteCategoryUnspecified)
		require.NoError(t, err)
		b := []byte{0}
		_, err = f.ReadAt(b, 20)
		require.NoError(t, err)
		_, err = f.WriteAt([]byte{b[0] ^ 1}, 20)
		require.NoError(t, err)
		require.NoError(t, f.Close())
	}
}

func (c *cluster) nonLeaders() []*testNode {
	l := c.leader()
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *testNode) bool { return n == l })
}

// compare runs a comparison and returns its findings, but for those that are Equal.
func (c *cluster) compare() map[*testNode]Finding {
	c.t.Helper()
	got, err := c.leader().g.Compare(context.Background())
	require.NoError(c.t, err)
	require.Len(c.t, got.Replicas, len(c.nodes))
	found := map[*testNode]Finding{}
	for _, r := range got.Replicas {
		if r.Finding != Equal {
			found[c.nodes[r.Node-1]] = r.Finding
		}
	}
	return found
}

func (c *cluster) expect(want map[*testNode]Finding) {
	c.t.Helper()
	names := func(found map[*testNode]Finding) map[placement.NodeID]Finding {
		out := map[placement.NodeID]Finding{}
		for n, f := range found {
			out[n.id] = f
		}
		return out
	}
	require.Equal(c.t, names(want), names(c.compare()))
}

// awaitReplaced waits for the end of a quarantine, and checks that all is well again.
func (c *cluster) awaitReplaced(n *testNode, counter uint64) {
	c.t.Helper()
	eventually(c.t, "replaced rows", func() bool { return n.g.ScrubStats().Replaced == 1 })
	require.Empty(c.t, n.g.ScrubStats().Quarantine)
	c.converge()
	require.Equal(c.t, counter, c.read("a"))
	c.expect(nil)
}

// holdExports drops the calls that fetch rows while the gate is set.
func (c *cluster) holdExports() *gate {
	held := &gate{}
	held.Store(true)
	c.net.SetFaults(func(_, _ placement.NodeID, m fabric.Method) fabric.Fault {
		return fabric.Fault{DropRequest: m == rpc.RaftExport.Number && held.Load()}
	})
	return held
}

func TestWrongRowOfFollowerIsReplaced(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, s *Session) {
		for i := range 40 { // more than a page, in memory and in tables
			_, err := c.do(Command{Data: fmt.Appendf(nil, "fill %d", i)})
			require.NoError(t, err)
		}
		c.expect(nil)
		odd := c.nonLeaders()[0]
		odd.falsify(t, 99)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		c.add1(s, "a")
		c.awaitReplaced(odd, 4)
	})
}

func TestWrongRowOfLeaderIsReplaced(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, s *Session) {
		held, odd := c.holdExports(), c.leader()
		odd.falsify(t, 99)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		_, err := readOn(odd.g, "a")
		require.ErrorContains(t, err, "damaged")
		c.leader(odd)
		require.EqualValues(t, 4, c.add1(s, "a"))
		held.Store(false)
		c.awaitReplaced(odd, 4)
	})
}

// A quarantined replica still stores entries and votes, never leads, and stays quarantined
// across a crash.
func TestQuarantineKeepsTheMajority(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, s *Session) {
		held, old, odd := c.holdExports(), c.leader(), c.nonLeaders()[0]
		odd.falsify(t, 99)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		c.crash(odd)
		c.start(odd, nil)
		require.NotEmpty(t, odd.g.ScrubStats().Quarantine)
		_, err := odd.g.ReadLocal()
		require.ErrorContains(t, err, "damaged")
		_, _, err = odd.g.fsm.snaps.Open(rowsID)
		require.ErrorContains(t, err, "damaged")

		_, _, err = odd.g.trans.sendVote(old.g.self.serverID(), voteCall{pre: true})
		require.ErrorIs(t, err, errQuarantined)

		c.crash(old)
		for range 5 { // each restart is an election that needs the damaged replica's vote
			good := c.leader()
			require.NotSame(t, odd, good)
			c.add1(s, "a")
			c.crash(good)
			time.Sleep(10 * c.hb)
			c.start(good, nil)
		}
		c.start(old, nil)
		held.Store(false)
		c.awaitReplaced(odd, 8)
		c.crash(odd)
		c.start(odd, nil)
		c.awaitReplaced(odd, 8)
	})
}

// Entries that are committed while the copy is on its way are applied from the log.
func TestReplacementCatchesUp(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, s *Session) {
		odd := c.nonLeaders()[0]
		reader, err := odd.g.ReadLocal() // holds the swap up
		require.NoError(t, err)
		odd.falsify(t, 99)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		time.Sleep(c.hb)
		for range 2 * maxEntries {
			c.add1(s, "a")
		}
		time.Sleep(3 * c.hb)
		v, ok, err := reader.Get([]byte("\x10a"))
		require.NoError(t, err)
		require.True(t, ok)
		require.EqualValues(t, 3, binary.BigEndian.Uint64(v))
		require.Zero(t, odd.g.ScrubStats().Replaced)
		reader.Close()
		c.awaitReplaced(odd, 3+2*maxEntries)
	})
}

func TestNothingIsReplacedWithoutMajority(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		l, odd, down := c.leader(), c.nonLeaders()[0], c.nonLeaders()[1]
		c.stop(down)
		c.expect(map[*testNode]Finding{down: NotCompared})
		require.Zero(t, l.g.ScrubStats().Last.Completed)
		odd.falsify(t, 99)
		c.expect(map[*testNode]Finding{l: Disputed, odd: Disputed, down: NotCompared})

		// The dispute is remembered across a restart, and while a party to it is away.
		c.start(down, nil)
		c.stop(odd)
		c.expect(map[*testNode]Finding{odd: Disputed})
		c.start(odd, nil)
		require.Empty(t, odd.g.ScrubStats().Quarantine)
		require.Equal(t, Disputed, odd.g.ScrubStats().Last.Replicas[odd.id-1].Finding)

		down.falsify(t, 77)
		c.expect(map[*testNode]Finding{l: Disputed, odd: Disputed, down: Disputed})
		down.falsify(t, 3)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		c.awaitReplaced(odd, 3)
	})
}

func TestOnlyVoterStaysInService(t *testing.T) {
	withCompared(t, 1, func(t *testing.T, c *cluster, _ *Session) {
		c.expect(nil)
		c.nodes[0].rotTables(t)
		c.expect(map[*testNode]Finding{c.nodes[0]: Unreadable})
		require.Empty(t, c.nodes[0].g.ScrubStats().Quarantine)
	})
}

// One damaged block holds rows of two groups.
func TestDamagedTableIsReplaced(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		const other = testGroup + 2
		for _, n := range c.nodes {
			_, err := n.Start(GroupConfig{ID: other, Members: c.founders()}, &counters{})
			require.NoError(t, err)
		}
		var second *Group
		eventually(t, "a command in the second group", func() bool {
			return slices.ContainsFunc(c.nodes, func(n *testNode) bool {
				second = n.Group(other)
				_, err := second.Propose(context.Background(), Command{Data: []byte("add b")})
				return err == nil
			})
		})
		time.Sleep(3 * c.hb)
		odd := slices.DeleteFunc(c.nonLeaders(), func(n *testNode) bool { return n.Host == second.h })[0]
		odd.rotTables(t)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		eventually(t, "a request to compare the second group", func() bool { return second.ScrubStats().Wanted != 0 })
		eventually(t, "the second group replaced and found equal", func() bool {
			return slices.ContainsFunc(c.nodes, func(n *testNode) bool {
				got, err := n.Group(other).Compare(context.Background())
				return err == nil && got.Clean()
			})
		})
		require.EqualValues(t, 1, odd.Group(other).ScrubStats().Replaced)
		c.awaitReplaced(odd, 3)
	})
}

// The damaged block is in a table of the group, but reading its rows does not touch it.
func TestDamageThatNoReadMeetsIsFound(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		odd := c.nonLeaders()[0]
		require.NoError(t, odd.db.Set(rowKey(testGroup-1, []byte{0x10}), make([]byte, 4*blockSize), pebble.NoSync))
		require.NoError(t, odd.db.Set(rowKey(testGroup-1, []byte{0x11}), make([]byte, 4*blockSize), pebble.NoSync))
		odd.rotTables(t)
		require.NotEmpty(t, odd.dump(t))
		c.expect(map[*testNode]Finding{odd: Quarantined})
		c.awaitReplaced(odd, 3)
	})
}

func TestDamageMetByACommandIsReplaced(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, s *Session) {
		odd := c.nonLeaders()[0]
		odd.rotTables(t)
		c.add1(s, "a")
		c.awaitReplaced(odd, 4)
	})
}

func TestReplacementWaitsForRoom(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		odd := c.nonLeaders()[0]
		odd.space.full.Store(true) // stays set: this file system cannot tell its usage
		odd.falsify(t, 99)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		eventually(t, "a stuck repair", func() bool { return odd.g.ScrubStats().Stuck })
		require.ErrorContains(t, odd.g.ScrubStats().ReplaceErr, "no space")
		odd.space.full.Store(false)
		c.awaitReplaced(odd, 3)
	})
}

func TestNoAlarmUnderWritesAndElections(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		var stop atomic.Bool
		var writers sync.WaitGroup
		for i := range uint64(4) {
			writers.Go(func() {
				for s := NewSession(10 + i); !stop.Load(); time.Sleep(c.hb / 5) {
					c.add1(s, strings.Repeat("w", int(i+1)))
				}
			})
		}
		writers.Go(func() {
			for ; !stop.Load(); time.Sleep(c.hb) {
				_ = c.leader().g.TransferLeadership(context.Background(), 0) // may meet another change
			}
		})
		leaders := map[*testNode]bool{}
		for clean := 0; clean < 30 || len(leaders) < 2; time.Sleep(c.hb / 7) {
			l := c.leader()
			got, err := l.g.Compare(context.Background())
			if err == nil && got.Clean() {
				clean, leaders[l] = clean+1, true
			}
			for _, r := range got.Replicas {
				require.Contains(t, []Finding{Equal, NotCompared}, r.Finding, r.Why)
			}
		}
		stop.Store(true)
		writers.Wait()
		for _, n := range c.nodes { // rows that were rebuilt from the log are equal too
			c.crash(n)
			c.start(n, nil)
			c.expect(nil)
		}
	})
}

// The released format reads a checkpoint entry as an entry without commands.
func TestCheckpointEntryIsEmpty(t *testing.T) {
	at, cmds, err := decodeEntry(checkpointEntry)
	require.NoError(t, err)
	require.Zero(t, at)
	require.Empty(t, cmds)
}

func TestHashingIsPaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, began := &pacer{ctx: t.Context(), c: &checkpoint{}}, time.Now()
		_, err := io.Copy(p, bytes.NewReader(make([]byte, hashRate)))
		require.NoError(t, err)
		require.Equal(t, time.Second, time.Since(began))
		p.c.fullSpeed.Store(true)
		_, err = io.Copy(p, bytes.NewReader(make([]byte, hashRate)))
		require.NoError(t, err)
		require.Equal(t, time.Second, time.Since(began))
	})
}

// A request that reaches a follower only after the leader has met its own is still carried out.
func TestLateRequestIsForwarded(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		leader, late := c.leader().g, c.nonLeaders()[0].g
		require.Empty(t, c.compare())
		late.RequestComparison(true)
		require.Zero(t, leader.ScrubStats().Wanted)

		require.NoError(t, late.ForwardRequest(context.Background()))
		require.Equal(t, late.ScrubStats().Wanted, leader.ScrubStats().Wanted)
		require.True(t, leader.ScrubStats().FullSpeed)
		require.Empty(t, c.compare())
		require.Zero(t, late.ScrubStats().Wanted)
		require.Zero(t, leader.ScrubStats().Wanted)
	})
}
