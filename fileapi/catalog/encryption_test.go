package catalog

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/store"
)

func TestDataKeys(t *testing.T) {
	st, c := world()
	now := time.Now()
	st.SetClock(func() time.Time { return now })
	keys := kms.New(st, [32]byte{1})
	one, err := keys.Create(ctx, kms.Spec{Alias: "one"})
	require.NoError(t, err)
	e, err := NewEncryption(ctx, keys, "", "home", "one")
	require.NoError(t, err)
	home, _, err := c.Create(ctx, "home", "alice", &Settings{Encryption: e})
	require.NoError(t, err)
	first, err := home.DataKey(ctx, keys)
	require.NoError(t, err)
	require.Len(t, first, 32)

	// Another key is made by a repeated Create, and is not the filesystem's.
	e, err = NewEncryption(ctx, keys, "", "home", "one")
	require.NoError(t, err)
	home, fresh, err := c.Create(ctx, "home", "alice", &Settings{Encryption: e})
	require.NoError(t, err)
	require.False(t, fresh)
	again, err := home.DataKey(ctx, keys)
	require.NoError(t, err)
	require.Equal(t, first, again)

	plain := create(t, c, "plain", "alice")
	none, err := plain.DataKey(ctx, keys)
	require.NoError(t, err)
	require.Empty(t, none)
	_, _, err = c.Create(ctx, "plain", "alice", &Settings{Encryption: e})
	require.True(t, store.Is(err, store.KindExists), "%v", err)

	moved, _, err := c.Create(ctx, "other", "alice", &Settings{Encryption: e})
	require.NoError(t, err)
	_, err = moved.DataKey(ctx, keys)
	require.Equal(t, kms.ReasonSealed, store.ReasonOf(err), "it is of its name")

	_, err = keys.Delete(ctx, one.ID, kms.MinWindow)
	require.NoError(t, err)
	_, err = home.DataKey(ctx, keys)
	require.Equal(t, kms.ReasonKeyState, store.ReasonOf(err))
	now = now.Add(kms.MinWindow)
	require.NoError(t, keys.Tidy(ctx))
	_, err = home.DataKey(ctx, keys)
	require.True(t, store.Is(err, store.KindDenied), "%v", err)
	require.ErrorContains(t, err, "its data is lost")
}
