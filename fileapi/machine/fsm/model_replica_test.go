package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// copying is a filesystem that a replica follows, with what it was when each snapshot was taken
// that is copied.
type copying[T any] struct {
	from, to *env
	was      map[machine.SnapshotID]T
	look     func() T         // what there is now
	late     *machine.Receive // that a slow worker still sends
}

func newCopying[T any](from *env, look func() T) *copying[T] {
	to := *from
	to.ns++
	to.c = machine.NewClient(to.s, to.ns)
	_, err := to.c.Format(ctx, &machine.Format{Mode: 0o755})
	require.NoError(from.t, err)
	for range 2 { // who began may have died
		require.NoError(from.t, to.c.MakeReplica(ctx, &machine.MakeReplica{Of: from.ns}))
		require.NoError(from.t, from.c.Follow(ctx, &machine.Follow{}))
	}
	return &copying[T]{from, &to, map[machine.SnapshotID]T{1: look()}, look, nil}
}

// step does one thing of those that a worker does, who remembers nothing.
func (c *copying[T]) step(t *rapid.T) {
	r, err := c.to.c.Replica(ctx)
	require.NoError(t, err)
	if r.Complete {
		require.NoError(t, c.to.c.Reveal(ctx, &machine.Reveal{Round: r.Round}))
		return
	}
	s, err := c.from.c.Next(ctx, &machine.Next{Copied: r.Copied})
	require.NoError(t, err)
	if _, ok := c.was[s.ID]; !ok {
		c.was[s.ID] = c.look()
	}
	page, err := c.from.c.Changes(ctx, s.ID, r.Copied, r.Next, rapid.IntRange(1, 20).Draw(t, "page"))
	require.NoError(t, err)
	x := &machine.Receive{Round: s.ID, Taken: s.Taken, From: r.Next, Page: page, Blobs: c.blobs(page)}
	if rapid.IntRange(0, 4).Draw(t, "dies") == 0 {
		c.late = x
		return
	}
	_, err = c.to.c.Receive(ctx, x)
	require.NoError(t, err)
	_, err = c.to.c.Receive(ctx, x)
	requireFails(t, err, store.KindConflict, machine.ReasonRound)
}

// blobs copies the blobs of a page.
func (c *copying[T]) blobs(page *machine.Changes) (all []store.Placed) {
	for i := range page.Chunks {
		k := &page.Chunks[i]
		var data []byte
		for j := range k.Extents {
			if e := &k.Extents[j]; e.Blob.Len > 0 {
				b, err := c.from.s.Get(ctx, e.Blob, int(e.At), int(e.Len))
				require.NoError(c.from.t, err)
				e.At = uint32(len(data))
				data = append(data, b.Parts()[0]...)
				b.Release()
			}
		}
		if len(data) == 0 {
			continue
		}
		p, err := c.from.s.Put(ctx, c.to.c.Owner(k.Ino), store.ClassStandard, data)
		require.NoError(c.from.t, err)
		for j := range k.Extents {
			if e := &k.Extents[j]; e.Blob.Len > 0 {
				e.Blob = p.Ref
			}
		}
		all = append(all, p)
	}
	return all
}

// lag has a slow worker send what another one has sent since, or not.
func (c *copying[T]) lag(t *rapid.T) {
	if c.late == nil {
		t.Skip("nobody is slow")
	}
	if _, err := c.to.c.Receive(ctx, c.late); err != nil {
		requireFails(t, err, store.KindConflict, machine.ReasonRound)
	}
	c.late = nil
}

// shown returns what the original was when that was taken which everybody sees of the replica.
func (c *copying[T]) shown(t *rapid.T) (was T, some bool) {
	r, err := c.to.c.Replica(ctx)
	require.NoError(t, err)
	return c.was[r.Copied], r.Copied > 0
}

