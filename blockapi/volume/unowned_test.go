package volume

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// loseQuorum makes commands fail, and lets queries through.
func (e *env) loseQuorum() {
	e.store.SetFaults(func(call string) (before, after error) {
		if call == "do" {
			return errTest, nil
		}
		return nil, nil
	})
}

// reachOnly makes all journal replicas but some unreachable.
func (e *env) reachOnly(holders ...uint32) {
	e.journals.SetFaults(func(id uint32, _ string) memstore.JournalFault {
		if slices.Contains(holders, id) {
			return memstore.JournalFault{}
		}
		return memstore.JournalFault{Err: errTest}
	})
}

// openUnowned opens a reader that reaches the given replicas, and all those of other segments.
func (e *env) openUnowned(b machine.Branch, all []uint32, reached ...uint32) *Unowned {
	others := slices.DeleteFunc(e.journals.Holders(), func(id uint32) bool { return slices.Contains(all, id) })
	e.reachOnly(append(others, reached...)...)
	u, err := OpenUnowned(within(time.Minute), e.config(), e.ns, b)
	require.NoError(e.t, err)
	return u
}

// A write reaches two of three journal replicas. Readers of the third cannot know of it, so nobody
// may return it.
func TestNoReadReturnsAWriteThatAReplicaLacks(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(1)
		v := e.open(b)
		defer v.abandon()
		require.NoError(t, write(v, 0, fill(1024, 1), true))
		time.Sleep(3 * markDelay)
		holders := v.log.Holders()
		e.loseQuorum()
		e.reachOnly(holders[:2]...)
		require.NoError(t, write(v, 0, fill(512, 2), false))
		time.Sleep(3 * markDelay)

		require.Error(t, v.Read(within(time.Second), make([]byte, 512), 0, &nbd.Holes{}), "the owner")
		require.Equal(t, fill(512, 1), e.read(v, 512, 512))

		two := e.openUnowned(b, holders, holders[:2]...)
		defer two.Close()
		err := two.Read(ctx, make([]byte, 1024), 0, &nbd.Holes{})
		require.True(t, store.NoQuorum(err), "%v", err)
		for _, err := range two.Extents(ctx, nil, 0, 1024) {
			require.True(t, store.NoQuorum(err), "%v", err)
		}
		require.Equal(t, fill(512, 1), e.read(two, 512, 512))

		third := e.openUnowned(b, holders, holders[2])
		defer third.Close()
		require.Equal(t, fill(1024, 1), e.read(third, 0, 1024))
	})
}

// The owner dies before it has marked a write.
func TestOnlyAllReplicasVouchForAnUnmarkedWrite(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		b := e.create(1)
		v := e.open(b)
		require.NoError(t, write(v, 0, fill(512, 1), true))
		holders := v.log.Holders()
		v.abandon()

		two := e.openUnowned(b, holders, holders[:2]...)
		defer two.Close()
		err := two.Read(ctx, make([]byte, 512), 0, &nbd.Holes{})
		require.True(t, store.NoQuorum(err), "%v", err)

		all := e.openUnowned(b, holders, holders...)
		defer all.Close()
		require.Equal(t, fill(512, 1), e.read(all, 0, 512))
	})
}
