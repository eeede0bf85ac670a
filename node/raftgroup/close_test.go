package raftgroup

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// Other nodes' queries run until the fabric closes, which is after the host.
func TestHostClosesAfterItsReaders(t *testing.T) {
	ends := map[string]func(*Host) error{
		"close": (*Host).Close,
		"kill":  func(h *Host) error { h.Kill(); return nil },
	}
	reads := map[string]func(*testing.T, *Group) (*Snapshot, error){
		"local":        func(_ *testing.T, g *Group) (*Snapshot, error) { return g.ReadLocal() },
		"linearizable": func(t *testing.T, g *Group) (*Snapshot, error) { return g.ReadIndex(t.Context()) },
	}
	for endName, end := range ends {
		for readName, read := range reads {
			t.Run(endName+"/"+readName, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					const rows = 10
					c := newCluster(t, 1)
					c.startAll()
					n := c.leader()
					defer n.fab.Close()
					for i := range rows {
						require.NoError(t, n.db.Set(rowKey(testGroup, fmt.Appendf(nil, "\x12%d", i)), nil, pebble.NoSync))
					}
					require.NoError(t, n.flush()) // an iterator then keeps a table open
					s, err := read(t, n.g)
					require.NoError(t, err)
					it, err := s.Iter([]byte{0x12}, []byte{0x13})
					require.NoError(t, err)
					require.True(t, it.Next())

					ended := make(chan error, 1)
					go func() { ended <- end(n.Host) }()
					time.Sleep(time.Minute)
					require.Empty(t, ended)
					_, err = read(t, n.g)
					require.Equal(t, store.KindUnavailable, store.KindOf(err))

					for range rows - 1 {
						require.True(t, it.Next())
					}
					require.NoError(t, it.Close())
					s.Close()
					require.NoError(t, <-ended)
					// A read may have found the replica usable just before it stopped.
					require.Equal(t, store.KindUnavailable, store.KindOf(new(readRound).open(n.g)))
				})
			})
		}
	}
}

// slowApplier applies no command until release is closed.
type slowApplier struct {
	counters
	release chan struct{}
}

func (a *slowApplier) Apply(tx *Txn, at store.Time, cmd []byte) ([]byte, error) {
	<-a.release
	return a.counters.Apply(tx, at, cmd)
}

// Only the first caller of Raft's Shutdown can wait for its goroutines, which use the rows.
func TestHostClosesAfterTheGoroutinesOfAHaltedReplica(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1)
		n := c.nodes[0]
		c.startHost(n)
		defer n.fab.Close()
		app := &slowApplier{release: make(chan struct{})}
		var err error
		n.g, err = n.Start(GroupConfig{ID: testGroup, Members: c.founders()}, app)
		require.NoError(t, err)
		c.leader()
		go n.g.Propose(t.Context(), Command{Client: 1, Seq: 1, Data: []byte("add a")})
		time.Sleep(time.Second)
		n.g.fsm.halt(errors.New("as asked"))
		time.Sleep(time.Second)

		ended := make(chan error, 1)
		go func() { ended <- n.Host.Close() }()
		time.Sleep(time.Minute)
		require.Empty(t, ended)
		close(app.release)
		require.NoError(t, <-ended)
	})
}
