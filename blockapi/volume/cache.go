package volume

import (
	"sync/atomic"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

const (
	shards = 16 // that locks are taken of
	// minRows is the least memory for rows, in bytes.
	minRows = 8 << 20
)

// Cache is the memory that the volumes of a process share: pages and rows that they
// have read, and a bound for what is written and not flushed.
type Cache struct {
	size  int64
	pages [shards]*sieve[pageKey, []byte]
	rows  [shards]*sieve[rowKey, *chunk]
	dirty *pool
	scans *semaphore.Weighted // bytes of the blobs that a [scanner] holds; an eighth on top of size
	ids   atomic.Uint64

	reserve reserveUsage
}

// pageKey names a page of a blob. Neither ever changes, so pages need no care when
// volumes are written, and volumes that share pages share them here.
type pageKey struct {
	blob store.BlobID
	page int
}

// rowKey names the row of a chunk, as one image sees it.
type rowKey struct {
	image uint64
	chunk uint32
}

// NewCache returns a cache of so many bytes. As much again, and at least what one
// volume may have, is allowed to wait for being flushed; and a quarter more, for volumes
// that have little, when others cannot flush.
func NewCache(bytes int64) *Cache {
	rows := max(bytes/16, minRows)
	c := &Cache{size: bytes, dirty: newPool(max(bytes, maxDirty)), scans: semaphore.NewWeighted(bytes / 8)}
	for i := range shards {
		c.pages[i] = newSieve[pageKey](max(bytes-rows, 0)/shards, arena.Put)
		c.rows[i] = newSieve[rowKey, *chunk](rows/shards, nil)
	}
	return c
}

// Close gives the memory back. No volume may use the cache any more.
func (c *Cache) Close() {
	for i := range shards {
		c.pages[i].clear()
		c.rows[i].clear()
	}
}

func (c *Cache) pagesOf(k pageKey) *sieve[pageKey, []byte] {
	return c.pages[(k.blob.Seq()*7+uint32(k.page))%shards]
}

func (c *Cache) rowsOf(k rowKey) *sieve[rowKey, *chunk] {
	return c.rows[(uint32(k.image)*7+k.chunk)%shards]
}

// page copies the bytes of a page from off on to dst; it reports whether it had it.
func (c *Cache) page(k pageKey, dst []byte, off int) bool {
	s := c.pagesOf(k)
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.mu.entries[k]
	if e == nil {
		return false
	}
	e.asked = true
	copy(dst, e.value[off:])
	return true
}

// keepPage keeps a copy of a page, whose bytes are those of parts from off on.
func (c *Cache) keepPage(k pageKey, parts [][]byte, off int) {
	s := c.pagesOf(k)
	if s.limit < machine.PageSize {
		return
	}
	b := arena.Get(machine.PageSize)
	gather(b, parts, off)
	s.put(k, b, machine.PageSize)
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

// WithDirty sets how many bytes may wait to be flushed, unless that is 0. It returns c, which must
// not be in use yet.
func (c *Cache) WithDirty(bytes int64) *Cache {
	if bytes > 0 {
		c.dirty = newPool(bytes)
	}
	return c
}
