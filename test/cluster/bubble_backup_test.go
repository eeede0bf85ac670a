package cluster

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/store"
)

// shelf has the objects of one backup.
type shelf map[string][]byte

func (s shelf) Where(key string) string { return key }

func (s shelf) Get(_ context.Context, key string, _ []byte) ([]byte, error) {
	if s[key] == nil {
		return nil, store.Errorf(store.KindNotFound, "read", "%s", key)
	}
	return bytes.Clone(s[key]), nil
}

// startBackup puts an object and has a node take a backup behind that.
func (b *bubble) startBackup(name string) {
	key, n := fmt.Sprint("before-backup-", serial.Add(1)), b.Node(name)
	if b.send(name, bubbleClients, b.history.newWrite(key, asInline)).Acknowledged() {
		b.backups.Go(func() { b.through(name, func(store.Store) { b.backUp(n, b.boot(name), key) }) })
	}
}

// backUp wants a backup that broke off to be refused, and any other to be whole and to
// have the key.
func (b *bubble) backUp(n *node.Node, power *boot, key string) {
	ctx, cancel := context.WithTimeout(b.t.Context(), 3*time.Second)
	defer cancel()
	stored, id := shelf{}, ""
	_, failed := n.Backups().Take(ctx, func(o backup.Object) error {
		if power.off.Load() {
			return errNoPower
		}
		stored[o.Name], id = o.Data, path.Dir(o.Name)
		return nil
	})
	b.logf("a backup ends with %d objects: %v", len(stored), failed)
	taken, err := backup.Open(ctx, stored, id, n.ClusterKey())
	if failed != nil {
		assert.ErrorContains(b.t, err, "no complete backup")
		return
	}
	if !assert.NoError(b.t, err) {
		return
	}
	assert.Len(b.t, taken.Groups, len(n.Root().View().Groups()))
	found := false
	for _, g := range taken.Groups {
		assert.NoError(b.t, taken.Scan(ctx, g, func(row, _ []byte) error {
			found = found || bytes.Contains(row, []byte(key))
			return nil
		}))
	}
	assert.True(b.t, found, "the backup lacks %s", key)
}
