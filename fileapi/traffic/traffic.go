// Package traffic counts what mounts move through a process, by filesystem, until somebody takes
// the counts. They are in memory, and there is one entry for each filesystem that was used.
package traffic

import (
	"sync"

	"github.com/cairn-storage/cairn/internal/tally"
	"github.com/cairn-storage/cairn/store"
)

// Kind is a sort of call.
type Kind uint8

// The kinds.
const (
	Read Kind = iota
	Write
	Metadata
)

// Use is the bytes of a filesystem's calls, by their kinds.
type Use struct {
	Name  string // of the filesystem
	Bytes [Metadata + 1]tally.Tally
}

// Counter is ready when it is zero. Its methods may be called concurrently.
type Counter struct {
	mu   sync.Mutex
	uses map[store.NS]*Use
}

// Add counts a call that has moved n bytes.
func (c *Counter) Add(fs store.NS, name string, kind Kind, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	u := c.uses[fs]
	if u == nil {
		if c.uses == nil {
			c.uses = map[store.NS]*Use{}
		}
		u = &Use{Name: name}
		c.uses[fs] = u
	}
	u.Bytes[kind].Add(tally.Of(float64(n)))
}

// Take returns what was counted since the last call.
func (c *Counter) Take() map[store.NS]*Use {
	c.mu.Lock()
	defer c.mu.Unlock()
	uses := c.uses
	c.uses = nil
	return uses
}
