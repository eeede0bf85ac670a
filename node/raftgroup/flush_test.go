package raftgroup

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/store"
)

// The log keeps what the rows would lose in a crash, whatever Raft asks for.
func TestLogIsCutBelowDurableRowsOnly(t *testing.T) {
	r := &replica{mem: vfs.NewCrashableMem()}
	r.open(t)
	logs := openLogStore(r.h, testGroup, new(atomic.Uint64))
	var batch []*raft.Log
	for i := range uint64(20) {
		e := appendCommand(appendEntryHeader(nil, 1, 1), &Command{Data: []byte("add a")})
		batch = append(batch, &raft.Log{Index: i + 1, Term: 1, Data: e})
	}
	require.NoError(t, logs.StoreLogs(batch))
	r.f.ApplyBatch(batch[:8])
	require.NoError(t, r.h.flush())
	r.f.ApplyBatch(batch[8:15])
	require.NoError(t, logs.DeleteRange(1, 15))
	first, _ := logs.FirstIndex()
	require.EqualValues(t, 9, first)
	r.crash(t, true)
	require.EqualValues(t, 8, r.f.pos.Load().index)
	logs = openLogStore(r.h, testGroup, new(atomic.Uint64))
	first, _ = logs.FirstIndex()
	require.LessOrEqual(t, first, uint64(9))

	require.NoError(t, logs.DeleteRange(first, 8))
	r.f.ApplyBatch(batch[8:])
	require.NoError(t, r.h.flush())
	require.NoError(t, logs.DeleteRange(9, 19))
	first, _ = logs.FirstIndex()
	require.EqualValues(t, 20, first)
	r.h.Kill()
}

// Rows that do not reach up to the log are refused: something took them away.
func TestLostRowsAreRefused(t *testing.T) {
	c := newCluster(t, 1)
	defer c.close()
	c.startAll()
	s := NewSession(1)
	for range 20 + trailLeast {
		c.add1(s, "a")
	}
	n := c.nodes[0]
	n.g.cutLog(true)
	first := n.g.Stats().First
	require.Greater(t, first, uint64(1))
	require.NoError(t, n.Host.logged(n.Host.rlog.Cut(uint32(testGroup), first)))
	require.NoError(t, n.Host.deleteRows(testGroup))
	c.crash(n)
	c.startHost(n)
	_, err := n.Host.Start(GroupConfig{ID: testGroup}, &counters{})
	require.Equal(t, store.KindCorrupt, store.KindOf(err), "%v", err)
	n.g = nil
}

// A crash while a replica is destroyed leaves all of it or nothing.
func TestDestroyCrashesAtAnyStep(t *testing.T) {
	for step := range 5 {
		t.Run(fmt.Sprint(step), func(t *testing.T) {
			mem := vfs.NewCrashableMem()
			fs := &countFS{FS: mem}
			h, err := Open(Options{Dir: "d", FS: fs, Fabric: fabric.NewNetwork().Join(1), Incarnation: Incarnation{1}})
			require.NoError(t, err)
			h.marks.mu.Lock()
			h.marks.closed = true // no sync in the background counts as a step
			h.marks.mu.Unlock()
			logs := openLogStore(h, testGroup, new(atomic.Uint64))
			require.NoError(t, logs.StoreLog(&raft.Log{Index: 1, Term: 1, Data: []byte("x")}))
			b := h.db.NewBatch()
			require.NoError(t, b.Set(appliedKey(testGroup), position{index: 1, term: 1}.encode(), nil))
			require.NoError(t, h.commit(b))
			require.NoError(t, b.Close())
			require.NoError(t, h.flush())
			var image *vfs.MemFS
			syncs := -1
			fs.setBefore(func() {
				if syncs++; syncs == step {
					image = mem.CrashClone(vfs.CrashCloneCfg{})
				}
			})
			require.NoError(t, h.Destroy(testGroup))
			h.Kill()
			require.NotNil(t, image)

			h, err = Open(Options{Dir: "d", FS: image, Fabric: fabric.NewNetwork().Join(1), Incarnation: Incarnation{1}})
			require.NoError(t, err)
			pos, _, err := readPosition(h.db, testGroup)
			require.NoError(t, err)
			require.Equal(t, len(h.Stored()) > 0, pos.index > 0)
			require.Equal(t, step <= 1, pos.index > 0)
			_, marked := h.marks.get(testGroup)
			require.Equal(t, step > 0, marked, "the mark is durable before anything is deleted")
			h.Kill()
		})
	}
}

// countFS calls before ahead of each sync of a file.
type countFS struct {
	vfs.FS

	mu     sync.Mutex // the log and Pebble sync concurrently
	before func()
}

func (c *countFS) setBefore(f func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.before = f
}

func (c *countFS) beforeSync() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.before != nil {
		c.before()
	}
}

type countFile struct {
	vfs.File
	fs *countFS
}

func (c *countFS) Create(name string, cat vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := c.FS.Create(name, cat)
	return &countFile{File: f, fs: c}, err
}

func (c *countFS) OpenReadWrite(name string, cat vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	f, err := c.FS.OpenReadWrite(name, cat, o...)
	return &countFile{File: f, fs: c}, err
}

func (f *countFile) Sync() error     { f.fs.beforeSync(); return f.File.Sync() }
func (f *countFile) SyncData() error { f.fs.beforeSync(); return f.File.SyncData() }