// release ends the replication wherever it is.
func (c *copying[T]) release(t *rapid.T) {
	require.NoError(t, c.to.c.Release(ctx))
	require.NoError(t, c.from.c.Follow(ctx, &machine.Follow{Stop: true}))
	if c.late != nil {
		_, err := c.to.c.Receive(ctx, c.late)
		requireFails(t, err, store.KindConflict, machine.ReasonReplica)
	}
	for _, e := range []*env{c.from, c.to} {
		e.reap()
		e.audit()
	}
}

// TestReplicaModel has several users change a tree while workers that die copy it. At all times
// the replica is what the tree was when a snapshot was taken, and so it stays when the
// replication is ended anywhere.
func TestReplicaModel(t *testing.T) {
	setRapid(t, "40", "80")
	rapid.Check(t, func(t *rapid.T) {
		m := &model{env: newEnvInAnyLayout(t), past: map[string]*node{}}
		m.root = &node{ino: machine.Root, typ: machine.TypeDir, mode: 0o777, links: 2, entries: map[string]*node{}}
		m.root.parent = m.root
		if rapid.Bool().Draw(t, "trash") {
			m.setTrash(testKeep)
			m.trash = []removed{}
		}
		for range rapid.IntRange(0, 10).Draw(t, "before") {
			m.make(t)
		}
		c := newCopying(m.env, func() *node { return copyTree(m.root, map[*node]*node{}) })
		copied := &model{env: c.to}
		compare := func(t *rapid.T) {
			m.check(t)
			if was, some := c.shown(t); some {
				copied.comparePast(t, was, copied.attr(machine.Root))
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"make": m.make, "make more": m.make, "link": m.link, "remove": m.remove, "rename": m.rename,
			"chmod": m.chmod, "chown": m.chown, "snapshot": m.snapshot, "delete snapshot": m.forget, "restore": m.restore,
			"copy": c.step, "copy more": c.step, "copy much": func(t *rapid.T) { repeat(t, c.step) }, "lag": c.lag, "reap": func(*rapid.T) { c.to.reap() }, "": compare,
		})
		was, some := c.shown(t)
		c.release(t)
		if some {
			copied.comparePast(t, was, copied.attr(machine.Root))
		}
		copied.first = copied.session("host")
		dir := copied.env.make(machine.Root, "new", machine.TypeDir, 0o777)
		copied.env.make(dir, "f", machine.TypeFile, 0o666)
		copied.audit()
	})
}

// TestReplicaDataModel has workers that die copy files whose bytes change.
func TestReplicaDataModel(t *testing.T) {
	setRapid(t, "25", "50")
	rapid.Check(t, func(t *rapid.T) {
		m := &dataModel{env: newEnvInAnyLayout(t), past: map[string][]frozen{}}
		m.create(t)
		c := newCopying(m.env, func() (files []frozen) {
			for _, f := range m.files {
				files = append(files, frozen{f, f.size, len(f.edits)})
			}
			return files
		})
		compare := func(t *rapid.T) {
			was, some := c.shown(t)
			if some {
				require.Len(t, c.to.names(machine.Root), len(was))
			}
			for _, f := range was {
				(&dataModel{env: c.to}).compare(t, f.dataFile, f.ino, f.size, f.age)
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"create": m.create, "write": m.write, "append": m.append, "truncate": m.truncate,
			"punch": m.punch, "shift": m.shift, "copy range": m.copy, "compact": m.compact, "remove": m.removeFile,
			"relocate": m.relocate, "index replica": func(*rapid.T) { c.to.compactAll() },
			"snapshot": m.snapshot, "delete snapshot": m.forget, "restore": m.restore,
			"copy": c.step, "copy much": func(t *rapid.T) { repeat(t, c.step) }, "lag": c.lag, "reap": func(*rapid.T) { c.to.reap() }, "": compare,
		})
		was, _ := c.shown(t)
		c.release(t)
		c.was = map[machine.SnapshotID][]frozen{0: was}
		compare(t)
		for _, f := range was {
			c.to.first = c.to.session("host")
			require.NoError(t, c.to.remove(machine.Root, f.name, false))
		}
		c.to.reap()
		c.to.audit()
	})
}

func repeat(t *rapid.T, f func(*rapid.T)) {
	for range 10 {
		f(t)
	}
}
