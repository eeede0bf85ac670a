package diskcache

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// Cache is a store whose Get is answered from a directory where it can be. It is safe for
// concurrent use.
type Cache struct {
	store.Store
	dir      *os.Root
	limit    int64
	log      *slog.Logger
	warnings rate.Sometimes
	fetching sync.Map     // of unit to a channel that is closed when it was fetched
	written  atomic.Int64 // bytes, since the last eviction began
	evicting sync.Mutex
}

// Open returns a cache of about limit bytes in a directory, which it makes. That must be for the
// blobs of one cluster. Errors: [store.KindInvalid] if it cannot be made, or other users can get at it.
func Open(s store.Store, dir string, limit int64, log *slog.Logger) (*Cache, error) {
	root, err := openPrivate(dir)
	if err != nil {
		return nil, &store.Error{Op: "open cache", Kind: store.KindInvalid, Resource: dir, Err: err, Hint: "choose a directory of your own on a local disk"}
	}
	c := &Cache{Store: s, dir: root, limit: limit, log: log, warnings: rate.Sometimes{Interval: time.Hour}}
	c.written.Store(limit) // it may be full, so the first write evicts
	return c, nil
}

func openPrivate(dir string) (*os.Root, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	info, err := root.Stat(".")
	if err == nil && (info.Mode().Perm()&0o077 != 0 || int(info.Sys().(*syscall.Stat_t).Uid) != os.Geteuid()) {
		err = errors.New("other users could read or change its contents")
	}
	if err != nil {
		return nil, errors.Join(err, root.Close())
	}
	return root, nil
}

// Close lets go of the directory; the files stay. No Get may run.
func (c *Cache) Close() error { return c.dir.Close() }

// Get implements [store.Blobs], but may still return a blob that was deleted.
func (c *Cache) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	if off < 0 || n <= 0 || n > int(ref.Len)-off {
		return c.Store.Get(ctx, ref, off, n) // which says what is wrong
	}
	from, to := off-off%blockSize, min(blocks(off+n)*blockSize, int(ref.Len))
	buf := arena.Get(to - from)
	for at := from; at < to; {
		u := unit{ref, at / unitSize}
		end := min(to, u.start()+unitSize)
		if err := c.fill(ctx, u, buf[at-from:end-from], at-u.start()); err != nil {
			arena.Put(buf)
			return nil, err
		}
		at = end
	}
	return store.NewBytes([][]byte{buf[off-from:][:n]}, func() { arena.Put(buf) }), nil
}

// fill fills p with whole blocks of a unit. Of those who miss it at the same time, one fetches it.
func (c *Cache) fill(ctx context.Context, u unit, p []byte, off int) error {
	for !u.read(c.dir, p, off) {
		done := make(chan struct{})
		other, taken := c.fetching.LoadOrStore(u, done)
		if !taken {
			err := c.fetch(ctx, u, p, off)
			c.fetching.Delete(u)
			close(done)
			return err
		}
		select {
		case <-other.(chan struct{}):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// fetch fills p from the store, and keeps the whole unit.
func (c *Cache) fetch(ctx context.Context, u unit, p []byte, off int) error {
	b, err := c.Store.Get(ctx, u.ref, u.start(), u.size())
	if err != nil {
		return err
	}
	defer b.Release()
	data := arena.Get(u.size())[:0]
	for _, part := range b.Parts() {
		data = append(data, part...)
	}
	defer arena.Put(data)
	copy(p, data[off:])
	if err := errors.Join(c.makeRoom(len(data)), u.write(c.dir, data)); err != nil {
		c.warnings.Do(func() {
			c.log.Warn("cannot write to the disk cache, so reads go to the cluster; check the cache's disk", "dir", c.dir.Name(), "err", err)
		})
	}
	return nil
}
