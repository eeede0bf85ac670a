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

// interruptedNames runs a function before the next update.
type interruptedNames struct {
	store.Names
	before func()
}

func (i *interruptedNames) UpdateName(ctx context.Context, n store.Name) (store.Name, error) {
	if before := i.before; before != nil {
		i.before = nil
		before()
	}
	return i.Names.UpdateName(ctx, n)
}

func TestKeyThatIsKeptDuringTidyHasItsAliases(t *testing.T) {
	ctx := t.Context()
	s, st, id := newService(t)
	now := time.Now()
	st.SetClock(func() time.Time { return now })
	var held error
	s.MayDestroy = func(context.Context) error { return held }
	alias, err := st.CreateName(ctx, store.Name{Kind: store.NameKeyAlias, Name: "o/alias/x", Owner: id})
	require.NoError(t, err)
	deleteAndWait := func() {
		_, err := s.Delete(ctx, id, MinWindow)
		require.NoError(t, err)
		now = now.Add(MinWindow + time.Second)
	}

	deleteAndWait()
	s.names = &interruptedNames{s.names, func() {
		held = errors.New("c1 is down")
		_, err := s.CancelDeletion(ctx, id)
		require.NoError(t, err)
	}}
	require.True(t, store.Is(s.Tidy(ctx), store.KindConflict))
	_, err = st.ReadName(ctx, alias.Kind, alias.Name)
	require.NoError(t, err)

	held = nil
	deleteAndWait()
	for range 2 { // the second time as after a crash before the aliases went
		require.NoError(t, s.Tidy(ctx))
		_, err = st.CreateName(ctx, store.Name{Kind: alias.Kind, Name: alias.Name, Owner: id})
		require.NoError(t, err, "the name is free")
	}
}
