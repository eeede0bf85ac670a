package catalog

import (
	"context"
	"fmt"
	"regexp"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// validName keeps names fit for a URL, a host name's label or a file's name, and
// apart from "NAME@SNAPSHOT".
var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$`)

// CheckName refuses what cannot be a volume's name: 1 to 128 letters, digits and
// "._-", the first a letter or a digit, not beginning as an id does.
func CheckName(name string) error {
	if !validName.MatchString(name) || strings.HasPrefix(name, volumePrefix) || strings.HasPrefix(name, snapshotPrefix) {
		return &store.Error{
			Op: "name volume", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.80q", name),
			Hint: `use 1 to 128 letters, digits and "._-", beginning with a letter or digit and not with "vol-" or "snap-"`,
		}
	}
	return nil
}

// Resolve returns the volume that a name or an id stands for. It looks names up in
// this node's copy of the registry and ids not at all: whether the volume is still
// there, its family knows. An unknown name is [store.KindNotFound] with
// [machine.ReasonVolume].
func (c *Catalog) Resolve(ctx context.Context, nameOrID string) (VolumeID, error) {
	if strings.HasPrefix(nameOrID, volumePrefix) {
		return ParseVolumeID(nameOrID)
	}
	n, err := c.names.Lookup(ctx, store.NameExport, nameOrID)
	if store.Is(err, store.KindNotFound) || nameOrID == "" {
		return VolumeID{}, &store.Error{Op: "find volume", Kind: store.KindNotFound, Reason: machine.ReasonVolume, Resource: fmt.Sprintf("%.80q", nameOrID)}
	}
	if err != nil {
		return VolumeID{}, err
	}
	return decodeExport(n)
}

// exportFormat is the first byte of a name's attributes; the id as text follows.
const exportFormat = 1

func encodeExport(id VolumeID) []byte { return append([]byte{exportFormat}, id.String()...) }

func decodeExport(n store.Name) (VolumeID, error) {
	if len(n.Attrs) > 0 && n.Attrs[0] != exportFormat {
		return VolumeID{}, &store.Error{Op: "read volume name", Kind: store.KindUnknownFormat, Resource: n.Name, Hint: "it was created by a newer version; upgrade this node"}
	}
	id, err := ParseVolumeID(strings.TrimPrefix(string(n.Attrs), string(rune(exportFormat))))
	if err != nil {
		return id, &store.Error{Op: "read volume name", Kind: store.KindCorrupt, Resource: n.Name, Err: err}
	}
	return id, nil
}

// Bind gives a volume a name, which must be good. It may be repeated. A name that
// another volume has is [store.KindExists]; that of one that is gone is free.
func (c *Catalog) Bind(ctx context.Context, name, owner string, id VolumeID) error {
	for {
		n, err := c.names.CreateName(ctx, store.Name{Kind: store.NameExport, Name: name, Owner: owner, Attrs: encodeExport(id)})
		if !store.Is(err, store.KindExists) || n.ID == 0 {
			return err
		}
		if has, err := decodeExport(n); err != nil || has == id {
			return err
		}
		if freed, err := c.release(ctx, n); err != nil {
			return err
		} else if !freed {
			return taken(name)
		}
	}
}

// Free refuses a name that a volume has: [store.KindExists]. It may be taken by
// the time that Bind is called.
func (c *Catalog) Free(ctx context.Context, name string) error {
	n, err := c.names.ReadName(ctx, store.NameExport, name)
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	if freed, err := c.release(ctx, n); err != nil || freed {
		return err
	}
	return taken(name)
}

func taken(name string) error {
	return &store.Error{Op: "name volume", Kind: store.KindExists, Resource: fmt.Sprintf("%q", name), Hint: "choose another name; volumes in the recycle bin keep their names"}
}

// release frees a name whose volume is gone. Whoever is faster, it is free then.
func (c *Catalog) release(ctx context.Context, n store.Name) (freed bool, err error) {
	id, err := decodeExport(n)
	if err != nil {
		return false, err
	}
	if gone, err := c.gone(ctx, id); err != nil || !gone {
		return false, err
	}
	if err := c.names.DeleteName(ctx, store.NameExport, n.Name, n.Gen); err != nil && !lost(err) {
		return false, err
	}
	return true, nil
}

// Names returns what an owner's volumes are called ("": everyone's).
func (c *Catalog) Names(ctx context.Context, owner string) (map[VolumeID]string, error) {
	names := make(map[VolumeID]string)
	err := c.each(ctx, store.NameExport, owner, "", func(n store.Name) error {
		id, err := decodeExport(n)
		names[id] = n.Name
		return err
	})
	return names, err
}
