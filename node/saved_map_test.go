package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestRevocationsSurviveACrashWithoutAQuorum(t *testing.T) {
	t.Parallel()
	c := startProcesses(t, "a1", "b1", "c1")
	ctx, n := t.Context(), c.nodes[1]
	awaitSaved := func() {
		changes := n.root.View().AccessChanges()
		require.Eventually(t, func() bool { return n.savedAccess.Load() >= changes }, time.Minute, 20*time.Millisecond)
	}
	key, err := n.root.CreateName(ctx, store.Name{Kind: store.NameAccessKey, Name: "deleted"})
	require.NoError(t, err)
	require.NoError(t, n.root.PutName(ctx, store.NameAccessKey, "kept", nil))
	awaitSaved()
	require.NoError(t, n.root.DeleteName(ctx, key.Kind, key.Name, key.Gen))
	awaitSaved()
	require.NoError(t, n.root.PutName(ctx, store.NameSignOuts, "ann", nil))
	awaitSaved()

	for i, crashed := range c.nodes {
		crashed.killed.Store(true)
		c.stops[i]()
	}
	c.start(1)
	has := func(kind store.NameKind, name string) bool {
		_, ok := c.nodes[1].root.View().Name(kind, name)
		return ok
	}
	require.Eventually(t, func() bool { return has(store.NameAccessKey, "kept") }, time.Minute, 20*time.Millisecond)
	require.False(t, has(store.NameAccessKey, "deleted"))
	require.True(t, has(store.NameSignOuts, "ann"))
}
