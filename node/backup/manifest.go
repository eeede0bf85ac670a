package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store"
)

// Prefix is how the ID of a backup begins.
const Prefix = "meta-"

// Manifest says what a complete backup consists of.
type Manifest struct {
	ID      string    `json:"id"`
	Cluster string    `json:"cluster"` // in hex
	Taken   time.Time `json:"taken"`
	Groups  []Group   `json:"groups"`
}

// Group is what a backup has of a Raft group.
type Group struct {
	ID    uint32     `json:"id"`
	Time  store.Time `json:"time_ms"`
	Pages int        `json:"pages"`
	Rows  int64      `json:"rows"`
}

// Rows counts those of all groups.
func (m *Manifest) Rows() (n int64) {
	for _, g := range m.Groups {
		n += g.Rows
	}
	return n
}

// envelope is a stored manifest. The key's id tells a wrong key from damage.
type envelope struct {
	Format int    `json:"format"`
	Key    string `json:"key_id"`
	Sealed []byte `json:"sealed"`
}

const (
	format       = 1
	manifestName = "manifest"
)

func pageName(group uint32, page int) string { return fmt.Sprintf("%d-%06d", group, page) }

func sealingKey(key pki.ClusterKey) *offsite.Key {
	return offsite.NewKey(append([]byte("cairn metadata backup\n"), key[:]...))
}

func (m *Manifest) encode(key *offsite.Key) ([]byte, error) {
	plain, err := json.Marshal(m)
	if err != nil {
		return nil, err
	}
	return json.Marshal(envelope{format, key.ID(), key.Pack(nil, plain, manifestName)})
}

func (m *Manifest) decode(key *offsite.Key, data []byte, where string) error {
	var e envelope
	switch err := json.Unmarshal(data, &e); {
	case err != nil:
		return damaged(where, err)
	case e.Format != format:
		return &store.Error{Op: "read backup", Kind: store.KindUnknownFormat, Resource: where, Hint: "a newer version of cairn wrote it; use that version"}
	case e.Key != key.ID():
		return &store.Error{
			Op: "read backup", Kind: store.KindDenied, Resource: where, Err: errors.New("it is encrypted with another cluster's key"),
			Hint: "check that the backup and the key belong to the same cluster",
		}
	}
	plain, err := key.Unpack(nil, e.Sealed, manifestName)
	if err != nil {
		return damaged(where, errChecksum)
	}
	return json.Unmarshal(plain, m)
}

var errChecksum = errors.New("it fails its checksum")

func damaged(where string, why error) error {
	return &store.Error{Op: "read backup", Kind: store.KindCorrupt, Resource: where, Err: why, Hint: "use another backup"}
}
