package control

import (
	"context"
	"log/slog"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

var sealed = Encrypt{On: true}

// filled makes a plain volume with a page in each of n chunks, so that a copy takes a
// step for each 256 of them.
func (e *env) filled(n int) *Volume {
	v := e.volume(alice, "", uint32(1+n/256))
	d, err := e.host.Open(ctx, v.ID)
	require.NoError(e.t, err)
	defer d.Close()
	for i := range n {
		p := arena.Get(4096)
		p[0], p[1] = byte(i), 1+byte(i>>8)
		require.NoError(e.t, d.Write(ctx, p, int64(i)*machine.ChunkSize+rand.Int64N(1000)*4096, false))
	}
	return v
}

// scattered makes a plain snapshot that has the same, in small blobs.
func (e *env) scattered(n int) *Snapshot {
	s, err := e.StartSnapshot(ctx, alice, catalog.SnapshotID{}, Encrypt{}, &machine.StartSnapshot{Size: uint32(1 + n/256)})
	require.NoError(e.t, err)
	const some = 20
	for at := 0; at < n; at += some {
		b := e.mem.Buffer(some * machine.PageSize)
		f := &machine.Flush{Branch: s.Branch}
		for i := range some {
			b[i*machine.PageSize], b[i*machine.PageSize+1] = byte(at+i), 1+byte((at+i)>>8)
			f.Chunks = append(f.Chunks, machine.ChunkRuns{Chunk: uint32(at + i), Runs: []machine.Run{{Page: rand.IntN(256), Pages: 1, Off: i}}})
		}
		placed, err := crypt.Pages{}.Put(ctx, e.mem, s.ID.Family, store.ClassStandard, b, nil)
		require.NoError(e.t, err)
		e.mem.FreeBuffer(b)
		f.Blobs = []store.Placed{placed}
		for i := range f.Chunks {
			f.Chunks[i].Runs[0].Blob = placed.Ref
		}
		_, err = e.Service.families.Flush(ctx, s.ID.Family, f)
		require.NoError(e.t, err)
	}
	s, err = e.CompleteSnapshot(ctx, alice, s.ID, n, nil)
	require.NoError(e.t, err)
	return s
}

// same requires that two snapshots have the same blocks. It reads some of them.
func (e *env) same(a, b catalog.SnapshotID) {
	e.t.Helper()
	want, err := e.Blocks(ctx, alice, a, 0, 10000)
	require.NoError(e.t, err)
	got, err := e.Blocks(ctx, alice, b, 0, 10000)
	require.NoError(e.t, err)
	require.True(e.t, slices.Equal(want.Blocks, got.Blocks), "holes stay holes")
	p, q := make([]byte, machine.BlockSize), make([]byte, machine.BlockSize)
	for i := 0; i < len(got.Blocks); i += 7 {
		x := got.Blocks[i]
		require.NoError(e.t, e.ReadBlock(ctx, alice, a, x.Index, p))
		require.NoError(e.t, e.ReadBlock(ctx, alice, b, x.Index, q))
		require.True(e.t, string(p) == string(q), "block %d", x.Index)
	}
}

// blobs returns how many blobs are referred to, once all is swept.
func (e *env) blobs() int {
	e.sleep(2 * time.Hour)
	require.NoError(e.t, e.Tidy(ctx))
	for _, ns := range e.families() {
		for more := true; more; {
			p, err := e.Service.families.Sweep(ctx, ns)
			require.NoError(e.t, err)
			more = p.More
		}
	}
	return e.mem.Stats().Referenced
}

func (e *env) families() []store.NS {
	all, err := e.catalog.Families(ctx, Operator, false)
	require.NoError(e.t, err)
	return all
}

// TestEncryptWhatExists makes encrypted things of a plain volume.
func TestEncryptWhatExists(t *testing.T) {
	e := newEnv(t)
	v := e.filled(300)
	snap := e.Complete(ctx, alice, e.snapshot(alice, v))
	copied, err := e.CopySnapshot(ctx, alice, snap.ID, "", sealed, machine.SnapshotAttributes{Description: "d"})
	require.NoError(t, err)
	require.Equal(t, machine.SnapshotPending, copied.State)
	require.Equal(t, "d", copied.Description)
	ofSnapshot, err := e.Create(ctx, alice, &CreateVolume{Name: "one", Snapshot: snap.ID, Encrypt: sealed, Attributes: gibs(5)})
	require.NoError(t, err)
	require.Equal(t, machine.VolumeCreating, ofSnapshot.State)
	require.Contains(t, e.volumes(alice, machine.VolumeActive, catalog.VolumeID{}), ofSnapshot.ID)
	clone, err := e.Create(ctx, alice, &CreateVolume{Name: "two", Volume: v.ID, Encrypt: sealed, Alike: true})
	require.NoError(t, err)
	_, err = e.TakeSnapshot(ctx, alice, clone.ID, "", machine.SnapshotAttributes{})
	requireFails(t, err, store.KindConflict, machine.ReasonState)
	requireFails(t, e.ReadBlock(ctx, alice, copied.ID, 0, make([]byte, machine.BlockSize)), store.KindConflict, machine.ReasonState)

	require.NoError(t, e.DeleteSnapshot(ctx, alice, snap.ID, 0), "the copies go on")
	e.copyAll(ctx)
	base := e.Complete(ctx, alice, e.snapshot(alice, v))
	e.same(base.ID, copied.ID)
	for _, x := range []*Volume{ofSnapshot, clone} {
		x, err := e.Volume(ctx, alice, x.ID)
		require.NoError(t, err)
		require.Equal(t, machine.VolumeActive, x.State)
		require.True(t, x.Encryption.On())
		e.same(base.ID, e.Complete(ctx, alice, e.snapshot(alice, x)).ID)
	}
	require.Equal(t, snap.ID.Number, ofSnapshot.Copy.Source)
	require.Len(t, e.families(), 4, "with a data key each")
	require.Len(t, e.snapshots(Operator, false), 4, "what was held is let go")
}

// TestOwnDataKey: who copies another user's snapshot under a key of his own gets a data key
// of his own.
func TestOwnDataKey(t *testing.T) {
	e := newEnv(t)
	_, err := e.keys.Create(ctx, kms.Spec{Alias: "alices"})
	require.NoError(t, err)
	his, err := e.keys.Create(ctx, kms.Spec{Alias: "bobs"})
	require.NoError(t, err)
	plain := e.scattered(20)
	first, err := e.CopySnapshot(ctx, alice, plain.ID, "", Encrypt{On: true, Key: "alias/alices"}, machine.SnapshotAttributes{})
	require.NoError(t, err)
	e.copyAll(ctx)
	require.NoError(t, e.Share(ctx, alice, first.ID, &machine.ShareSnapshot{Add: []string{bob}}))
	second, err := e.CopySnapshot(ctx, bob, first.ID, "", Encrypt{On: true, Key: "alias/bobs"}, machine.SnapshotAttributes{})
	require.NoError(t, err)
	require.NotEqual(t, first.ID.Family, second.ID.Family)
	require.Equal(t, his.ID, second.Encryption.KeyID)
	e.copyAll(ctx)
	require.NoError(t, e.Share(ctx, bob, second.ID, &machine.ShareSnapshot{Add: []string{alice}}))
	e.same(plain.ID, second.ID)

	anew := Encrypt{On: true, NewDataKey: true}
	third, err := e.CopySnapshot(ctx, alice, first.ID, "", anew, machine.SnapshotAttributes{})
	require.NoError(t, err)
	require.NotEqual(t, first.ID.Family, third.ID.Family)
	e.copyAll(ctx)
	e.same(plain.ID, third.ID)
	anew.On = false
	_, err = e.CopySnapshot(ctx, alice, first.ID, "", anew, machine.SnapshotAttributes{})
	requireFails(t, err, store.KindInvalid, "")
}

// TestCopiesEndEarly has keys disabled and things deleted while they are copied.
func TestCopiesEndEarly(t *testing.T) {
	e := newEnv(t)
	snap := e.scattered(300)
	before := e.blobs()
	begin := func() *Snapshot {
		s, err := e.CopySnapshot(ctx, alice, snap.ID, "", sealed, machine.SnapshotAttributes{})
		require.NoError(t, err)
		more, err := e.copyBlob(ctx, catalog.VolumeID{Family: s.ID.Family, Branch: s.Copy.Branch})
		require.NoError(t, err)
		require.True(t, more)
		s, err = e.Snapshot(ctx, alice, s.ID)
		require.NoError(t, err)
		require.Equal(t, 85, s.Copy.Percent())
		return s
	}
	gone := begin()
	require.NoError(t, e.DeleteSnapshot(ctx, alice, gone.ID, 0))
	e.copyAll(ctx)
	require.Equal(t, before, e.blobs())

	failed := begin()
	_, err := e.keys.Disable(ctx, failed.Encryption.KeyID)
	require.NoError(t, err)
	e.copyAll(ctx)
	failed, err = e.Snapshot(ctx, alice, failed.ID)
	require.NoError(t, err)
	require.Equal(t, machine.SnapshotPending, failed.State)
	require.Contains(t, failed.Copy.Failed, kms.ReasonKeyState)
	require.Equal(t, []catalog.SnapshotID{snap.ID, failed.ID}, e.snapshots(Operator, false), "nothing is held any more")
	require.NoError(t, e.DeleteSnapshot(ctx, alice, failed.ID, 0))
	require.Equal(t, before, e.blobs())
}

// mortal is the store of a process that dies at its n-th call: at even ones before they
// take effect, at odd ones behind.
type mortal struct {
	store.Store
	left int
	dead bool
}

func (m *mortal) call(f func() error) error {
	if !m.dead && m.left > 1 {
		m.left -= 2
		return f()
	}
	if !m.dead && m.left == 1 {
		_ = f()
	}
	m.dead = true
	return store.Errorf(store.KindUnavailable, "call", "the process is dead")
}

func (m *mortal) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) (b []byte, err error) {
	return b, m.call(func() error { b, err = m.Store.Do(ctx, ns, key, cmd, placed...); return err })
}

