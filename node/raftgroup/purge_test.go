package raftgroup

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"
)

func TestQueriesDoNotKeepSteppingOverDeadRows(t *testing.T) {
	row := func(i int) []byte { return rowKey(testGroup, fmt.Appendf(nil, "\x12%06d", i)) }
	for name, kill := range map[string]func(h *Host, i int) error{
		"deleted": func(h *Host, i int) error {
			if err := h.db.Set(row(i), nil, pebble.NoSync); err != nil {
				return err
			}
			return h.db.Delete(row(i), pebble.NoSync)
		},
		"overwritten": func(h *Host, _ int) error { return h.db.Set(row(20_000), nil, pebble.NoSync) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 1)
				defer c.close()
				c.startAll()
				n := c.leader()
				for i := range 10 {
					require.NoError(t, n.db.Set(row(20_000+i), nil, pebble.NoSync))
				}
				for i := range 20_000 {
					require.NoError(t, kill(n.Host, i))
				}
				steps := func() int {
					s, err := n.g.ReadIndex(t.Context())
					require.NoError(t, err)
					defer s.Close()
					it, err := s.Iter([]byte{0x12}, []byte{0x13})
					require.NoError(t, err)
					defer it.Close()
					for range 5 {
						require.True(t, it.Next())
					}
					return it.it.Stats().ForwardStepCount[pebble.InternalIterCall]
				}
				require.Greater(t, steps(), 20_000)
				time.Sleep(time.Second)
				n.g.fsm.gaps.resume() // the gaps would hide that nothing was compacted
				require.Less(t, steps(), 10)
			})
		})
	}
}
