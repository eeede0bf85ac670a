package bucketfs

import (
	"cmp"
	"context"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/handover"
	"github.com/cairn-storage/cairn/store"
)

// Config says what is mounted. Client and Bucket must be set.
type Config struct {
	Client *s3.Client
	Bucket string
	// Prefix is the directory that is mounted, as in "2026/photos"; empty: all of the bucket.
	Prefix string
	// UID, GID and Mode belong to what has none of its own. Mode is that of directories;
	// files have it without the right to execute.
	UID, GID uint32
	Mode     uint16
	// Group, if not nil, is shown as the group of everything, with the right to read and write.
	Group *uint32
	// Spool is the directory for what was written and is not in the bucket yet. The default
	// is $TMPDIR, then /var/tmp.
	Spool  string
	Logger *slog.Logger // nil: the default
	// StateTable gets what [FS.Recover] needs after a crash; nil: nothing is recorded.
	StateTable *handover.StateTable
}

// FS is a bucket as a filesystem. Its methods are safe for concurrent use.
type FS struct {
	cfg   Config
	ctx   context.Context // of what goes on though nobody waits for it
	stop  context.CancelFunc
	work  sync.WaitGroup
	root  *node
	began time.Time
	// These are the constants; tests have less.
	copySize  int64
	mostMoved int

	deniedReads sync.Map // the actions whose denial was logged; see unreadable

	// moving is held by who writes or deletes objects, and by who renames a directory alone:
	// no key may change under a request that has it.
	moving sync.RWMutex

	mu     sync.Mutex // owns the tree of nodes; never held over a request
	nodes  map[machine.Ino]*node
	last   machine.Ino
	moves  uint64             // renames, counted
	listed map[*node]struct{} // directories that may have a listing
	ahead  int64              // bytes that are being read ahead
}

// Open asks for a bucket, so that who has no access to it learns that now.
func Open(ctx context.Context, cfg Config) (*FS, error) {
	cfg.Spool = cmp.Or(cfg.Spool, os.Getenv("TMPDIR"), "/var/tmp")
	if cfg.Logger == nil {
		cfg.Logger = slog.Default()
	}
	if cfg.Prefix != "" && !strings.HasSuffix(cfg.Prefix, "/") {
		cfg.Prefix += "/"
	}
	fs := &FS{cfg: cfg, began: time.Now(), copySize: copySize, mostMoved: mostMoved, nodes: map[machine.Ino]*node{}, last: machine.Root, listed: map[*node]struct{}{}}
	fs.root = &node{no: machine.Root, dir: true, refs: 1, children: map[string]*node{}, object: fs.unowned(true)}
	fs.nodes[machine.Root] = fs.root
	_, err := cfg.Client.ListObjectsV2(ctx, &s3.ListObjectsV2Input{Bucket: &cfg.Bucket, Prefix: &cfg.Prefix, MaxKeys: aws.Int32(1)})
	if err = fs.failed("mount", cfg.Prefix, err); err != nil {
		e := err.(*store.Error)
		e.Hint = cmp.Or(e.Hint, "check the endpoint, and that the bucket exists: `aws s3 ls`")
		return nil, err
	}
	fs.ctx, fs.stop = context.WithCancel(context.Background())
	return fs, nil
}

// Close ends what goes on in the background. The files must be closed; then nothing of them is
// lost.
func (fs *FS) Close() {
	fs.stop()
	fs.work.Wait()
}

// wait runs f to its end with a file open, and returns its error, or errGoesOn if ctx ends before.
// Then it is asked for again, so f must be such that this does no harm.
func (fs *FS) wait(ctx context.Context, n *node, f func(*node) error) error {
	h, done := fs.open(n, 0), make(chan error, 1)
	fs.work.Go(func() {
		err := f(n)
		h.end()
		done <- err
	})
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return errGoesOn
	}
}

// errGoesOn is the error of who does not wait for the end of something.
var errGoesOn = &store.Error{Op: "wait for S3", Kind: store.KindCanceled, Reason: mount.ReasonGoesOn}
