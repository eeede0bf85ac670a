package diskcache

import (
	"errors"
	"io/fs"
	"slices"
	"strings"
)

const (
	// evictions is how many there are while the limit is written once.
	evictions = 16
	// fileCost is about what a file takes beyond its data: its sums, and the rest of their page.
	fileCost = 4 << 10
)

// makeRoom is called before n bytes are written. Others go on while one evicts.
func (c *Cache) makeRoom(n int) error {
	cost := int64(n + fileCost)
	if c.written.Add(cost) <= c.limit/evictions || !c.evicting.TryLock() {
		return nil
	}
	defer c.evicting.Unlock()
	c.written.Store(cost)
	return c.evict(c.limit - c.limit/evictions)
}

// evict removes all files but the most recently used, which take up to keep bytes.
func (c *Cache) evict(keep int64) error {
	entries, err := fs.ReadDir(c.dir.FS(), ".")
	if err != nil {
		return err
	}
	var files []fs.FileInfo
	for _, e := range entries {
		if info, err := c.dir.Lstat(e.Name()); err == nil && strings.HasSuffix(e.Name(), suffix) {
			files = append(files, info)
		}
	}
	slices.SortFunc(files, func(a, b fs.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, f := range files {
		if keep -= f.Size() + fileCost; keep >= 0 {
			continue
		}
		if err := c.dir.Remove(f.Name()); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}
