package root

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestSavedKeysReplaceOnlyEarlierStatesOfTheSameEntry(t *testing.T) {
	name := func(name string, id, gen uint64) *pb.NameRow {
		return &pb.NameRow{Kind: uint32(store.NameBucket), Name: name, Id: id, Gen: gen}
	}
	row := func(n *pb.NameRow) *pb.Row {
		return &pb.Row{Key: keyName(store.NameBucket, n.Name), Value: EncodeRow(n)}
	}
	replica := NewView()
	replica.epoch = 10
	replica.cluster = &pb.ClusterRow{ClusterId: []byte{1}, Era: 1}
	replica.names[store.NameBucket] = map[string]*pb.NameRow{
		"rotated": name("rotated", 1, 1), "recreated": name("recreated", 2, 1), "seen": name("seen", 3, 1), "deleted": name("deleted", 4, 1),
	}
	saved := func(cluster *pb.ClusterRow) *pb.MapChanges {
		return &pb.MapChanges{Epoch: 20, Rows: []*pb.Row{
			{Key: keyCluster, Value: EncodeRow(cluster)},
			row(name("rotated", 1, 2)), row(name("recreated", 5, 2)), row(name("seen", 3, 2)), row(name("deleted", 4, 2)), row(name("new", 6, 1)),
		}}
	}
	seen := row(name("seen", 3, 3))
	deleted := &pb.Row{Key: keyName(store.NameBucket, "deleted"), Deleted: true}
	newer := &pb.MapChanges{Epoch: 30, Rows: []*pb.Row{seen, deleted}}

	got, err := withSavedKeys(replica, newer, saved(replica.cluster))
	require.NoError(t, err)
	require.True(t, proto.Equal(&pb.MapChanges{Epoch: 30, Rows: []*pb.Row{seen, deleted, row(name("rotated", 1, 2))}}, got), "%v", got)

	key := &pb.Row{Key: keyName(store.NameKey, "k"), Value: EncodeRow(&pb.NameRow{Kind: uint32(store.NameKey), Name: "k", Id: 7, Gen: 1})}
	withKey := saved(replica.cluster)
	withKey.Rows = append(withKey.Rows[:1], key)
	got, err = withSavedKeys(replica, &pb.MapChanges{}, withKey)
	require.NoError(t, err)
	require.True(t, proto.Equal(&pb.MapChanges{Epoch: 20, Rows: []*pb.Row{key}}, got), "a key that is newer than the replica: %v", got)

	large := name("rotated", 1, 2)
	large.Attrs = make([]byte, maxChanges)
	tooMany := saved(replica.cluster)
	tooMany.Rows[1] = row(large)
	_, err = withSavedKeys(replica, newer, tooMany)
	require.ErrorIs(t, err, errTooManyKeys)

	for _, other := range []*pb.ClusterRow{{ClusterId: []byte{2}, Era: 1}, {ClusterId: []byte{1}}} {
		got, err := withSavedKeys(replica, newer, saved(other))
		require.NoError(t, err)
		require.Same(t, newer, got)
	}
}

func TestDamagedSavedKeysStopARecovery(t *testing.T) {
	k := &SavedKeys{path: filepath.Join(t.TempDir(), "keys")}
	require.NoError(t, os.WriteFile(k.path, []byte("damaged"), 0o600))
	_, err := k.AddTo(t.Context(), &pb.MapChanges{})
	require.ErrorContains(t, err, k.path)
}
