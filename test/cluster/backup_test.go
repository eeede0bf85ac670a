package cluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// breaking is a directory that fails after some reads.
type breaking struct {
	offsite.Dir
	left int
}

var errBroken = errors.New("broken")

func (b *breaking) Get(ctx context.Context, key string, buf []byte) ([]byte, error) {
	if b.left--; b.left < 0 {
		return nil, errBroken
	}
	return b.Dir.Get(ctx, key, buf)
}

func TestRestoreRefusals(t *testing.T) { inVirtualTime(t, testRestoreRefusals) }

func testRestoreRefusals(t *testing.T) {
	d, ctx := startDrill(t, 1), t.Context()
	const users = 12 // more than a page
	for i := range users {
		_, err := d.st.CreateName(ctx, store.Name{Kind: store.NameAccount, Name: fmt.Sprint(i), Attrs: make([]byte, 250<<10)})
		require.NoError(t, err)
	}
	key, cfg := d.Node("a1").ClusterKey(), d.Config("a1")
	b := d.backUp(func(o backup.Object) {
		_, err := backup.Open(ctx, d.dir, path.Dir(o.Name), key)
		require.ErrorContains(t, err, "no complete backup")
	})
	other, foreign := d.backUp(func(backup.Object) {}), startDrill(t, 1).backUp(func(backup.Object) {})
	_, err := backup.Open(ctx, d.dir, b.ID, foreign.Key)
	require.ErrorContains(t, err, "another cluster's key")
	d.Stop("a1")
	require.ErrorContains(t, d.restore("a1", b, 0), "has metadata")
	require.ErrorContains(t, d.restore("a1", foreign, 0), "it is node a1 of cluster")
	d.lose("a1")
	require.ErrorContains(t, d.restore("a1", foreign, 0), "the disk belongs to cluster")

	for _, page := range []string{"/0-000001", "/1-000000"} {
		good, err := d.dir.Get(ctx, b.ID+page, nil)
		require.NoError(t, err)
		swapped, err := d.dir.Get(ctx, other.ID+page, nil)
		require.NoError(t, err)
		for _, bad := range [][]byte{swapped, good[:len(good)-1], append([]byte{^good[0]}, good[1:]...)} {
			require.NoError(t, d.dir.Put(ctx, b.ID+page, bad))
			require.ErrorContains(t, d.restore("a1", b, 0), "fails its checksum")
		}
		require.NoError(t, os.Remove(d.dir.Where(b.ID+page)))
		require.ErrorContains(t, d.restore("a1", b, 0), "is missing")
		require.NoError(t, d.dir.Put(ctx, b.ID+page, good))
	}
	require.NoFileExists(t, filepath.Join(cfg.Dir, "node.json"))

	// A restore breaks off at each of its reads in turn.
	var refusal error
	for reads := 1; ; reads++ {
		from, err := backup.Open(ctx, &breaking{d.dir, reads}, b.ID, key)
		require.NoError(t, err)
		if err = d.restore("a1", from, 0); err == nil {
			break
		}
		require.ErrorIs(t, err, errBroken)
		_, refusal = node.Open(cfg, node.Options{Fabric: fabric.NewNetwork().Join(1), Logger: testcluster.Logger(t)})
		require.Error(t, refusal)
	}
	require.ErrorContains(t, refusal, "its restore was interrupted")
	d.resume("a1")
	require.Equal(t, users, d.Node("a1").Root().View().NameCount(store.NameAccount))

	first, newer := d.name(store.NameBucket, "again"), d.backUp(func(backup.Object) {})
	d.lose("a1")
	require.ErrorContains(t, d.restore("a1", b, 0), "--generation 2")
	require.NoError(t, d.restore("a1", b, 2))
	d.resume("a1")
	require.Greater(t, d.name(store.NameBucket, "again"), first)
	d.Stop("a1")
	d.Wipe("a1")
	require.ErrorContains(t, d.restore("a1", newer, 1), "too high for restore generation 1")
}

// interrupted is a fabric that calls after behind each call.
type interrupted struct {
	fabric.Fabric
	after func()
}

func (f interrupted) Call(ctx context.Context, to placement.NodeID, m fabric.Method, req *fabric.Message) (*fabric.Message, error) {
	defer f.after()
	return f.Fabric.Call(ctx, to, m, req)
}

func TestBackupPinsAnewWhenTheRootChanges(t *testing.T) {
	inVirtualTime(t, testBackupPinsAnewWhenTheRootChanges)
}

func testBackupPinsAnewWhenTheRootChanges(t *testing.T) {
	d := startDrill(t, 1)
	n, before := d.Node("a1"), d.backUp(func(backup.Object) {})
	var mu sync.Mutex
	pins := len(before.Groups)
	c := n.Backups()
	c.Fabric = interrupted{n.Fabric(), func() {
		mu.Lock()
		defer mu.Unlock()
		if pins--; pins == 0 {
			d.name(store.NameAccount, "meanwhile")
		}
	}}
	m, err := c.Take(t.Context(), func(backup.Object) error { return nil })
	require.NoError(t, err)
	require.Equal(t, before.Rows()+1, m.Rows())
}
