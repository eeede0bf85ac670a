package archive

import (
	"errors"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node/offsite/record"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const folderIDBytes = 4

// FolderOf returns the folder of a cluster: KEYS-CLUSTER-GENERATION. KEYS is the ID of the cluster
// key, so that clusters can share a target. After a restore, a dot and the ID of the backup key follow.
func FolderOf(cluster *pb.ClusterRow, keys record.Keys) string {
	return fmt.Sprintf("%s-%x-%d", labelOf(keys), cluster.ClusterId[:folderIDBytes], cluster.Era)
}

func labelOf(keys record.Keys) string {
	label := pageKeyOf(keys.Cluster).ID()
	if n := len(keys.Backup); n > 0 {
		label += "." + pageKeyOf(keys.Backup[n-1]).ID()
	}
	return label
}

// lineage is how the folders of a cluster begin, before and after all restores.
func (a Archive) lineage() string { return pageKeyOf(a.keys.Cluster).ID() }

func pageKeyOf(key [32]byte) *offsite.Key {
	return offsite.NewKey(append([]byte("cairn off-site pages\n"), key[:]...))
}

// keyOf returns the key that encrypts a folder.
func keyOf(folder string, keys record.Keys) ([32]byte, error) {
	if !strings.Contains(folder, ".") {
		return keys.Cluster, nil
	}
	for _, key := range keys.Backup {
		if strings.Contains(folder, "."+pageKeyOf(key).ID()+"-") {
			return key, nil
		}
	}
	return [32]byte{}, &store.Error{
		Op: "open the off-site folder", Kind: store.KindDenied, Resource: folder,
		Err: errOtherKey, Hint: "use the recovery kit of that cluster",
	}
}

var errOtherKey = errors.New("a restored cluster has written it with a key of its own")
