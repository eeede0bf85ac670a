// Package target is the place of off-site backups: a directory or a prefix of an S3 bucket.
//
// A target stores named objects, and knows nothing of their contents. Nothing that it returns is
// trusted; package archive authenticates it.
package target

import (
	"context"
	"path/filepath"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// MaxObject is the size of the largest object, in bytes.
const MaxObject = 64 << 20

// Store is a target. Its methods may be called concurrently. Names are paths with slashes. An error
// is [store.KindNotFound] only if the store says that the object does not exist.
type Store interface {
	// Put stores an object durably, whole or not at all. body must not change afterwards.
	Put(ctx context.Context, name string, body []byte) error
	Get(ctx context.Context, name string) ([]byte, error)
	Size(ctx context.Context, name string) (int64, error)
	// Delete succeeds if the object does not exist.
	Delete(ctx context.Context, name string) error
	// List visits the objects whose names begin with a prefix, in no order. visit may delete them.
	List(ctx context.Context, prefix string, visit func(name string, size int64) error) error
	// Where returns the path or URL of an object.
	Where(name string) string
}

// Location says where a target is.
type Location struct {
	URL      string // an absolute path, or s3://BUCKET/PREFIX
	Endpoint string
	Region   string // empty: that of the AWS tools
	// AsOf, unless it is zero, makes a versioned bucket read-only and shows it as it was then.
	AsOf time.Time
}

// Open returns the target at a location. It sends no request to it.
func Open(ctx context.Context, at Location) (Store, error) {
	invalid := &store.Error{Op: "open the off-site target", Kind: store.KindInvalid, Resource: at.URL}
	switch {
	case strings.HasPrefix(at.URL, "s3://"):
		return openBucket(ctx, at)
	case !filepath.IsAbs(at.URL):
		invalid.Hint = "give an absolute path or s3://BUCKET/PREFIX"
	case !at.AsOf.IsZero():
		invalid.Hint = "a directory keeps no earlier versions; use a snapshot of its filesystem as the target"
	default:
		return Dir(filepath.Clean(at.URL)), nil
	}
	return nil, invalid
}
