package catalog

import (
	"context"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/crypt"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// Contents are the rows and the data of a filesystem, for who works on them without a mount.
type Contents struct {
	Rows *machine.Client
	Data *crypt.Data
}

// Open returns what is in a filesystem.
func (c *Catalog) Open(ctx context.Context, f *Filesystem, blobs store.Blobs, keys *kms.Service) (Contents, error) {
	x := Contents{c.Rows(f), &crypt.Data{Blobs: blobs}}
	key, err := f.DataKey(ctx, keys)
	if key != nil {
		x.Data.Key = xgcm.New([xgcm.KeySize]byte(key))
	}
	return x, err
}

// InBlobs returns how many bytes extents have in blobs.
func InBlobs(all []machine.Extent) (size int) {
	for i := range all {
		if all[i].Blob.Len > 0 {
			size += int(all[i].Len)
		}
	}
	return size
}

// Read reads what extents have in blobs, one behind the other.
func (c *Contents) Read(ctx context.Context, all []machine.Extent, to []byte) error {
	for i := range all {
		e := &all[i]
		if e.Blob.Len == 0 {
			continue
		}
		b, err := c.Data.Get(ctx, e.Blob, int(e.At), int(e.Len))
		if err != nil {
			return err
		}
		for _, part := range b.Parts() {
			to = to[copy(to, part):]
		}
		b.Release()
	}
	return nil
}
