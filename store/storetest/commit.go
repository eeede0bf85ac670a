package storetest

import (
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// absent returns a name that the registry does not have.
func (s *suite) absent() store.Name {
	return store.Name{Kind: store.NameUser, Name: s.unique("commit"), Owner: "a"}
}

// present returns a new entry of the registry.
func (s *suite) present(t *testing.T) store.Name {
	n, err := s.CreateName(deadline(t), s.absent())
	require.NoError(t, err)
	return n
}

func change(op store.NameOp, n store.Name) store.NameChange { return store.NameChange{Op: op, Name: n} }

func (s *suite) testCommit(t *testing.T) {
	ctx := deadline(t)
	kept, changed, removed, made, never := s.present(t), s.present(t), s.present(t), s.absent(), s.absent()
	changed.Owner, changed.State, changed.Attrs, made.Attrs = "b", store.NameDeleting, []byte("changed"), []byte("made")
	require.NoError(t, s.CommitNames(ctx, change(store.NameCheck, kept), change(store.NamePut, changed),
		change(store.NameDelete, removed), change(store.NamePut, made), change(store.NameCheck, never)))

	changed.Gen++
	for _, want := range []store.Name{kept, changed} {
		got, err := s.Lookup(ctx, want.Kind, want.Name)
		require.NoError(t, err)
		require.Equal(t, want, got)
	}
	got, err := s.Lookup(ctx, made.Kind, made.Name)
	require.NoError(t, err)
	require.Equal(t, made.Attrs, got.Attrs)
	require.Greater(t, got.ID, removed.ID)
	require.NotZero(t, got.Created)
	for _, gone := range []store.Name{removed, never} {
		_, err := s.Lookup(ctx, gone.Kind, gone.Name)
		requireKind(t, store.KindNotFound, err)
	}
}

func (s *suite) testCommitConflicts(t *testing.T) {
	ctx := deadline(t)
	stale, gone, reborn, taken := s.present(t), s.present(t), s.present(t), s.present(t)
	_, err := s.UpdateName(ctx, stale)
	require.NoError(t, err)
	require.NoError(t, s.CommitNames(ctx, change(store.NameDelete, gone), change(store.NameDelete, reborn)))
	again, err := s.CreateName(ctx, store.Name{Kind: reborn.Kind, Name: reborn.Name})
	require.NoError(t, err)
	require.Equal(t, reborn.Gen, again.Gen, "only the id tells them apart")
	taken.ID, taken.Gen = 0, 0

	updated, deleted, made := s.present(t), s.present(t), s.absent()
	for _, n := range []store.Name{stale, gone, reborn, taken} {
		for _, op := range []store.NameOp{store.NameCheck, store.NamePut, store.NameDelete} {
			if op == store.NameDelete && n.ID == 0 {
				continue
			}
			requireKind(t, store.KindConflict, s.CommitNames(ctx,
				change(store.NamePut, updated), change(store.NameDelete, deleted), change(store.NamePut, made), change(op, n)))
		}
	}
	require.NoError(t, s.CommitNames(ctx, change(store.NameCheck, updated), change(store.NameCheck, deleted), change(store.NameCheck, made)),
		"a transaction that fails changes nothing")
}

func (s *suite) testCommitBounds(t *testing.T) {
	ctx := deadline(t)
	puts := func(count, size int) (changes []store.NameChange) {
		for range count {
			n := s.absent()
			n.Attrs = make([]byte, size)
			changes = append(changes, change(store.NamePut, n))
		}
		return changes
	}
	requireKind(t, store.KindTooLarge, s.CommitNames(ctx, puts(store.MaxNameChanges+1, 0)...))
	requireKind(t, store.KindTooLarge, s.CommitNames(ctx, puts(1, store.MaxNameAttrs+1)...))
	requireKind(t, store.KindTooLarge, s.CommitNames(ctx, puts(4, store.MaxNameAttrs)...))
	require.NoError(t, s.CommitNames(ctx, puts(store.MaxNameChanges, store.MaxCommitBytes/store.MaxNameChanges-64)...))

	n := s.absent()
	for _, changes := range [][]store.NameChange{
		{change(store.NamePut, n), change(store.NameCheck, n)},
		{change(store.NameDelete, n)},
		{change(store.NameDelete+1, n)},
		{change(store.NamePut, store.Name{Kind: n.Kind})},
		{change(store.NamePut, store.Name{Kind: n.Kind, Name: strings.Repeat("x", store.MaxNameLength+1)})},
	} {
		requireKind(t, store.KindInvalid, s.CommitNames(ctx, changes...))
	}
}

// Of many who rename the same entry, one does.
func (s *suite) testCommitRace(t *testing.T) {
	ctx, old, owner := deadline(t), s.present(t), s.unique("owner")
	var wg sync.WaitGroup
	errs := make([]error, 8)
	for i := range errs {
		n := s.absent()
		n.Owner = owner
		wg.Go(func() { errs[i] = s.CommitNames(ctx, change(store.NamePut, n), change(store.NameDelete, old)) })
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			requireKind(t, store.KindConflict, err)
		}
	}
	names, err := s.ListNames(ctx, old.Kind, owner, "", len(errs))
	require.NoError(t, err)
	require.Len(t, names, 1)
}
