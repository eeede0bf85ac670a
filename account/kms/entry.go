package kms

import (
	"encoding/json"
	"sync/atomic"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// State is whether a key can be used.
type State uint8

// The states. Numbers are stored.
const (
	Enabled  State = 1
	Disabled State = 2 // opens and seals nothing until it is enabled
	Deleting State = 3 // likewise; its material goes at a fixed time
	Deleted  State = 4 // for good
)

var stateNames = [...]string{"", "enabled", "disabled", "pending deletion", "deleted"}

// String returns the state in words.
func (s State) String() string { return stateNames[s] }

const (
	// maxVersions is how often a key can be rotated, but for one.
	maxVersions = 1000
	// maxSettings bounds the bytes of an entry without its versions. With all of those it
	// still fits into the registry, so a key can always be disabled and deleted.
	maxSettings = 110 << 10
)

// entry is the attributes of a key.
//
// Format 2: u8 format | the entry in JSON.
// For format 1, see [entry.decodeFirst].
type entry struct {
	Key
	// Envelope is the envelope key, wrapped under [Key.RootKey]. A key of format 1 has none until
	// it is rotated or wrapped anew.
	Envelope []byte   `json:",omitempty"`
	Versions [][]byte `json:",omitempty"` // sealed
	// Numbers are those of the versions, unless they count from 1 without a gap.
	Numbers []uint32 `json:",omitempty"`

	gen  uint64
	open atomic.Pointer[xgcm.Key] // the envelope key, once it was unwrapped
}

const entryFormat = 2

func (e *entry) encode() []byte { return append([]byte{entryFormat}, marshal(e)...) }

func marshal(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic("kms: " + err.Error()) // only for a type that has no JSON
	}
	return b
}

// fits refuses a key whose settings have grown too large.
func (k *Key) fits() error {
	settings := *k
	if settings.Rotations = nil; len(marshal(&settings)) > maxSettings {
		return store.Errorf(store.KindTooLarge, "change key", "its policy, grants and tags can have at most %d KiB in total", maxSettings>>10)
	}
	return nil
}

// decode returns a key whose aliases can be looked up.
func (s *Service) decode(n store.Name) (*entry, error) {
	e, err := decodeEntry(n)
	if err == nil {
		e.names = s.names
	}
	return e, err
}

func decodeEntry(n store.Name) (*entry, error) {
	e, ok := &entry{gen: n.Gen}, false
	switch b := n.Attrs; {
	case len(b) == 0:
	case b[0] == entryFormat:
		ok = json.Unmarshal(b[1:], e) == nil
	case b[0] == firstFormat:
		ok = e.decodeFirst(b)
	default:
		return nil, &store.Error{Op: "open key", Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "this key was created by a newer version; upgrade this node"}
	}
	ok = ok && (e.Numbers == nil || len(e.Numbers) == len(e.Versions))
	if !ok || e.State < Enabled || e.State > Deleted || e.State != Deleted && len(e.Versions) != len(e.Rotations)+1 {
		return nil, store.Errorf(store.KindCorrupt, "open key", "%s cannot be decoded", n.Name)
	}
	e.ID, e.Owner, e.Created = n.Name, n.Owner, n.Created
	e.rules = new(rules)
	if len(e.Versions) > 0 {
		e.Version = e.number(len(e.Versions) - 1)
	}
	return e, nil
}
