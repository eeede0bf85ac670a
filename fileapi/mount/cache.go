package mount

import (
	"context"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/fileapi/crypt"
	"github.com/cairn-storage/cairn/store"
)

// unitSize is what is read ahead at once of a blob.
const unitSize = 1 << 20

// cache has what was read ahead: units of blobs. These never change, so it is right
// whatever becomes of the files; which blobs a file has, the machine is asked each time.
type cache struct {
	blobs *crypt.Data
	limit int

	mu    sync.Mutex
	units map[unitKey]*unit
	order []*unit // the oldest first
	size  int
}

type unitKey struct {
	blob store.BlobID
	no   int
}

type unit struct {
	unitKey
	size  int
	refs  int           // the cache, and who reads
	ready chan struct{} // closed when bytes or err are there
	bytes *store.Bytes
	err   error
}

func newCache(blobs *crypt.Data, limit int64) *cache {
	return &cache{blobs: blobs, limit: int(limit), units: make(map[unitKey]*unit)}
}

// take returns a unit, nil if it is not there. It is to be given back with used.
func (c *cache) take(k unitKey) *unit {
	c.mu.Lock()
	defer c.mu.Unlock()
	u := c.units[k]
	if u != nil {
		u.refs++
	}
	return u
}

// used gives a unit back. One that was read to its end is forgotten, as the kernel has it: so
// a long read goes on in the same memory.
func (c *cache) used(u *unit, end bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if end && c.units[u.unitKey] == u {
		c.forgetLocked(u)
	}
	c.dropLocked(u)
}

func (c *cache) dropLocked(u *unit) {
	if u.refs--; u.refs == 0 && u.bytes != nil {
		u.bytes.Release()
	}
}

// read fills p with the bytes of a blob from at on.
func (c *cache) read(ctx context.Context, p []byte, ref store.Ref, at int) error {
	for len(p) > 0 {
		n := min(len(p), unitSize-at%unitSize)
		if u := c.take(unitKey{ref.Blob, at / unitSize}); u != nil {
			ok, err := u.copy(ctx, p[:n], at%unitSize)
			c.used(u, ok && at%unitSize+n == u.size)
			if err != nil {
				return err
			}
			if ok {
				p, at = p[n:], at+n
				continue
			}
		}
		for n < len(p) && !c.has(unitKey{ref.Blob, (at + n) / unitSize}) {
			n = min(len(p), n+unitSize)
		}
		b, err := c.get(ctx, ref, at, n)
		if err != nil {
			return err
		}
		gather(p, b.Parts(), 0)
		b.Release()
		p, at = p[n:], at+n
	}
	return nil
}

// bytes returns how many there are.
func (c *cache) bytes() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return uint64(c.size)
}

func (c *cache) has(k unitKey) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.units[k] != nil
}

func (c *cache) get(ctx context.Context, ref store.Ref, at, n int) (*store.Bytes, error) {
	return ask(ctx, func(ctx context.Context) (*store.Bytes, error) { return c.blobs.Get(ctx, ref, at, n) })
}

// copy waits for a unit and copies from it. It reports whether there was anything.
func (u *unit) copy(ctx context.Context, p []byte, from int) (ok bool, err error) {
	select {
	case <-u.ready:
	case <-ctx.Done():
		return false, ctx.Err()
	}
	if u.err == nil {
		gather(p, u.bytes.Parts(), from)
	}
	return u.err == nil, nil
}

// gather copies the bytes of parts from off on to dst.
func gather(dst []byte, parts [][]byte, off int) {
	for _, p := range parts {
		if off >= len(p) {
			off -= len(p)
			continue
		}
		dst = dst[copy(dst, p[off:]):]
		if off = 0; len(dst) == 0 {
			return
		}
	}
}

// begin makes place for the units of [at, at+n) of a blob that are not there. Who calls it
// reads them.
func (c *cache) begin(ref store.Ref, at, n int) (missing []*unit) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for no := at / unitSize; no <= (at+n-1)/unitSize; no++ {
		k := unitKey{ref.Blob, no}
		size := min(unitSize, c.blobs.Len(ref)-no*unitSize)
		if c.units[k] != nil || !c.roomLocked(size) {
			continue
		}
		u := &unit{unitKey: k, size: size, refs: 1, ready: make(chan struct{})}
		c.units[k], c.order, c.size = u, append(c.order, u), c.size+size
		missing = append(missing, u)
	}
	return missing
}

// roomLocked forgets the oldest units until there is room. Those that are being read are
// not forgotten.
func (c *cache) roomLocked(n int) bool {
	for c.size+n > c.limit && len(c.order) > 0 {
		u := c.order[0]
		select {
		case <-u.ready:
		default:
			return false
		}
		c.forgetLocked(u)
	}
	return c.size+n <= c.limit
}

func (c *cache) forgetLocked(u *unit) {
	i := slices.Index(c.order, u)
	c.order = slices.Delete(c.order, i, i+1)
	c.size -= u.size
	delete(c.units, u.unitKey)
	c.dropLocked(u)
}

// fetch reads a unit that begin returned.
func (c *cache) fetch(ctx context.Context, ref store.Ref, u *unit) {
	u.bytes, u.err = c.get(ctx, ref, u.no*unitSize, u.size)
	close(u.ready)
}

// close gives all memory back. Nothing is read any more.
func (c *cache) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.order) > 0 {
		c.forgetLocked(c.order[0])
	}
}
