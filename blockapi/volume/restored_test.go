package volume

import (
	"context"
	"encoding/binary"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// restorable is a machine with two more commands, which take the first branch to era 1.
type restorable struct{ machine.Machine }

const (
	restoreCommand = "restore"
	recoverCommand = "recover"
)

func (m *restorable) Inspect(cmd []byte) (bool, error) {
	if string(cmd) == restoreCommand || string(cmd) == recoverCommand {
		return false, nil
	}
	return m.Machine.Inspect(cmd)
}

func (m *restorable) Apply(tx store.Txn, at store.Time, cmd []byte) ([]byte, error) {
	if string(cmd) == recoverCommand {
		return nil, m.Renumber(tx, 1)
	}
	if string(cmd) != restoreCommand {
		return m.Machine.Apply(tx, at, cmd)
	}
	const colBranch = 0x30
	first := binary.BigEndian.AppendUint32(nil, 1)
	row, _, err := tx.Get(colBranch, machine.Key, first)
	if err == nil {
		row, err = m.Restore(1, colBranch, row)
	}
	tx.Put(colBranch, machine.Key, first, row)
	return nil, err
}

// collected is a store that has deleted the blobs which were put before it was made.
type collected struct {
	store.Store
	fresh sync.Map
}

func (c *collected) Put(ctx context.Context, o store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	p, err := c.Store.Put(ctx, o, class, payload)
	c.fresh.Store(p.Blob, true)
	return p, err
}

func (c *collected) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	if _, ok := c.fresh.Load(ref.Blob); !ok {
		return nil, store.Errorf(store.KindNotFound, "get blob", "%s", ref.Blob)
	}
	return c.Store.Get(ctx, ref, off, n)
}

func (e *env) restore() {
	_, err := e.mem.Do(ctx, e.ns, machine.Key, []byte(restoreCommand))
	require.NoError(e.t, err)
	e.cache.Close()
	e.store, e.cache = &faulty{Store: &collected{Store: e.mem}}, NewCache(64<<20)
}

// Page 1 is in a blob. The journal has a byte of page 0, some writes, and that byte again.
func TestRestoredJournalNeedsDeletedBlobs(t *testing.T) {
	const page = machine.PageSize
	for name, c := range map[string]struct {
		writes [][2]int
		want   byte
	}{
		"it names one":         {[][2]int{{2 * page, page}}, 1},
		"it patches one":       {[][2]int{{page, 512}}, 1},
		"it makes up for both": {[][2]int{{page, 512}, {page, page}, {page, page / 2}, {3 * page / 2, page / 2}}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			bothWays(t, func(t *testing.T, e *env) {
				b := e.create(1)
				v := e.openDirect(b)
				require.NoError(t, write(v, page, fill(page, 9), false))
				require.NoError(t, v.flushTo(ctx, v.log.Last()))
				require.NoError(t, write(v, 0, []byte{1}, false))
				for _, w := range c.writes {
					require.NoError(t, write(v, int64(w[0]), fill(w[1], 7), false))
				}
				require.NoError(t, write(v, 0, []byte{2}, true))
				v.abandon()
				e.restore()

				v = e.open(b)
				require.NoError(t, write(v, 1, []byte{3}, true))
				v.abandon()
				v = e.open(b)
				require.True(t, v.Info().Impaired)
				require.Equal(t, []byte{c.want, 3}, e.read(v, 0, 2))
				limited, cancel := context.WithTimeout(ctx, time.Minute)
				defer cancel()
				require.NoError(t, v.Close(limited))
			})
		})
	}
}

func TestVolumeThatWasClosedIsRestoredUnimpaired(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		b := e.create(1)
		v := e.open(b)
		require.NoError(t, write(v, 0, []byte{1}, false))
		require.NoError(t, v.Close(ctx))
		e.restore()
		v = e.open(b)
		require.NoError(t, v.Reload(ctx))
		require.False(t, v.Info().Impaired)
		require.NoError(t, v.Close(ctx))
	})
}

// doubted is a store in which one disk has deleted every blob, and the others do not respond.
type doubted struct{ store.Store }

func (doubted) Get(context.Context, store.Ref, int, int) (*store.Bytes, error) {
	return nil, &store.Error{Op: "get blob", Kind: store.KindNotFound, Err: store.ErrUnconfirmed}
}

func TestOneTombstoneCutsNoRestoredJournal(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		b := e.create(1)
		v := e.openDirect(b)
		require.NoError(t, write(v, machine.PageSize, fill(machine.PageSize, 9), false))
		require.NoError(t, write(v, 0, []byte{2}, true))
		v.abandon()
		e.restore()

		e.store = &faulty{Store: doubted{e.mem}}
		_, err := Open(ctx, e.config(), e.ns, b, true)
		require.Equal(t, store.KindUnavailable, store.KindOf(err), "%v", err)

		e.store = &faulty{Store: e.mem}
		v = e.open(b)
		require.Equal(t, []byte{2}, e.read(v, 0, 1))
		require.NoError(t, v.Close(ctx))
	})
}

func TestVolumeOpensAfterARestoreIsGivenUp(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		b := e.create(1)
		v := e.open(b)
		require.NoError(t, write(v, 0, []byte{1}, true))
		v.abandon()
		// What the owner in a restored cluster leaves behind.
		journals := e.config().Journals
		restored := store.Era(2).First() + 1
		segment := store.Segment{Log: store.Log{NS: e.ns, Num: uint32(b)}, Number: uint32(restored), Start: 77}
		for _, holder := range journals.Holders() {
			_, err := journals.Fence(ctx, holder, segment.Log, restored)
			require.NoError(t, err)
			require.NoError(t, journals.Append(ctx, holder, segment, restored, nil))
		}

		v = e.open(b)
		require.NoError(t, write(v, 1, []byte{2}, true))
		v.abandon()
		v = e.open(b)
		require.True(t, v.Info().Impaired)
		require.Equal(t, []byte{1, 2}, e.read(v, 0, 2))
		require.NoError(t, store.Advance(3, new(v.epoch)), "the next generation is still free")
		require.NoError(t, v.Close(ctx))
	})
}

func TestRecoveryAvoidsTheNumbersOfARestoreThatWasGivenUp(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		b := e.create(1)
		_, err := e.mem.Do(ctx, e.ns, machine.Key, []byte(recoverCommand))
		require.NoError(t, err)
		v := e.open(b)
		require.NoError(t, write(v, 0, []byte{1}, true))
		row, err := v.rows.Volume(ctx, e.ns, b)
		require.NoError(t, err)
		used := store.Era(1).First() + 1_000_000
		require.Greater(t, row.Volume.Epoch, used)
		require.Greater(t, uint64(row.Segments[0].Number), used)
		require.NoError(t, v.Close(ctx))
	})
}
