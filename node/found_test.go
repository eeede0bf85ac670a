package node

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// The node that began a cluster lost its directory and is told again to begin one. It
// refuses: its disk belongs to the cluster, or, if that is lost as well, the other
// nodes try to reach it.
func TestClusterIsBegunOnce(t *testing.T) {
	dir := t.TempDir()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	one, two := configOf(t, dir, "a1", "a"), configOf(t, dir, "b1", "b")
	require.NoError(t, Unawaited(ctx, one))
	require.NoError(t, Found(one))
	a, _, stopA := serve(t, one, time.Now)
	await(t, a.Ready())
	token, err := a.Token(time.Hour)
	require.NoError(t, err)
	require.NoError(t, Join(ctx, two, token))
	b, _, _ := serve(t, two, time.Now)
	await(t, b.Ready())
	stopA()

	require.NoError(t, os.Remove(filepath.Join(one.Dir, identityFile)))
	err = Found(one)
	require.Equal(t, store.KindConflict, store.KindOf(err), "%v", err)
	require.ErrorContains(t, err, "cairn join TOKEN")
	require.NoError(t, os.RemoveAll(one.Dir))
	err = Unawaited(ctx, one)
	require.Equal(t, store.KindConflict, store.KindOf(err), "%v", err)
}