func (m *mortal) Put(ctx context.Context, owner store.Owner, class store.Class, b []byte) (p store.Placed, err error) {
	return p, m.call(func() error { p, err = m.Store.Put(ctx, owner, class, b); return err })
}

func (m *mortal) CreateName(ctx context.Context, n store.Name) (out store.Name, err error) {
	return out, m.call(func() error { out, err = m.Store.CreateName(ctx, n); return err })
}

func (m *mortal) ReadName(ctx context.Context, kind store.NameKind, name string) (n store.Name, err error) {
	return n, m.call(func() error { n, err = m.Store.ReadName(ctx, kind, name); return err })
}

// TestCopiesOutliveProcesses lets the process that makes a copy die at every call that it
// makes. Who was told of the copy gets it from another process; nothing else is left.
func TestCopiesOutliveProcesses(t *testing.T) {
	e := newEnv(t)
	snap := e.scattered(300)
	_, err := e.Key(ctx, alice, "")
	require.NoError(t, err)
	before := e.blobs()
	told := 0
	for calls := 0; ; calls++ {
		m := &mortal{Store: e.mem, left: calls}
		p := New(Config{Store: m, Keys: e.keys, Host: e.host, Logger: slog.New(slog.DiscardHandler)})
		s, err := p.CopySnapshot(ctx, alice, snap.ID, "", sealed, machine.SnapshotAttributes{})
		p.copyAll(ctx)
		if err == nil {
			told++
			if now, err := e.Snapshot(ctx, alice, s.ID); m.dead && now.State == machine.SnapshotPending {
				require.NoError(t, err)
				_, err = e.Blocks(ctx, alice, s.ID, 0, 1)
				requireFails(t, err, store.KindConflict, machine.ReasonState)
			}
		}
		require.NoError(t, e.Tidy(ctx))
		e.copyAll(ctx)
		if err == nil {
			e.same(snap.ID, s.ID)
		}
		for _, id := range e.snapshots(alice, false) {
			if id != snap.ID {
				require.NoError(t, e.DeleteSnapshot(ctx, alice, id, 0))
			}
		}
		require.Equal(t, before, e.blobs(), "after %d calls", calls)
		require.Equal(t, []catalog.SnapshotID{snap.ID}, e.snapshots(Operator, false))
		if !m.dead {
			break
		}
	}
	require.Greater(t, told, 5)
}

