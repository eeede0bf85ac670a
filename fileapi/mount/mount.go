package mount

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/fileapi/crypt"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// FS is a mounted filesystem. Its methods are safe for concurrent use.
type FS struct {
	cfg      Config
	log      *slog.Logger
	rows     *machine.Client
	blobs    *crypt.Data
	session  session
	leases   leases
	listener listener
	inodes   inodes
	locks    locks
	memory   *memory
	cache    *cache
	changes  changes
	reports  reports
	behind   behind
	uses     uses
	// commits counts the commands that have put buffered data into files.
	commits atomic.Uint64
	// serial numbers the records of open files and of waits for locks.
	serial atomic.Uint64

	// ctx ends when the mount does: what was sent is not broken off before.
	ctx   context.Context
	stop  context.CancelFunc
	tasks sync.WaitGroup
	// rest ends what runs by itself when it is through with its step; the channel is closed then.
	rest func() <-chan struct{}
}

// Open begins a session with a filesystem. It waits until the metadata can be read, or ctx ends.
func Open(ctx context.Context, cfg Config) (*FS, error) {
	fs := newFS(cfg)
	if err := fs.session.beginOrRead(ctx); err != nil {
		fs.stop()
		return nil, err
	}
	fs.run()
	return fs, nil
}

// newFS returns a mount without a session.
func newFS(cfg Config) *FS {
	cfg = cfg.withDefaults()
	blobs := &crypt.Data{Blobs: cfg.Store, Key: cfg.Key}
	fs := &FS{
		cfg: cfg, log: cfg.Logger.With("filesystem", cfg.FS.ID()), blobs: blobs,
		memory: newMemory(cfg.Memory), cache: newCache(blobs, cfg.Ahead),
	}
	fs.rows = machine.NewClient(cfg.Store, cfg.FS).In(fs.session.id)
	fs.ctx, fs.stop = context.WithCancel(context.Background())
	fs.behind.init(fs)
	fs.session.init(fs)
	fs.inodes.init(fs)
	fs.locks.init(fs)
	fs.leases.init(fs)
	fs.listener.init(fs)
	fs.changes.init()
	fs.uses.fs = fs
	fs.tasks.Go(func() { fs.changes.run(fs.ctx) })
	return fs
}

// run starts what a mount does by itself.
func (fs *FS) run() {
	life, end := context.WithCancel(fs.ctx)
	var loops sync.WaitGroup
	loops.Go(func() { fs.session.run(life) })
	loops.Go(func() { fs.session.sampleClock(life) })
	loops.Go(func() { fs.inodes.run(life) })
	loops.Go(func() { fs.listener.run(life) })
	loops.Go(func() { fs.listener.hear(life) })
	loops.Go(func() { fs.uses.run(life) })
	ended := make(chan struct{})
	fs.tasks.Go(func() {
		loops.Wait()
		close(ended)
	})
	fs.rest = func() <-chan struct{} {
		end()
		return ended
	}
}

// Close commits what was written and ends the session, with all its locks. If ctx ends
// before, what was not committed is lost, and the error says so. No file may be in use.
func (fs *FS) Close(ctx context.Context) error {
	err := fs.inodes.sync(ctx)
	if err == nil {
		err = fs.behind.settle(ctx)
	}
	if err != nil {
		err = &store.Error{Op: "close mount", Kind: store.KindTimeout, Err: err, Hint: "the most recent writes are lost"}
	}
	err = errors.Join(err, fs.behind.lost())
	s := fs.session.last(ctx)
	if s == noSession {
		fs.end()
		return err
	}
	fs.uses.tell(ctx)
	_, over := ask(ctx, func(ctx context.Context) (struct{}, error) {
		return struct{}{}, fs.rows.CloseSession(ctx, &machine.CloseSession{Session: s})
	})
	if store.ReasonOf(over) == machine.ReasonSession {
		over = nil
	}
	if over == nil {
		fs.session.reap(ctx)
	}
	fs.end()
	return errors.Join(err, over)
}

// end ends what runs, and gives all memory back.
func (fs *FS) end() {
	fs.stop()
	fs.tasks.Wait()
	fs.inodes.drop()
	fs.cache.close()
}
