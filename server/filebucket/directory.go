package filebucket

import (
	"bytes"
	"encoding/json"

	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/store"
)

// Directory is what a bucket stands for.
//
// Format 1: u8 format | JSON. A field that is not known is refused.
type Directory struct {
	FS         store.NS
	Dir        machine.Ino // wherever it is moved to
	machine.By             // who does everything
}

// IsRoot reports whether a mount would need root access to act as a bucket's user.
func IsRoot(by machine.By) bool { return by.UID == 0 || by.GID == 0 }

const directoryFormat = 1

// Encode returns the stored form.
func (d *Directory) Encode() ([]byte, error) {
	text, err := json.Marshal(d)
	return append([]byte{directoryFormat}, text...), err
}

// Decode reads what Encode wrote.
func Decode(b []byte) (*Directory, error) {
	d := &Directory{}
	if err := decodeJSON(b, d); err != nil {
		return nil, err
	}
	return d, nil
}

func decodeJSON(b []byte, v any) error {
	unknown := func(err error) error {
		return &store.Error{Op: "read bucket", Kind: store.KindUnknownFormat, Err: err, Hint: "it was written by a newer version; upgrade this node"}
	}
	if len(b) == 0 || b[0] != directoryFormat {
		return unknown(nil)
	}
	d := json.NewDecoder(bytes.NewReader(b[1:]))
	d.DisallowUnknownFields()
	if err := d.Decode(v); err != nil {
		return unknown(err)
	}
	return nil
}

// Directories implements [s3api.Directories].
type Directories struct {
	store store.Rows
	guard *guard.Guard
}

var _ s3api.Directories = (*Directories)(nil)

// New returns those of a store.
func New(s store.Rows, g *guard.Guard) *Directories { return &Directories{s, g} }

// OpenDirectory implements [s3api.Directories].
func (d *Directories) OpenDirectory(b []byte) (s3api.Objects, store.Owner, error) {
	at, err := Decode(b)
	if err != nil {
		return nil, store.Owner{}, err
	}
	rows := machine.NewClient(guarded{d.store, d.guard, IsRoot(at.By)}, at.FS)
	return &bucket{rows: rows, at: at}, rows.Owner(at.Dir), nil
}

// bucket implements [s3api.Objects] for one request.
type bucket struct {
	rows *machine.Client
	at   *Directory
}
