package raftgroup

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// A follower that was away and is needed for the majority as soon as it is back
// gets what it missed without a pause, however much that is.
func TestFollowerCatchesUpAtOnce(t *testing.T) {
	for _, missed := range []int{10, 100, 3000} {
		if testing.Short() && missed > 100 {
			break
		}
		t.Run(fmt.Sprint(missed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3)
				defer c.close()
				c.startAll()
				s := NewSession(1)
				c.add1(s, "a")
				leader := c.leader()
				away, stays := c.followers(leader)
				c.stop(away)
				for range missed {
					c.add1(s, "a")
				}
				c.start(away, nil)
				c.stop(stays)
				began := time.Now()
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				cmd := s.Begin()
				cmd.Data = []byte("add a")
				_, err := leader.g.Propose(ctx, cmd)
				require.NoError(t, err)
				require.Less(t, time.Since(began), 8*c.hb)
			})
		})
	}
}

// followers returns the two nodes of three that do not lead.
func (c *cluster) followers(leader *testNode) (one, other *testNode) {
	for _, n := range c.nodes {
		switch {
		case n == leader:
		case one == nil:
			one = n
		default:
			other = n
		}
	}
	return one, other
}
