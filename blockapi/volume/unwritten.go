package volume

import (
	"bytes"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume/wal"
	"github.com/cairn-storage/cairn/store"
)

// Unwritten is the error of a [Volume.Write] to a volume that is not served here any
// more. It has a copy of the bytes, so that they can be written at the next owner.
type Unwritten struct {
	Err   error
	Bytes []byte
}

func (u *Unwritten) Error() string { return u.Err.Error() }

// Unwrap returns the volume's error.
func (u *Unwritten) Unwrap() error { return u.Err }

// unwritten adds the bytes of a write to its error if the volume was lost.
func unwritten(r *wal.Record, err error) error {
	if r.Data == nil || store.ReasonOf(err) != machine.ReasonEpoch {
		return err
	}
	var parts [][]byte
	for ; r != nil; r = r.Next {
		parts = append(parts, r.Data)
	}
	return &Unwritten{err, bytes.Join(parts, nil)}
}
