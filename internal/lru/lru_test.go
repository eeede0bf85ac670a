package lru

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOnlyUsedKeysOutliveTwoGenerations(t *testing.T) {
	const used, unused, deleted = -1, -2, -3
	var m Map[int, int]
	for _, k := range []int{used, unused, deleted} {
		m.Put(k, k)
	}
	has := func(k int) bool {
		v, ok := m.Get(k)
		return ok && v == k
	}
	for k := range generation {
		m.Put(k, k)
	}
	require.True(t, has(used))
	require.True(t, has(deleted), "now in both generations")
	m.Delete(deleted)
	require.False(t, has(deleted))

	for k := range generation {
		m.Put(generation+k, 0)
	}
	require.True(t, has(used))
	require.False(t, has(unused))
	require.LessOrEqual(t, len(m.young)+len(m.old), 2*generation)
}
