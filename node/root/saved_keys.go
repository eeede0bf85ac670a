package root

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// SavedKeys is a former voter's copy of the rows that hold keys: those of buckets and of KMS.
//
// A former voter keeps its replica, which gets no more entries, and a recovery falls back on it if
// no voter survives. That must not undo a rotation or a rewrap that data already depends on. So
// [Client.WaitReplicated] has the node save these rows, and the recovery puts them over the replica's.
type SavedKeys struct {
	client *Client
	server *Server
	path   string
	mu     sync.Mutex // keeps an older copy from replacing a newer one
}

// ServeSavedKeys registers the call that saves the keys in the file at path.
func ServeSavedKeys(c *Client, s *Server, path string) *SavedKeys {
	k := &SavedKeys{client: c, server: s, path: path}
	rpc.RootSaveKeys.Handle(c.fabric, k.serve)
	return k
}

func (k *SavedKeys) serve(ctx context.Context, _ fabric.Peer, _ *pb.Empty) (*pb.Empty, error) {
	if k.server.Raft() == nil {
		return nil, nil
	}
	if err := k.client.Sync(ctx); err != nil {
		return nil, err
	}
	return nil, k.save()
}

func (k *SavedKeys) save() error {
	k.mu.Lock()
	defer k.mu.Unlock()
	rows, epoch := k.client.view.rows()
	saved := &pb.MapChanges{Epoch: epoch, Rows: []*pb.Row{{Key: keyCluster, Value: rows[string(keyCluster)]}}}
	for _, key := range slices.Sorted(maps.Keys(rows)) {
		if key[0] == colName && holdsKeys(store.NameKind(key[1])) {
			saved.Rows = append(saved.Rows, &pb.Row{Key: []byte(key), Value: rows[key]})
		}
	}
	return durable.WriteFile(k.path, EncodeRow(saved), 0o600)
}

func holdsKeys(kind store.NameKind) bool { return kind == store.NameBucket || kind == store.NameKey }

// AddTo returns newer with the saved rows that are later states of entries which a recovery from this
// node's replica keeps, and with the KMS keys that it lacks. The replica must have applied its whole log.
func (k *SavedKeys) AddTo(ctx context.Context, newer *pb.MapChanges) (*pb.MapChanges, error) {
	data, err := os.ReadFile(k.path)
	if errors.Is(err, fs.ErrNotExist) {
		return newer, nil
	}
	var saved pb.MapChanges
	if err == nil {
		err = decodeRow(data, &saved)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s (remove it to recover without the newest keys): %w", k.path, err)
	}
	replica, err := k.client.ViewAt(ctx, k.client.fabric.Self())
	if err != nil {
		return nil, err
	}
	all, err := withSavedKeys(replica, newer, &saved)
	if errors.Is(err, errTooManyKeys) {
		return nil, fmt.Errorf("%w: bring back a voter, or move %s aside and keep it; "+
			"recovering without that file undoes rotations, rewraps and erasures of keys, and needs the old root keys", err, k.path)
	}
	return all, err
}

var errTooManyKeys = errors.New("more keys have changed since this node was a voter than a recovery can apply")

func withSavedKeys(replica *View, newer, saved *pb.MapChanges) (*pb.MapChanges, error) {
	kept, epoch := replica.rows()
	if len(saved.Rows) == 0 || saved.Epoch <= epoch {
		return newer, nil
	}
	var cluster pb.ClusterRow
	if err := decodeRow(saved.Rows[0].Value, &cluster); err != nil {
		return nil, err
	}
	if now := replica.Cluster(); !bytes.Equal(cluster.ClusterId, now.ClusterId) || cluster.Era < now.Era {
		return newer, nil // saved before the node joined this cluster, or before a restore
	}
	all := &pb.MapChanges{Epoch: max(newer.Epoch, saved.Epoch)}
	if newer.Epoch > epoch {
		all.Rows = slices.Clone(newer.Rows)
	}
	for _, r := range all.Rows {
		kept[string(r.Key)] = r.Value
	}
	for _, r := range saved.Rows[1:] {
		later, err := laterState(kept[string(r.Key)], r.Value)
		if err != nil {
			return nil, err
		}
		_, known := kept[string(r.Key)]
		if later || !known && isKMSKey(r.Key) {
			all.Rows = append(all.Rows, r)
		}
	}
	if proto.Size(all) > maxChanges {
		return nil, errTooManyKeys
	}
	return all, nil
}

// isKMSKey reports whether a row is that of a KMS key. Those are never removed, so a replica that
// lacks one is older than the key, to which data may have been moved since.
func isKMSKey(key []byte) bool { return bytes.HasPrefix(key, keyName(store.NameKey, "")) }

// laterState reports whether two rows are of the same registry entry, and saved is the later one.
func laterState(kept, saved []byte) (bool, error) {
	if len(kept) == 0 {
		return false, nil
	}
	var was, is pb.NameRow
	err := errors.Join(decodeRow(kept, &was), decodeRow(saved, &is))
	return was.Id == is.Id && was.Gen < is.Gen, err
}
