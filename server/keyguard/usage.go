package keyguard

import (
	"bytes"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
)

// Registry is a node's copy of the name registry.
type Registry interface {
	// Epoch returns a number that grows with each change.
	Epoch() (uint64, <-chan struct{})
	EachName(store.NameKind, func(store.Name))
}

// usage is what one root key wraps.
type usage struct {
	count  uint64
	sample rootkey.Stored // the same one on all nodes
}

// usageCache counts the stored keys by the name of their root key.
type usageCache struct {
	registry Registry

	mu      sync.Mutex
	current map[string]usage // replaced, never changed
	epoch   uint64
	next    time.Time // before which it does not count again
}

// restFactor limits counting to a twentieth of the time, however often the registry changes.
const restFactor = 20

func (c *usageCache) get() map[string]usage {
	c.mu.Lock()
	defer c.mu.Unlock()
	began := time.Now()
	epoch, _ := c.registry.Epoch()
	if c.current != nil && (epoch == c.epoch || began.Before(c.next)) {
		return c.current
	}
	c.current, c.epoch = map[string]usage{}, epoch
	c.countLocked(store.NameBucket, sse.StoredKeys)
	c.countLocked(store.NameKey, kms.StoredKeys)
	if took := time.Since(began); took > 50*time.Millisecond {
		c.next = began.Add(restFactor * took)
	}
	return c.current
}

func (c *usageCache) countLocked(kind store.NameKind, keysOf func(store.Name) ([]rootkey.Stored, error)) {
	c.registry.EachName(kind, func(n store.Name) {
		keys, _ := keysOf(n) // an entry that cannot be decoded says nothing about root keys
		for _, k := range keys {
			u := c.current[k.Root]
			if u.count == 0 || bytes.Compare(k.Bound, u.sample.Bound) < 0 {
				u.sample = k
			}
			u.count++
			c.current[k.Root] = u
		}
	})
}
