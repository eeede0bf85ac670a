package s3api

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// Objects are the objects of a bucket. [machine.Client] has those of most; what its methods
// promise holds for all, and so do their errors, beside which there may be a [s3err.Error].
type Objects interface {
	Put(ctx context.Context, ns store.NS, key string, p *machine.Put) (*machine.Info, error)
	Get(ctx context.Context, ns store.NS, key string, w machine.Window) (*machine.Object, error)
	Delete(ctx context.Context, ns store.NS, key string, r machine.Removal) (machine.Deleted, error)
	List(ctx context.Context, ns store.NS, l machine.List) (*machine.ListPage, error)
	ListVersions(ctx context.Context, ns store.NS, l machine.ListVersions) (*machine.VersionsPage, error)
	Update(ctx context.Context, ns store.NS, key string, u *machine.Update) (*machine.Record, error)
	ObjectParts(ctx context.Context, ns store.NS, key string, of machine.VersionID, after, limit int) (*machine.Record, []machine.Part, bool, error)
	Uploads
}

// Uploads are the multipart uploads of a bucket.
type Uploads interface {
	CreateUpload(ctx context.Context, ns store.NS, key string, u *machine.Upload) (machine.UploadID, error)
	Upload(ctx context.Context, ns store.NS, key string, id machine.UploadID) (*machine.Upload, error)
	PutPart(ctx context.Context, ns store.NS, key string, id machine.UploadID, p *machine.PutPart) (store.Time, error)
	ListParts(ctx context.Context, ns store.NS, key string, id machine.UploadID, after, limit int) (*machine.Upload, []machine.Part, bool, error)
	ListUploads(ctx context.Context, ns store.NS, l machine.ListUploads) (*machine.UploadsPage, error)
	Complete(ctx context.Context, ns store.NS, key string, id machine.UploadID, in *machine.Complete) (*machine.Info, error)
	Abort(ctx context.Context, ns store.NS, key string, id machine.UploadID) (drain bool, err error)
}

// Directories knows the buckets that are directories of shared filesystems.
type Directories interface {
	// OpenDirectory returns the objects of a bucket that [CreateDirectory] made, and whom
	// their data is stored for.
	OpenDirectory(directory []byte) (Objects, store.Owner, error)
	// Forbids returns the denial that a read or a write of those objects gets from their filesystem.
	Forbids(ctx context.Context, directory []byte, write bool) error
}

// contents is a bucket and where its objects are.
type contents struct {
	b       *bucket.Bucket
	ns      store.NS // of the bucket
	objects Objects
	home    *store.Owner // whom all data is stored for; nil: each object
}

// rowsOf returns the client for commands on a bucket's objects.
func (g *Gateway) rowsOf(b *bucket.Bucket, cause machine.Cause) (*machine.Client, error) {
	rules, err := b.Rules()
	return g.objects.Under(rules, cause), err
}

func (g *Gateway) contentsOf(b *bucket.Bucket, cause machine.Cause) (c contents, err error) {
	c = contents{b: b, ns: b.NS()}
	if !b.Has(bucket.FieldDirectory) {
		c.objects, err = g.rowsOf(b, cause)
		return c, err
	}
	if g.dirs == nil {
		return c, notImplemented("A bucket that is a directory")
	}
	if c.home = new(store.Owner); cause.Import != nil {
		return c, c.refuseInDirectory("Migration")
	}
	c.objects, *c.home, err = g.dirs.OpenDirectory(b.Doc(bucket.FieldDirectory))
	return c, err
}

// refuseInDirectory refuses what a bucket cannot have whose objects are files.
func (c *contents) refuseInDirectory(what string) error {
	if c.home != nil {
		return s3err.Msg(s3err.NotImplemented, what+" is not supported in a bucket that is a directory of a filesystem.")
	}
	return nil
}

// DirectoryBucket is a bucket that is a directory of a shared filesystem. To delete it
// deletes no file.
type DirectoryBucket struct {
	Name      string
	Owner     string // canonical id of the filesystem's account
	Created   store.Time
	Directory []byte // for [Directories]
}

// CreateDirectory makes the bucket. A name that is taken is [store.KindExists].
func CreateDirectory(ctx context.Context, names store.Names, b *DirectoryBucket) error {
	if !validBucketName(b.Name) {
		return &store.Error{
			Op: "create bucket", Kind: store.KindInvalid, Resource: fmt.Sprintf("%.80q", b.Name), Err: s3err.New(s3err.InvalidBucketName),
			Hint: "use 3 to 63 lower-case letters, digits, dots and hyphens, beginning and ending with a letter or digit",
		}
	}
	docs := bucket.Docs{bucket.FieldDirectory: b.Directory}
	n, err := names.CreateName(ctx, store.Name{Kind: store.NameBucket, Name: b.Name, Owner: b.Owner, Attrs: docs.Encode()})
	if store.Is(err, store.KindExists) {
		return &store.Error{Op: "create bucket", Kind: store.KindExists, Resource: b.Name, Hint: "choose another name"}
	}
	b.Created = n.Created
	return err
}

// ListDirectories returns the buckets that are directories.
func ListDirectories(ctx context.Context, names store.Names) (all []DirectoryBucket, err error) {
	err = bucket.NewRegistry(names).Each(ctx, "", func(b *bucket.Bucket) error {
		if b.Has(bucket.FieldDirectory) {
			all = append(all, DirectoryBucket{b.Name, b.Owner, b.Created, b.Doc(bucket.FieldDirectory)})
		}
		return nil
	})
	return all, err
}

// DeleteDirectory removes a bucket that is a directory, and nothing that is in it. Another is
// not found.
func DeleteDirectory(ctx context.Context, names store.Names, name string) error {
	b, err := bucket.NewRegistry(names).Read(ctx, name)
	if store.Is(err, store.KindNotFound) || err == nil && !b.Has(bucket.FieldDirectory) {
		return &store.Error{Op: "remove bucket", Kind: store.KindNotFound, Resource: name, Hint: "`cairn fs buckets` lists those that are directories"}
	}
	if err != nil {
		return err
	}
	return names.DeleteName(ctx, store.NameBucket, name, b.Gen)
}
