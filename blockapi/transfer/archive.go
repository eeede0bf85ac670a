package transfer

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/store"
)

// ChunkSize is how much of a volume a data object has, in bytes. It is part of the
// format, as is chunksAMap.
const (
	ChunkSize  = 4 << 20
	chunksAMap = 1 << 30 / ChunkSize
)

// format begins the name of what an archive has in its bucket. Another format gets
// another name.
const format = "cairn-v1"

// What an object is. It is bound to sealed ones: what a volume has written must not be
// taken for a manifest, wherever somebody moves it.
const (
	asData     = "data"
	asMap      = "map"
	asManifest = "manifest"
)

// parallel is how many objects are under way at once. Each takes up to 16 MiB of memory.
const parallel = 8

// Archive is the snapshots that were exported to one place with one key, or without.
type Archive struct {
	bucket *offsite.Bucket
	prefix string // of all archives there
	root   string // of all keys
	key    *offsite.Key
	every  time.Duration // between saves of a running export
}

// Open returns the archive at BUCKET/PREFIX; key is nil for one that is not sealed.
// Nothing is asked of the store yet.
func Open(client *s3.Client, name, prefix string, key *offsite.Key) *Archive {
	if prefix = strings.Trim(prefix, "/"); prefix != "" {
		prefix += "/"
	}
	root := prefix + format
	if key != nil {
		root += "-" + key.ID()
	}
	return &Archive{bucket: offsite.NewBucket(client, name), prefix: prefix, root: root + "/", key: key, every: time.Minute}
}

// ref names an object under data/: the day when it was written, by the store's clock, and
// the SHA-256 of its contents, as "20261217/9f86…". The empty ref stands for zeroes.
type ref string

func day(t time.Time) string { return t.UTC().Format("20060102") }

func daysBefore(t time.Time, n int) string { return day(t.AddDate(0, 0, -n)) }

func (r ref) sum() string {
	_, sum, _ := strings.Cut(string(r), "/")
	return sum
}

func (a *Archive) dataKey(r ref) string { return a.root + "data/" + string(r) }

func refOf(day string, packed []byte) ref {
	sum := sha256.Sum256(packed)
	return ref(day + "/" + hex.EncodeToString(sum[:]))
}

// putDocument stores a map or a manifest.
func (a *Archive) putDocument(ctx context.Context, day, as string, doc any) (ref, error) {
	b, err := json.Marshal(doc)
	if err != nil {
		return "", err
	}
	packed := a.key.Pack(nil, b, as)
	r := refOf(day, packed)
	return r, a.bucket.Put(ctx, a.dataKey(r), packed)
}

// getDocument reads what putDocument stored.
func (a *Archive) getDocument(ctx context.Context, r ref, as string, doc any) error {
	b, err := a.get(ctx, r, as, nil, nil)
	if err != nil {
		return err
	}
	if err := json.Unmarshal(b, doc); err != nil {
		return a.damaged(r, err)
	}
	return nil
}

// get returns what an object has, checked. Both buffers are used if they are large
// enough, the second for the result. What is missing or damaged is [store.KindCorrupt].
func (a *Archive) get(ctx context.Context, r ref, as string, packed, plain []byte) ([]byte, error) {
	b, err := a.bucket.Get(ctx, a.dataKey(r), packed)
	switch {
	case store.Is(err, store.KindNotFound):
		return nil, a.damaged(r, errors.New("it is missing"))
	case err != nil:
		return nil, err
	}
	if refOf("", b).sum() != r.sum() {
		return nil, a.damaged(r, errors.New("its contents are not what was written"))
	}
	if b, err = a.key.Unpack(plain, b, as); err != nil {
		return nil, a.damaged(r, err)
	}
	return b, nil
}

func (a *Archive) damaged(r ref, err error) error {
	return &store.Error{
		Op: "read exported data", Kind: store.KindCorrupt, Resource: a.bucket.Where(a.dataKey(r)), Err: err,
		Hint: "if the cluster still has the snapshot, delete this object and export again; otherwise use another export",
	}
}

// There are two kinds of pointers, objects that contain the ref of a manifest:
// snapshots/NAME to what is complete, and running/NAME/ID to what an export has so far.
const (
	complete = "snapshots/"
	running  = "running/"
)

// pointer reads a pointer; its key is without the root. It is "" if there is none.
func (a *Archive) pointer(ctx context.Context, key string) (ref, error) {
	b, err := a.bucket.Get(ctx, a.root+key, nil)
	if store.Is(err, store.KindNotFound) {
		return "", nil
	}
	return ref(strings.TrimSpace(string(b))), err
}

func (a *Archive) setPointer(ctx context.Context, key string, r ref) error {
	return a.bucket.Put(ctx, a.root+key, []byte(r+"\n"))
}
