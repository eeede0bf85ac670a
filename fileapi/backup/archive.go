package backup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/store"
)

const (
	// folder begins the name of what an archive has in its bucket. Another format gets another.
	folder = "cairn-fs-v1"
	// begun and complete follow an id in the names of its two manifests.
	begun    = "/begun"
	complete = "/complete"

	segmentFormat = 1
	// segmentSize is at how many bytes of records a segment is ended.
	segmentSize = 4 << 20
	// parallel is how many objects are under way at once.
	parallel = 4
)

func segmentName(id string, n int) string { return fmt.Sprintf("%s/data/%08d", id, n) }

// Archive is the backups that were exported to one place with one key, or without. Its methods may
// be called concurrently, from anywhere.
type Archive struct {
	bucket *offsite.Bucket
	root   string // of all keys
	key    *offsite.Key
}

// Open returns the archive below a prefix; key is nil for one that is not sealed. Nothing is asked
// of the store yet.
func Open(bucket *offsite.Bucket, prefix string, key *offsite.Key) *Archive {
	root := path.Join(strings.Trim(prefix, "/"), folder)
	if key != nil {
		root += "-" + key.ID()
	}
	return &Archive{bucket, root + "/", key}
}

func checksum(name string, contents []byte) []byte {
	h := sha256.New()
	h.Write([]byte(name + "\x00"))
	h.Write(contents)
	return h.Sum(nil)
}

func (a *Archive) put(ctx context.Context, name string, contents []byte) error {
	return a.bucket.Put(ctx, a.root+name, a.key.Pack(nil, append(checksum(name, contents), contents...), name))
}

// get returns what put has stored under that name. Anything else is [store.KindCorrupt].
func (a *Archive) get(ctx context.Context, name string) ([]byte, error) {
	b, err := a.bucket.Get(ctx, a.root+name, nil)
	if err != nil {
		return nil, err
	}
	if b, err = a.key.Unpack(nil, b, name); err != nil {
		return nil, a.damaged(name, err)
	}
	if len(b) < sha256.Size || !bytes.Equal(b[:sha256.Size], checksum(name, b[sha256.Size:])) {
		return nil, a.damaged(name, errors.New("its contents are not what was written"))
	}
	return b[sha256.Size:], nil
}

func (a *Archive) damaged(name string, err error) error {
	return &store.Error{
		Op: "read backup", Kind: store.KindCorrupt, Resource: a.bucket.Where(a.root + name), Err: err,
		Hint: "restore an intact copy of this object, or use another backup",
	}
}

func (a *Archive) putManifest(ctx context.Context, name string, b *Backup) error {
	text, err := json.Marshal(b)
	if err != nil {
		return err
	}
	return a.put(ctx, name, text)
}

func (a *Archive) getManifest(ctx context.Context, name string, b *Backup) error {
	text, err := a.get(ctx, name)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, b); err != nil {
		return a.damaged(name, err)
	}
	return nil
}
