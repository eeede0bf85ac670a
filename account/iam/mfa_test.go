package iam

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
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

func TestADeviceOfFormat1StaysGood(t *testing.T) {
	names := memstore.New()
	s := New(names, [32]byte{1})
	a, err := s.CreateAccount(t.Context(), "Alice")
	require.NoError(t, err)
	serial := "arn:aws:iam::" + AccountID(a.CanonicalID) + ":mfa/Alice"
	attrs := []byte{1, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0} // the code of step 1 was used
	_, err = names.CreateName(t.Context(), store.Name{Kind: store.NameDevice, Name: "Alice", Attrs: append(attrs, s.seal(serial, 1, "12345678901234567890")...)})
	require.NoError(t, err)
	who := &Identity{CanonicalID: a.CanonicalID, DisplayName: a.Name}
	require.True(t, store.Is(s.CheckCode(t.Context(), who, serial, "287082", time.Unix(59, 0)), store.KindDenied))
	require.NoError(t, s.CheckCode(t.Context(), who, serial, "081804", time.Unix(1111111109, 0)))

	require.NoError(t, s.RemoveAccount(t.Context(), "Alice"))
	require.True(t, store.Is(s.RemoveDevice(t.Context(), "Alice"), store.KindNotFound))
}
