package wal

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// peek returns the first byte of each record that is found without changing the rows.
func (e *env) peek() (got []byte, err error) {
	t, err := e.client.Unowned(ctx, e.ns, e.branch)
	require.NoError(e.t, err)
	r, _, err := Peek(within(time.Minute), &Config{Journals: e.journals, Family: e.ns, Branch: e.branch, Epoch: t.Volume.Epoch + 1}, t)
	if err != nil {
		return nil, err
	}
	return got, r.Replay(ctx, nil, func(x *Record) error {
		got = append(got, x.Data[0])
		x.Release()
		return nil
	})
}

func TestAnyOneHolderHasWhatIsCertain(t *testing.T) {
	for survivor := range 3 {
		run(t, func(e *env) {
			l, _ := e.open()
			e.write(l, 1, 100)
			slow := l.Holders()[survivor] // the other two make the record durable
			e.journals.SetFaults(func(id uint32, call string) (f memstore.JournalFault) {
				if id == slow && call == "sync" {
					f.Delay = slowAfter / 10
				}
				return f
			})
			require.NoError(t, l.Certain(ctx, e.append(l, 2, 100)))
			for i, id := range l.Holders() {
				if e.journals.PowerOff(id); i == survivor {
					e.journals.Start(id)
				}
			}
			got, err := e.peek()
			require.NoError(t, err)
			require.Equal(t, []byte{1, 2}, got)
		}, 1, 1, 1)
	}
}

func TestAHolderThatWasPassedOverKnowsIt(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 100)
		holders := l.Holders()
		e.journals.Kill(holders[0])

		e.before.Store(new(error(store.Errorf(store.KindUnavailable, "test", "no quorum"))))
		lsn := e.append(l, 2, 100)
		require.NoError(t, l.Wait(ctx, lsn, true))
		require.Error(t, l.Certain(within(time.Minute), lsn), "the rows do not know that a holder lacks it")
		e.before.Store(nil)
		require.NoError(t, l.Certain(within(2*time.Second), lsn))

		e.journals.Start(holders[0])
		e.journals.Kill(holders[1])
		e.journals.Kill(holders[2])
		_, err := e.peek()
		require.Equal(t, store.KindUnavailable, store.KindOf(err), "it must not pass for the whole log")
	}, 1, 1, 1)
}

func TestAPeekEndsTheOwner(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 100)
		_, err := e.peek()
		require.NoError(t, err)
		require.Error(t, l.Certain(ctx, e.append(l, 2, 100)))
	}, 1, 1, 1)
}
