package raftgroup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestDamageMetByAQueryIsReplaced(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		damaged, held := c.leader(), c.holdExports()
		damaged.rotTables(t)
		_, err := readOn(damaged.g, "a")
		require.True(t, isDamage(err), err)
		require.Equal(t, store.KindUnavailable, store.KindOf(damaged.g.QueryError(err)), "the sender asks again")
		c.leader(damaged)
		held.Store(false)
		c.awaitReplaced(damaged, 3)
	})
}

func TestLastReplicaStaysInServiceDespiteDamage(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		c.holdExports()
		var out []*testNode
		for range c.nodes {
			time.Sleep(6 * c.hb)
			leader := c.leader()
			leader.rotTables(t)
			_, err := readOn(leader.g, "a")
			require.Error(t, err)
			out = append(out, leader)
		}
		last := out[2].g
		require.Empty(t, last.ScrubStats().Quarantine)
		require.True(t, last.IsLeader())
	})
}

func TestOneReplicaResumesIfAllMeetDamageAtOnce(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		for _, n := range c.nodes {
			n.g.scrub.quarantined.Store(true)
		}
		for _, n := range c.nodes {
			n.g.resumeQuarantine()
		}
		for _, n := range c.nodes {
			eventually(t, "the replica in service", func() bool { return n.g.ScrubStats().Quarantine == "" })
		}
		require.EqualValues(t, 3, c.read("a"))
	})
}

func TestLeaderWithACorruptRowGivesWayAndIsCompared(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		odd := c.leader()
		odd.falsify(t, 99)
		corrupt := store.Errorf(store.KindCorrupt, "decode", "row")
		require.Equal(t, store.KindUnavailable, store.KindOf(odd.g.QueryError(corrupt)))
		next := c.leader(odd)
		require.NoError(t, odd.g.ForwardRequest(t.Context()))
		require.NotZero(t, next.g.ScrubStats().Wanted)
		c.expect(map[*testNode]Finding{odd: Quarantined})
		c.awaitReplaced(odd, 3)
	})
}

// A row that every replica has wrong must not pass the leadership around for ever.
func TestRowThatIsCorruptEverywhereIsAnError(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		corrupt := store.Errorf(store.KindCorrupt, "decode", "row")
		var answers []store.ErrKind
		for range 5 {
			answers = append(answers, store.KindOf(c.leader().g.QueryError(corrupt)))
			time.Sleep(6 * c.hb)
		}
		again, final := store.KindUnavailable, store.KindCorrupt
		require.Equal(t, []store.ErrKind{again, again, final, final, final}, answers)
		require.EqualValues(t, 3, c.read("a"))
	})
}

func TestOrdinaryErrorsOfQueriesPass(t *testing.T) {
	withCompared(t, 3, func(t *testing.T, c *cluster, _ *Session) {
		g := c.leader().g
		missing := store.Errorf(store.KindNotFound, "get", "no such key")
		require.NoError(t, g.QueryError(nil))
		require.Same(t, missing, g.QueryError(missing))
		require.False(t, g.reluctant())
	})
}
