package kms

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestHeldDeletionKeepsTheMaterialAndCanBeCanceled(t *testing.T) {
	ctx := t.Context()
	s, st, id := newService(t)
	now := time.Now()
	st.SetClock(func() time.Time { return now })
	held := errors.New("c1 is down")
	s.MayDestroy = func(context.Context) error { return held }
	sealed, err := s.Encrypt(ctx, id, []byte("x"), Use{})
	require.NoError(t, err)
	deleteAndWait := func() {
		_, err := s.Delete(ctx, id, MinWindow)
		require.NoError(t, err)
		now = now.Add(MinWindow + time.Second)
	}

	deleteAndWait()
	require.ErrorIs(t, s.Tidy(ctx), held)
	_, err = s.Decrypt(ctx, sealed, Use{})
	requireFails(t, err, store.KindDenied, ReasonKeyState)
	_, err = s.CancelDeletion(ctx, id)
	require.NoError(t, err)
	_, err = s.Enable(ctx, id)
	require.NoError(t, err)
	_, err = s.Decrypt(ctx, sealed, Use{})
	require.NoError(t, err)

	deleteAndWait()
	held = nil
	require.NoError(t, s.Tidy(ctx))
	_, err = s.Decrypt(ctx, sealed, Use{})
	requireFails(t, err, store.KindNotFound, ReasonKey)
}
