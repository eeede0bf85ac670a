package remote

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestNoReadPastAMemberOfAPack(t *testing.T) {
	o := owners{find: func(context.Context, store.BlobID) (store.Owner, error) {
		return store.Owner{NS: 1, MemberLen: 100}, nil
	}}
	member := store.MakeBlobID(1, 1, 1, store.PackSeq(1, store.PackUnit)).Member(64)
	for range 2 { // asked, and remembered
		denies(t, o.check(t.Context(), store.Ref{Blob: member, Len: 101}, 1))
		denies(t, o.check(t.Context(), store.Ref{Blob: member, Len: 100}, 2))
		require.NoError(t, o.check(t.Context(), store.Ref{Blob: member, Len: 100}, 1))
	}
}
