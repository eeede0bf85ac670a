package machine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// TestDirectWritesAreKept goes over days: a blob that a journal may name stays until that is
// flushed, or the volume gone, and no other orphan does (invariant 3).
func TestDirectWritesAreKept(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	epoch := e.volume(b).Epoch
	day := func() (blobs int) {
		e.now = e.now.Add(25 * time.Hour)
		_, err := e.s.Collect()
		require.NoError(t, err)
		return e.s.Stats().Fresh
	}
	_, err := e.c.Register(ctx, e.ns, &Register{Branch: b, Epoch: epoch, Segments: [][]uint32{{1, 2, 3}}})
	require.NoError(t, err)
	e.blob(1)
	require.Zero(t, day(), "no journal names blobs")

	e.blob(1)
	e.now = e.now.Add(time.Minute)
	named := e.blob(1)
	require.NoError(t, e.c.Direct(ctx, e.ns, &Direct{b, epoch, named.Blob.Created()}))
	require.Equal(t, 1, day())
	require.NoError(t, e.c.Renew(ctx, e.ns, &Renew{Branch: b, Epoch: epoch}))
	require.Equal(t, 1, day(), "there is an open segment")
	require.NoError(t, e.c.DeleteVolume(ctx, e.ns, &DeleteVolume{Branch: b, Retain: 9}))
	require.Equal(t, 1, day(), "it can be restored")
	require.NoError(t, e.c.Restore(ctx, e.ns, &Restore{Branch: b}))

	epoch = e.claim(b).Volume.Epoch
	require.NoError(t, e.c.Seal(ctx, e.ns, &Seal{Branch: b, Epoch: epoch, Number: 1, End: 5}))
	require.NoError(t, e.c.Renew(ctx, e.ns, &Renew{Branch: b, Epoch: epoch}))
	require.Equal(t, 1, day(), "the segment has records that are not flushed")
	epoch = e.claim(b).Volume.Epoch
	_, err = e.c.Flush(ctx, e.ns, &Flush{Branch: b, Epoch: epoch, Upto: 5})
	require.NoError(t, err)
	require.Equal(t, 1, day(), "the owner may name it still")
	require.NoError(t, e.c.Direct(ctx, e.ns, &Direct{b, epoch, named.Blob.Created() + 1}))
	require.Zero(t, day())

	e.blob(1)
	require.Equal(t, 1, day())
	require.NoError(t, e.c.Renew(ctx, e.ns, &Renew{Branch: b, Epoch: epoch}))
	require.Zero(t, day(), "the journal is flushed, and nobody writes")

	other := e.create(1)
	require.NoError(t, e.c.Direct(ctx, e.ns, &Direct{other, e.volume(other).Epoch, 0}))
	e.blob(1)
	require.Equal(t, 1, day())
	e.deleteVolume(other)
	require.Zero(t, day())
	e.audit()
}

// TestReplacedBlobsAreLetGo has blobs of entries that were written over before they were
// flushed: they go with the flush.
func TestReplacedBlobsAreLetGo(t *testing.T) {
	e := newEnv(t)
	b := e.create(1)
	old, now := e.blob(2), e.blob(2)
	f := &Flush{
		Branch: b, Epoch: e.volume(b).Epoch, Upto: 2, Blobs: []store.Placed{old, now},
		Chunks: []ChunkRuns{{0, []Run{{Page: 0, Pages: 2, Blob: now.Ref}}}},
	}
	_, err := e.c.Flush(ctx, e.ns, f)
	require.NoError(t, err)
	gc := e.s.GC()
	require.Len(t, gc, 1)
	require.Equal(t, old.Ref, gc[0].Ref)
	require.Len(t, e.read(Target{Branch: b}), 2)
	e.audit()
}
