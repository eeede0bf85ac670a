package volume

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// failPuts lets so many more puts succeed, and rejects the rest for lack of space.
func (e *env) failPuts(after int) {
	allowed := make(chan struct{}, after)
	e.store.SetFaults(func(call string) (before, _ error) {
		if call != "put" {
			return nil, nil
		}
		select {
		case allowed <- struct{}{}:
			return nil, nil
		default:
			return store.Errorf(store.KindNoSpace, "test", "full"), nil
		}
	})
}

func (e *env) mappedPages(b machine.Branch) int64 {
	t, err := e.rows.Volume(ctx, e.ns, b)
	require.NoError(e.t, err)
	return int64(t.Volume.Mapped)
}

// A trim frees its pages although older writes cannot be flushed, and those writes do not
// bring trimmed pages back.
func TestTrimOvertakesWritesThatCannotBeFlushed(t *testing.T) {
	bubble(t, func(t *testing.T) {
		const page = machine.PageSize
		e := newEnv(t)
		b := e.create(1)
		v := e.open(b)
		require.NoError(t, write(v, 0, fill(8*page, 1), true))
		require.NoError(t, v.flushTo(ctx, v.log.Last()))

		e.failPuts(0)
		require.NoError(t, write(v, 7*page, fill(2*page, 2), true))
		require.Equal(t, store.KindNoSpace, store.KindOf(v.flushTo(ctx, v.log.Last())))
		require.NoError(t, v.Trim(ctx, 0, 8*page, true))
		time.Sleep(2 * fullDelay)
		require.Zero(t, e.mappedPages(b))

		want := append(fill(8*page, 0), fill(page, 2)...)
		require.Equal(t, want, e.read(v, 0, 9*page))
		require.Equal(t, store.KindNoSpace, store.KindOf(v.Close(ctx)))
		v = e.open(b) // without force: the lease was released
		require.Equal(t, want, e.read(v, 0, 9*page))
		e.store.SetFaults(nil)
		time.Sleep(2 * fullDelay)
		require.NoError(t, v.Close(ctx))
		require.EqualValues(t, 1, e.mappedPages(b))
	})
}

// A flush that runs out of space keeps the blobs that it has made: making them again and
// again would leave orphans that use up whatever is freed.
func TestAFlushWithoutSpaceLeavesNoOrphans(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		v := e.open(e.create(1))
		e.failPuts(0)
		for i := range int64(12) {
			require.NoError(t, write(v, i<<20, fill(1<<20, byte(i+1)), false))
		}
		e.failPuts(1)
		require.Equal(t, store.KindNoSpace, store.KindOf(v.flushTo(ctx, v.log.Last())))
		require.Equal(t, 1, e.mem.Stats().Fresh)
		e.store.SetFaults(nil)
		time.Sleep(2 * fullDelay)
		require.NoError(t, v.flushTo(ctx, v.log.Last()))
		require.Zero(t, e.mem.Stats().Fresh)
		for i := range int64(12) {
			require.Equal(t, fill(1<<20, byte(i+1)), e.read(v, i<<20, 1<<20))
		}
		require.NoError(t, v.Close(ctx))
	})
}

// fullJournals has no room for a segment.
type fullJournals struct{ store.Journals }

func (fullJournals) Place(int) ([][]uint32, error) {
	return nil, store.Errorf(store.KindNoSpace, "test", "full")
}

// A write that was admitted just before the disks filled up fails instead of hanging.
func TestAWriteWithoutJournalAndBlobsFails(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		cfg := e.config()
		cfg.Journals = fullJournals{cfg.Journals}
		v, err := Open(ctx, cfg, e.ns, e.create(1), false)
		require.NoError(t, err)
		require.NoError(t, write(v, 0, fill(machine.PageSize, 1), true), "its flush acknowledges it")
		e.failPuts(0)
		require.Equal(t, store.KindNoSpace, store.KindOf(write(v, machine.PageSize, fill(machine.PageSize, 2), true)))
		require.Equal(t, fill(machine.PageSize, 1), e.read(v, 0, machine.PageSize))
		e.store.SetFaults(nil)
		require.NoError(t, write(v, machine.PageSize, fill(machine.PageSize, 3), true))
		require.Equal(t, fill(machine.PageSize, 3), e.read(v, machine.PageSize, machine.PageSize))
		require.NoError(t, v.Close(ctx))
	})
}
