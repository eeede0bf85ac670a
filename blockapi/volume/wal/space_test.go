package wal

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// All replicas are dropped for lack of space, and a flush acknowledges the record in their place.
// The next write must find that they have room again, although nothing is being sent to them.
func TestJournalIsUsedAgainAfterItWasFull(t *testing.T) {
	run(t, func(e *env) {
		l, _ := e.open()
		e.write(l, 1, 10)
		e.journals.SetFaults(func(_ uint32, call string) (f memstore.JournalFault) {
			if call == "append" {
				f.Err = store.Errorf(store.KindNoSpace, "test", "the journal is full")
			}
			return f
		})
		lsn := e.append(l, 2, 10)
		require.Error(t, l.Wait(within(time.Second), lsn, false))
		l.Flushed(lsn)
		e.journals.SetFaults(nil)
		time.Sleep(time.Minute)
		require.NoError(t, l.Wait(within(time.Second), e.append(l, 3, 10), false))
	}, 1, 1, 1)
}
