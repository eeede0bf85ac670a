package iam

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// memo remembers what is costly to compute. When it is full it starts over.
type memo[K comparable, V any] struct {
	mu     sync.RWMutex
	values map[K]V
}

// memoSize bounds a memo. The largest values, compiled policies, take some 100 KiB.
const memoSize = 8192

func (m *memo[K, V]) get(k K) (V, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	v, ok := m.values[k]
	return v, ok
}

func (m *memo[K, V]) put(k K, v V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.values == nil || len(m.values) >= memoSize {
		m.values = map[K]V{}
	}
	m.values[k] = v
}

// rowCache has the rows of one kind as they are used, each prepared once a generation. It never
// answers in the registry's place, so it needs no invalidation.
type rowCache[T any] struct {
	kind    store.NameKind
	prepare func(store.Name) (*T, error)
	rows    memo[uint64, prepared[T]] // by the rows' numbers
}

type prepared[T any] struct {
	gen   uint64
	value *T
}

// lookup answers from this node's copy of the registry. The result must not be changed.
func (c *rowCache[T]) lookup(ctx context.Context, names store.Names, name string) (*T, error) {
	n, err := names.Lookup(ctx, c.kind, name)
	if err != nil {
		return nil, err
	}
	return c.of(n)
}

func (c *rowCache[T]) of(n store.Name) (*T, error) {
	if p, ok := c.rows.get(n.ID); ok && p.gen == n.Gen {
		return p.value, nil
	}
	v, err := c.prepare(n)
	if err == nil {
		c.rows.put(n.ID, prepared[T]{n.Gen, v})
	}
	return v, err
}