// TestCopiersMeet has two processes work at one copy: one of them leaves it to the other.
func TestCopiersMeet(t *testing.T) {
	e := newEnv(t)
	snap := e.scattered(600)
	same, err := e.CopySnapshot(ctx, alice, snap.ID, "", Encrypt{}, machine.SnapshotAttributes{})
	require.NoError(t, err)
	s, err := e.CopySnapshot(ctx, alice, snap.ID, "", sealed, machine.SnapshotAttributes{})
	require.NoError(t, err)
	to := catalog.VolumeID{Family: s.ID.Family, Branch: s.Copy.Branch}
	meeting := &meeting{Store: e.mem}
	slow := New(Config{Store: meeting, Keys: e.keys, Host: e.host, Logger: slog.New(slog.DiscardHandler)})
	meeting.atPut = func() {
		more, err := e.copyBlob(ctx, to)
		require.NoError(t, err)
		require.True(t, more)
	}
	more, err := slow.copyBlob(ctx, to)
	require.NoError(t, err)
	require.False(t, more)
	require.NoError(t, e.DeleteSnapshot(ctx, alice, snap.ID, 0))
	e.blobs() // what time and deletions let go
	e.copyAll(ctx)
	e.same(same.ID, s.ID)
}

// meeting is a store in which something happens right before a blob is made.
type meeting struct {
	store.Store
	atPut   func()
	classes []store.Class // of the blobs
}

