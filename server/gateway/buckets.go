package gateway

import (
	"context"
	"path"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
)

// Bucket is a directory of a filesystem that is an S3 bucket.
type Bucket struct {
	Name    string
	Path    string     // of the directory, wherever it is now; empty: it is gone
	By      machine.By // who does what S3 clients ask
	Created store.Time
}

// Expose makes the directory at a path an S3 bucket. by does all that is asked there; nil: who
// owns the directory. An encrypted filesystem is refused: only mounts seal and open its bytes.
func (f *Files) Expose(ctx context.Context, fs *catalog.Filesystem, at, bucket string, by *machine.By) (*Bucket, error) {
	s, err := fs.Settings()
	if err != nil {
		return nil, err
	}
	if s.Encryption != nil {
		return nil, &store.Error{
			Op: "create bucket", Kind: store.KindInvalid, Resource: fs.Name,
			Hint: "the filesystem is encrypted, so nodes cannot read its files; use an unencrypted filesystem",
		}
	}
	a, err := f.Directory(ctx, fs, at)
	if err != nil {
		return nil, err
	}
	if by == nil {
		by = &machine.By{UID: a.UID, GID: a.GID}
	}
	d := filebucket.Directory{FS: fs.NS, Dir: a.Ino, By: *by}
	b := &s3api.DirectoryBucket{Name: bucket, Owner: fs.Owner}
	if b.Directory, err = d.Encode(); err != nil {
		return nil, err
	}
	if err := s3api.CreateDirectory(ctx, f.names, b); err != nil {
		return nil, err
	}
	return &Bucket{bucket, path.Join("/", at), *by, b.Created}, nil
}

// Buckets returns the directories of a filesystem that are buckets.
func (f *Files) Buckets(ctx context.Context, fs *catalog.Filesystem) (all []Bucket, err error) {
	dirs, err := s3api.ListDirectories(ctx, f.names)
	if err != nil {
		return nil, err
	}
	for _, b := range dirs {
		d, err := filebucket.Decode(b.Directory)
		if err != nil {
			return nil, err
		}
		if d.FS != fs.NS {
			continue
		}
		at, err := f.PathOf(ctx, fs, d.Dir)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return nil, err
		}
		all = append(all, Bucket{b.Name, at, d.By, b.Created})
	}
	return all, nil
}

// Bucket returns the bucket of a name, of any type.
func (f *Files) Bucket(ctx context.Context, name string) (*bucket.Bucket, error) {
	return bucket.NewRegistry(f.names).Read(ctx, name)
}

// Unexpose ends a bucket of the filesystem. Its files stay.
func (f *Files) Unexpose(ctx context.Context, fs *catalog.Filesystem, bucket string) error {
	all, err := f.Buckets(ctx, fs)
	if err != nil {
		return err
	}
	for _, b := range all {
		if b.Name == bucket {
			return s3api.DeleteDirectory(ctx, f.names, bucket)
		}
	}
	return &store.Error{Op: "find bucket", Kind: store.KindNotFound, Resource: bucket, Hint: "`cairn fs buckets " + fs.Name + "` lists those of the filesystem"}
}
