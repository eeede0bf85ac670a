package record

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"slices"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/store"
)

const (
	keysEntry = "keys"
	keysLabel = "cairn off-site keys\n"
)

// Keys are those of a cluster's off-site backups. A restored cluster must keep the cluster key for
// its stored secrets, although that may have been stolen. So it has further ones.
type Keys struct {
	Cluster [32]byte `json:"-"`
	// Backup has a key for each restore that the cluster descends from, the last one last.
	Backup [][32]byte `json:"backup"`
	// Signing is the key in the nodes' identities, which a metadata restore gives back to them.
	Signing []byte `json:"signing"`
}

func (k Keys) sealer() *xgcm.Key {
	return xgcm.New(sha256.Sum256(append([]byte(keysLabel), k.Cluster[:]...)))
}

// KeysOf returns the keys of the cluster in a view.
func KeysOf(view *root.View, clusterKey [32]byte) (Keys, error) {
	k := Keys{Cluster: clusterKey}
	entry, restored := view.Name(store.NameOffsite, keysEntry)
	if !restored {
		return k, nil
	}
	text, ok := k.sealer().Open(bytes.Clone(entry.Attrs), nil)
	if !ok {
		return k, store.Errorf(store.KindCorrupt, "read the keys of the off-site backup", "the cluster key does not open them")
	}
	err := json.Unmarshal(text, &k)
	return k, err
}

// Inherit stores the keys of a cluster that is restored with k and has a new signing key. It may be repeated.
func (k Keys) Inherit(ctx context.Context, names store.Names, signing []byte) error {
	if _, err := names.ReadName(ctx, store.NameOffsite, keysEntry); !store.Is(err, store.KindNotFound) {
		return err
	}
	var own [32]byte
	rand.Read(own[:])
	k.Backup = append(slices.Clip(k.Backup), own)
	k.Signing = signing
	text, err := json.Marshal(k)
	if err != nil {
		return err
	}
	entry := store.Name{Kind: store.NameOffsite, Name: keysEntry, Attrs: k.sealer().Seal(nil, text, nil)}
	return names.CommitNames(ctx, store.NameChange{Op: store.NamePut, Name: entry})
}