func (m *meeting) Put(ctx context.Context, owner store.Owner, class store.Class, b []byte) (store.Placed, error) {
	if m.classes = append(m.classes, class); m.atPut != nil {
		m.atPut()
	}
	return m.Store.Put(ctx, owner, class, b)
}

// TestArchive moves a snapshot that shares its data with a volume.
func TestArchive(t *testing.T) {
	e := newEnv(t)
	v := e.filled(300)
	snap := e.Complete(ctx, alice, e.snapshot(alice, v))
	reference := e.Complete(ctx, alice, e.snapshot(alice, v))
	before := e.blobs()
	m := &meeting{Store: e.mem}
	p := New(Config{Store: m, Keys: e.keys, Host: e.host, Logger: slog.New(slog.DiscardHandler)})

	s, err := p.Archive(ctx, alice, snap.ID)
	require.NoError(t, err)
	require.Equal(t, machine.ArchivalInProgress, s.Tier.Status)
	e.same(reference.ID, snap.ID)
	p.copyAll(ctx)
	require.Equal(t, []store.Class{store.ClassEconomy, store.ClassEconomy}, m.classes)
	require.Equal(t, before+2, e.blobs(), "a full copy")
	err = e.ReadBlock(ctx, alice, snap.ID, 0, make([]byte, machine.BlockSize))
	requireFails(t, err, store.KindConflict, machine.ReasonArchived)
	s, err = e.Snapshot(ctx, alice, snap.ID)
	require.NoError(t, err)
	require.Equal(t, v.ID, s.Volume())

	_, err = p.Unarchive(ctx, alice, snap.ID, 1)
	require.NoError(t, err)
	require.NoError(t, e.Tidy(ctx))
	e.copyAll(ctx) // by another process
	e.same(reference.ID, snap.ID)
	require.Equal(t, before+4, e.blobs())
	e.sleep(24 * time.Hour)
	require.Equal(t, before+2, e.blobs(), "the archive still has it")
	_, err = p.Unarchive(ctx, alice, snap.ID, 0)
	require.NoError(t, err)
	p.copyAll(ctx)
	e.same(reference.ID, snap.ID)
	require.NoError(t, e.DeleteSnapshot(ctx, alice, snap.ID, 0))
	require.Equal(t, before, e.blobs())
}
