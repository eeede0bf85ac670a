package pointstore

import (
	"container/list"
	"context"
	"errors"
	"sync"

	"golang.org/x/sync/singleflight"

	"github.com/cairn-storage/cairn/node/offsite/archive"
)

// cache keeps the values that were used last, up to a size. It may be used concurrently.
type cache[V any] struct {
	flights singleflight.Group

	mu      sync.Mutex
	room    int
	entries map[string]*list.Element
	order   list.List // of cached[V], the last used first
}

type cached[V any] struct {
	key    string
	value  V
	size   int
	damage error // in place of the value
}

// damageSize is what a damaged object counts for. It is remembered, because readers ask for it piece by piece.
const damageSize = 1 << 10

func newCache[V any](size int) *cache[V] {
	return &cache[V]{room: size, entries: map[string]*list.Element{}}
}

// get returns the value of a key. Of concurrent callers one loads it.
func (c *cache[V]) get(ctx context.Context, key string, load func() (V, int, error)) (V, error) {
	for {
		value, err, _ := c.flights.Do(key, func() (any, error) {
			if x, ok := c.use(key); ok {
				return x.value, x.damage
			}
			value, size, err := load()
			if err == nil {
				c.add(cached[V]{key, value, size, nil})
			} else if archive.DamageOf(err) != nil {
				c.add(cached[V]{key, value, damageSize, err})
			}
			return value, err
		})
		if !errors.Is(err, context.Canceled) || ctx.Err() != nil { // else another caller has given up
			return value.(V), err
		}
	}
}

func (c *cache[V]) use(key string) (x cached[V], ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries[key]
	if !ok {
		return x, false
	}
	c.order.MoveToFront(e)
	return e.Value.(cached[V]), true
}

func (c *cache[V]) add(x cached[V]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries[x.key] = c.order.PushFront(x)
	c.room -= x.size
	for c.room < 0 {
		oldest := c.order.Remove(c.order.Back()).(cached[V])
		delete(c.entries, oldest.key)
		c.room += oldest.size
	}
}
