// Package lru has a bounded map that forgets the keys that were not used for longest.
//
// It approximates that order with two generations of a plain map, so an entry costs no list node and no
// allocation. A key that is used moves to the young generation. When that is full, the old one is dropped.
package lru

import "sync"

// generation is the number of entries in one generation.
const generation = 1 << 17

// Map keeps up to twice 131,072 entries. The zero value is empty, and may be used concurrently.
type Map[K comparable, V any] struct {
	mu         sync.Mutex
	young, old map[K]V
}

// Get returns the value of a key, which counts as a use.
func (m *Map[K, V]) Get(k K) (V, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	v, ok := m.young[k]
	if ok {
		return v, true
	}
	v, ok = m.old[k]
	if ok {
		m.putLocked(k, v)
	}
	return v, ok
}

// Put sets the value of a key.
func (m *Map[K, V]) Put(k K, v V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.putLocked(k, v)
}

func (m *Map[K, V]) putLocked(k K, v V) {
	if m.young == nil || len(m.young) >= generation {
		m.young, m.old = map[K]V{}, m.young
	}
	m.young[k] = v
}

// Delete removes a key.
func (m *Map[K, V]) Delete(k K) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.young, k)
	delete(m.old, k)
}

// Clear removes all keys.
func (m *Map[K, V]) Clear() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.young, m.old = nil, nil
}
