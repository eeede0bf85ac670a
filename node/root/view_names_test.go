package root

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Each change of access flushes the metadata of all groups, which a stream of new buckets must not do.
func TestNewResourcesAreNoChangeOfAccess(t *testing.T) {
	v := NewView()
	counts := func(kind store.NameKind, row *pb.NameRow, full bool) bool {
		r := &pb.Row{Key: keyName(kind, "x"), Deleted: row == nil}
		if row != nil {
			r.Value = EncodeRow(row)
		}
		before := v.AccessChanges()
		epoch, _ := v.Epoch()
		require.NoError(t, v.Update([]*pb.Row{r}, epoch+1, full))
		return v.AccessChanges() > before
	}
	for _, kind := range []store.NameKind{store.NameBucket, store.NameFilesystem} {
		require.False(t, counts(kind, &pb.NameRow{Gen: 1}, false), "created")
		require.True(t, counts(kind, &pb.NameRow{Gen: 2}, false), "changed")
		require.True(t, counts(kind, &pb.NameRow{Gen: 1}, false), "replaced")
		require.True(t, counts(kind, nil, false), "deleted")
		require.True(t, counts(kind, &pb.NameRow{Gen: 2}, false), "created and changed")
		require.True(t, counts(kind, &pb.NameRow{Gen: 1}, true), "a whole new map")
	}
	require.True(t, counts(store.NameSignOuts, &pb.NameRow{Gen: 1}, false))
}
