package volume

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func TestCheckJournalReadsTheBlobsThatItNames(t *testing.T) {
	bothWays(t, func(t *testing.T, e *env) {
		b := e.create(1)
		v := e.openDirect(b)
		check := func(holders []uint32) error { return CheckJournal(ctx, e.config(), e.ns, b, holders) }
		const n = 4 * machine.PageSize
		require.NoError(t, write(v, 0, fill(100, 1), false))
		require.NoError(t, check(e.journals.Holders()))
		require.NoError(t, write(v, n, fill(n, 2), false), "the owner is not fenced")
		require.NoError(t, v.Flush(ctx))
		v.abandon()
		require.NoError(t, check(e.journals.Holders()))
		require.Equal(t, store.KindUnavailable, store.KindOf(check(nil)))

		e.store.SetFaults(func(call string) (before, after error) {
			if call == "get" {
				return store.Errorf(store.KindNotFound, "read blob", "too few shards"), nil
			}
			return nil, nil
		})
		require.ErrorIs(t, check(e.journals.Holders()), ErrBlobUnreadable)
		_, err := Open(ctx, e.config(), e.ns, b, true)
		require.ErrorContains(t, err, "too few shards")
		require.Equal(t, store.KindCorrupt, store.KindOf(err), "the volume exists")

		e.store.SetFaults(func(string) (before, after error) { return nil, nil })
		v = e.open(b)
		require.Equal(t, fill(n, 2), e.read(v, n, n))
		require.NoError(t, v.Close(ctx))
	})
}

func TestCheckJournalNeedsTheKeyOnlyForBlobs(t *testing.T) {
	bubble(t, func(t *testing.T) {
		e := newEnv(t)
		e.secret = true
		b := e.create(1)
		v := e.openDirect(b)
		check := func(holders []uint32) error { return CheckJournal(ctx, e.config(), e.ns, b, holders) }
		_, err := e.keys.Disable(ctx, v.Info().Encryption.KeyID)
		require.NoError(t, err)
		require.NoError(t, write(v, 0, fill(100, 1), true))
		require.NoError(t, check(e.journals.Holders()))
		require.Equal(t, store.KindUnavailable, store.KindOf(check(nil)), "the records must still be there")

		const n = 4 * machine.PageSize
		require.NoError(t, write(v, n, fill(n, 2), false))
		require.NoError(t, v.Flush(ctx))
		require.ErrorIs(t, check(e.journals.Holders()), ErrKeyNeeded)
		require.NoError(t, v.Close(ctx))
		require.NoError(t, check(e.journals.Holders()))
	})
}
