package mirror

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

var contents = Contents{Names: []string{"meta"}, Identity: []byte("the cluster key")}

// host is a directory with a database, and three disks.
type host struct {
	t     *testing.T
	dir   string
	disks []Disk
	fs    *FS
	db    *pebble.DB
	keys  int

	probed sync.Map // the paths that the node knows to hang
}

func newHost(t *testing.T) *host {
	h := &host{t: t, dir: t.TempDir()}
	for i := range uint64(3) {
		h.disks = append(h.disks, Disk{Path: t.TempDir(), Drive: i + 1})
	}
	h.fs = New(h.dir, slog.New(slog.DiscardHandler), func(path string) bool {
		_, hung := h.probed.Load(path)
		return hung
	})
	h.db = h.open(h.dir, h.fs)
	t.Cleanup(func() { require.NoError(t, h.fs.Close()) })
	return h
}

func (h *host) open(dir string, fs vfs.FS) *pebble.DB {
	db, err := pebble.Open(filepath.Join(dir, "meta"), &pebble.Options{FS: fs, MemTableSize: 256 << 10})
	require.NoError(h.t, err)
	h.t.Cleanup(func() { require.NoError(h.t, db.Close()) })
	return db
}

// write syncs enough keys to fill tables and reuse log files.
func (h *host) write() {
	for range 100 {
		h.keys++
		require.NoError(h.t, h.db.Set(fmt.Append(nil, h.keys), make([]byte, 20<<10), pebble.Sync))
	}
	require.NoError(h.t, h.db.Compact(h.t.Context(), []byte("0"), []byte("a"), false))
	h.keys++
	require.NoError(h.t, h.db.Set(fmt.Append(nil, h.keys), nil, pebble.Sync))
}

// requireRestores wants the disks to have every key.
func (h *host) requireRestores(disks ...Disk) {
	h.fs.changes.Lock() // as if the process had died
	defer h.fs.changes.Unlock()
	found, err := Find(disks)
	require.NoError(h.t, err)
	require.Equal(h.t, contents.Identity, found.Identity)
	dir := h.t.TempDir()
	restores, err := found.Restore(dir, contents.Names)
	require.NoError(h.t, err)
	recorded, err := ReadRestores(disks)
	require.NoError(h.t, err)
	require.Equal(h.t, restores, recorded)
	db := h.open(dir, vfs.Default)
	for key := 1; key <= h.keys; key++ {
		_, closer, err := db.Get(fmt.Append(nil, key))
		require.NoError(h.t, err, "key %d", key)
		require.NoError(h.t, closer.Close())
	}
}

func TestAMirrorAttachedUnderLoadHasEverySyncedWrite(t *testing.T) {
	h := newHost(t)
	h.write()
	written := make(chan struct{})
	go func() {
		defer close(written)
		h.write()
	}()
	require.NoError(t, h.fs.Attach(h.disks[1], h.disks, contents))
	<-written
	h.write()
	h.requireRestores(h.disks[1:]...)
}

func TestAMirrorThatMissedAWriteIsNeverRestored(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	require.NoError(t, h.fs.current.Load().root.Close()) // the disk fails
	h.write()
	_, problem := h.fs.Disk()
	require.ErrorContains(t, problem, h.disks[0].Path)
	found, err := Find(h.disks)
	require.NoError(t, err)
	require.Nil(t, found)

	require.NoError(t, h.fs.Attach(h.disks[2], h.disks, contents))
	h.write()
	h.requireRestores(h.disks...)
	left, err := os.ReadDir(filepath.Join(h.disks[0].Path, folder))
	require.NoError(t, err)
	require.Len(t, left, 1, "only the pointer")
}

func TestOneDiskAloneRevealsNoIdentity(t *testing.T) {
	h := newHost(t)
	require.NoError(t, h.fs.Attach(h.disks[0], h.disks, contents))
	for _, d := range h.disks {
		_, err := Find([]Disk{d})
		require.ErrorContains(t, err, "missing")
	}
}

func TestChooseNeedsTwoOtherDrives(t *testing.T) {
	a, b, c := Disk{Path: "a", Drive: 1}, Disk{Path: "b", Drive: 2}, Disk{Path: "c", Drive: 3}
	require.Equal(t, []Disk{b, c}, Choose([]Disk{a, b, c}, 1))
	require.Empty(t, Choose([]Disk{a, b, {Path: "b2", Drive: 2}}, 1))
	c.Hung = true
	require.Empty(t, Choose([]Disk{a, b, c}, 1))
}
