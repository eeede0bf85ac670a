package iam

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"cairn/store"
	"cairn/store/memstore"
)

func TestCodesOfRFC6238(t *testing.T) {
	for seconds, want := range map[int64]string{59: "287082", 1111111109: "081804", 2000000000: "279037"} {
		require.Equal(t, want, totp([]byte("12345678901234567890"), seconds/30))
	}
}

// MFA-5.
func TestACodeIsGoodOnceAndGuessingIsSlow(t *testing.T) {
	s := New(memstore.New(), [32]byte{1})
	u, err := s.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	d, err := s.CreateDevice(t.Context(), "alice")
	require.NoError(t, err)
	who, now := &Identity{CanonicalID: u.CanonicalID, DisplayName: u.Name}, time.Unix(1_800_000_000, 0)
	good := func(off time.Duration) bool {
		code, err := d.Code(now.Add(off))
		require.NoError(t, err)
		err = s.CheckCode(t.Context(), who, d.Serial, code, now)
		require.True(t, err == nil || store.Is(err, store.KindDenied), err)
		return err == nil
	}
	require.True(t, good(-codeStep))
	require.True(t, good(0))
	for range guesses {
		require.False(t, good(0), "again")
	}
	require.False(t, good(codeStep), "after too many")
	now = now.Add(guessSteps * codeStep)
	require.True(t, good(codeStep))

	require.NoError(t, s.RemoveAccount(t.Context(), "alice"))
	require.True(t, store.Is(s.RemoveDevice(t.Context(), "alice"), store.KindNotFound))
}
