package tiering

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

// State is what is kept with a version. The zero value is that of a new one.
//
// Format 1: u8 format | the fields in their order, big-endian, times in 8 bytes and
// the others in one. The zero value is no bytes.
type State struct {
	// Tier and Accessed matter in INTELLIGENT_TIERING only. Accessed is when the
	// version entered the class or was first read on the last day on which it was;
	// zero: when it was made.
	Tier     Tier
	Accessed store.Time

	Restore Restore
}

// Restore is a version's last restore; the zero value is none.
type Restore struct {
	Speed Speed
	Ready store.Time // from then on the version can be read
	// Expires is when that ends. It is zero in INTELLIGENT_TIERING, where it does not.
	Expires store.Time
	// Announced tells that the event of its completion has been sent.
	Announced bool
}

const formatV1 = 1

// Parse reads a version's machine.Meta.Tiering. Errors are [store.KindUnknownFormat]
// and [store.KindCorrupt].
func Parse(b []byte) (s State, err error) {
	const op = "read an object's tiering state"
	if len(b) == 0 {
		return s, nil
	}
	if b[0] != formatV1 {
		return s, store.Errorf(store.KindUnknownFormat, op, "format %d was written by a newer version of Cairn", b[0])
	}
	if n, err := binary.Decode(b[1:], binary.BigEndian, &s); err != nil || n != len(b)-1 || s.Tier > DeepArchive || s.Restore.Speed > Expedited {
		return State{}, store.Errorf(store.KindCorrupt, op, "%x is none", b)
	}
	return s, nil
}

// Encode returns the state as it is stored, never nil.
func (s State) Encode() []byte {
	if s == (State{}) {
		return []byte{}
	}
	b, _ := binary.Append([]byte{formatV1}, binary.BigEndian, s) // fails only for types without a fixed size
	return b
}
