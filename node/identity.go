package node

import (
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/cairn-storage/cairn/internal/durable"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Identity is who a node is: one number, one incarnation, one certificate. It
// lives in DIR/node.json and is made when the node begins or joins a cluster. Its
// certificate is renewed, its seeds follow the map, and its incarnation ends with
// the log that it spoke for; the rest never changes. A node whose directory is
// lost joins again.
type Identity struct {
	Format      int                   `json:"format"`
	Cluster     hexBytes              `json:"cluster"`
	Node        placement.NodeID      `json:"node"`
	Name        string                `json:"name"`
	Zone        string                `json:"zone"`
	Incarnation raftgroup.Incarnation `json:"-"`
	IncHex      hexBytes              `json:"incarnation"`
	// Fresh is set until the incarnation has a log. Without it, a log that is not
	// there is lost.
	Fresh bool `json:"fresh,omitempty"`
	// Former is the incarnation before this one, until this one is registered.
	Former hexBytes `json:"former_incarnation,omitempty"`
	// Discard says that the log on disk is an old image, and is to be deleted.
	Discard bool `json:"discard,omitempty"`
	// MetaMounted says that DIR/meta was a mount point at the last start.
	MetaMounted bool `json:"meta_mounted,omitempty"`
	// NewDir is set until the node has registered from this directory. Disk paths inside of it
	// are as new as it is.
	NewDir bool `json:"new_dir,omitempty"`
	// Founder is set on the node that the cluster began with, in the incarnation
	// that began it: it alone may start the root group from nothing.
	Founder bool `json:"founder,omitempty"`
	// Era is that of the restore that made this identity, or of a later recovery.
	// Restoring is set until the restore is complete.
	Era       store.Era `json:"era,omitempty"`
	Restoring bool      `json:"restoring,omitempty"`
	// History is the generation of the last recovery that the node's replicas follow.
	History store.Era `json:"history,omitempty"`
	// Seeds are other nodes to ask for the map, with their addresses.
	Seeds map[placement.NodeID]string `json:"seeds,omitempty"`
	// Removed are the nodes that this one never talks to again, in order. It may be among them.
	Removed []placement.NodeID `json:"removed,omitempty"`
	// GivenUp are those of Removed that a recovery gave up, each with its address until it is known
	// to have stopped. SplitFrom are those that were found running as a cluster of their own.
	GivenUp   map[placement.NodeID]string `json:"given_up,omitempty"`
	SplitFrom []placement.NodeID          `json:"split_from,omitempty"`
	// Writer is the writer number of the last start. The SpareWriters numbers after it are
	// reserved for starts without a quorum.
	Writer       uint32 `json:"writer,omitempty"`
	SpareWriters uint32 `json:"spare_writers,omitempty"`
	// MirrorRestores counts how often the directory was restored from its mirror.
	MirrorRestores uint64 `json:"mirror_restores,omitempty"`
	// ClusterVersion is the latest that the node has seen active, and ClusterRelease the release
	// that made it so.
	ClusterVersion uint32 `json:"cluster_version,omitempty"`
	ClusterRelease string `json:"cluster_release,omitempty"`
	// AdminTLS is always written as true. Without it, a rollback to release 0.3.0 would let other
	// hosts send the admin token in plain HTTP.
	AdminTLS bool `json:"admin_tls,omitempty"`

	// AddedDisks are those of `cairn disk add`.
	AddedDisks []config.Disk `json:"added_disks,omitempty"`
	// Layout is recorded by a sole voter.
	Layout *diskLayout `json:"layout,omitempty"`
	// FailedDisks are the UUIDs of the disks that have failed and were not reopened since.
	FailedDisks []hexBytes `json:"failed_disks,omitempty"`

	// CAGeneration is that of the cluster when CACert and Cert were saved. During a rotation CACert
	// also has the former CA, and after one Cert also has the links.
	CAGeneration uint32 `json:"ca_generation,omitempty"`

	// SigningKey replaces ClusterKey for tokens and sessions in a cluster that was restored from an
	// off-site backup, so that whoever stole the old cluster's key cannot enter.
	SigningKey hexBytes `json:"signing_key,omitempty"`

	// ClusterKey seals secrets; CACert, Cert and Key are PEM.
	ClusterKey hexBytes `json:"cluster_key"`
	CACert     string   `json:"ca_cert,omitempty"`
	CAKey      string   `json:"ca_key,omitempty"` // the founder's, until it is in the root table
	Cert       string   `json:"cert,omitempty"`
	Key        string   `json:"key,omitempty"`
}

const (
	identityFile   = "node.json"
	identityFormat = 2 // 1 has the same fields; its readers know no cluster version
)

// hexBytes is written as hex.
type hexBytes []byte

// MarshalText writes hex.
func (h hexBytes) MarshalText() ([]byte, error) { return []byte(hex.EncodeToString(h)), nil }

// UnmarshalText reads hex.
func (h *hexBytes) UnmarshalText(b []byte) (err error) {
	*h, err = hex.DecodeString(string(b))
	return err
}

// LoadIdentity reads the identity in dir; [store.KindNotFound] if there is none.
func LoadIdentity(dir string) (*Identity, error) {
	path := filepath.Join(dir, identityFile)
	b, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, &store.Error{
			Op: "read identity", Kind: store.KindNotFound, Resource: path,
			Hint: "join a cluster with `cairn join TOKEN`, or create a new one with `cairn server --bootstrap`; " +
				"if the only copy of the metadata is lost, see `cairn restore --help`",
		}
	}
	if err != nil {
		return nil, err
	}
	return parseIdentity(b, path)
}

func parseIdentity(b []byte, path string) (*Identity, error) {
	id := &Identity{}
	if err := json.Unmarshal(b, id); err != nil {
		return nil, fmt.Errorf("read identity %s: %w", path, err)
	}
	if id.Format != 1 && id.Format != identityFormat {
		return nil, &store.Error{
			Op: "read identity", Kind: store.KindUnknownFormat, Resource: fmt.Sprintf("%s format %d", path, id.Format),
			Hint: "a newer version wrote it; use that one",
		}
	}
	if len(id.IncHex) != len(id.Incarnation) || len(id.ClusterKey) != len(pki.ClusterKey{}) {
		return nil, store.Errorf(store.KindCorrupt, "read identity", "%s: incarnation or key is damaged", path)
	}
	copy(id.Incarnation[:], id.IncHex)
	return id, nil
}

// Save writes a new identity durably. It refuses to replace one.
func (id *Identity) Save(dir string) error {
	if err := durable.MkdirAll(vfs.Default, dir, 0o700); err != nil {
		return err
	}
	path := filepath.Join(dir, identityFile)
	if _, err := os.Stat(path); err == nil {
		return &store.Error{Op: "write identity", Kind: store.KindExists, Resource: path, Hint: "the directory belongs to a node already"}
	}
	return id.write(path)
}

func (id *Identity) write(path string) error {
	id.Format, id.IncHex = identityFormat, id.Incarnation[:]
	id.AdminTLS = true
	b, err := json.MarshalIndent(id, "", "  ")
	if err != nil {
		return err
	}
	return writeDurably(path, append(b, '\n'))
}

// writeDurably writes a file so that after a crash it is there whole or not at
// all.
func writeDurably(path string, b []byte) error {
	tmp := path + ".new"
	f, err := os.OpenFile(tmp, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(tmp, path)
	}
	if err != nil {
		return err
	}
	d, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

func newIncarnation() (inc raftgroup.Incarnation) {
	rand.Read(inc[:]) // never fails
	return inc
}
