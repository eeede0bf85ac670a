package control

import (
	"bytes"
	"crypto/sha256"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// put stores a block that is full of one byte.
func (e *env) put(id catalog.SnapshotID, index uint32, fill byte) error {
	p := e.BlockBuffer()
	defer e.FreeBlock(p)
	copy(p, bytes.Repeat([]byte{fill}, len(p)))
	return e.PutBlock(ctx, alice, id, index, p)
}

// first returns the first byte of each of n blocks, which are the same throughout.
func (e *env) first(id catalog.SnapshotID, n int) (all []byte) {
	p := make([]byte, machine.BlockSize)
	for i := range n {
		require.NoError(e.t, e.ReadBlock(ctx, alice, id, uint32(i), p))
		require.Equal(e.t, bytes.Repeat(p[:1], len(p)), p)
		all = append(all, p[0])
	}
	return all
}

func indexes(p *machine.Blocks) (all []uint32) {
	for _, b := range p.Blocks {
		all = append(all, b.Index)
	}
	return all
}

// TestUpload puts blocks into a snapshot and into a child of it, in any order and
// over each other.
func TestUpload(t *testing.T) {
	e := newEnv(t)
	start := func(parent catalog.SnapshotID) *Snapshot {
		s, err := e.StartSnapshot(ctx, alice, parent, Encrypt{}, &machine.StartSnapshot{Size: 1})
		require.NoError(t, err)
		return s
	}
	s := start(catalog.SnapshotID{})
	for i, fill := range []byte{1, 2, 3} {
		require.NoError(t, e.put(s.ID, uint32(9-i), fill))
	}
	require.NoError(t, e.put(s.ID, 8, 5))
	requireFails(t, e.put(s.ID, 2048, 1), store.KindInvalid, machine.ReasonRuns)
	requireFails(t, e.PutBlock(ctx, bob, s.ID, 1, nil), store.KindNotFound, machine.ReasonSnapshot)
	_, err := e.CompleteSnapshot(ctx, alice, s.ID, 4, nil)
	requireFails(t, err, store.KindInvalid, "")
	_, err = e.CompleteSnapshot(ctx, alice, s.ID, 3, make([]byte, 32))
	requireFails(t, err, store.KindInvalid, "")
	sum := sha256.New()
	for _, fill := range []byte{3, 5, 1} {
		one := sha256.Sum256(bytes.Repeat([]byte{fill}, machine.BlockSize))
		sum.Write(one[:])
	}
	for range 2 {
		done, err := e.CompleteSnapshot(ctx, alice, s.ID, 3, sum.Sum(nil))
		require.NoError(t, err)
		require.Equal(t, machine.SnapshotCompleted, done.State)
	}
	requireFails(t, e.put(s.ID, 1, 1), store.KindConflict, machine.ReasonState)
	require.Equal(t, []byte{0, 0, 0, 0, 0, 0, 0, 3, 5, 1, 0}, e.first(s.ID, 11))

	child := start(s.ID)
	require.NoError(t, e.put(child.ID, 8, 9))
	require.NoError(t, e.put(child.ID, 20, 0))
	_, err = e.CompleteSnapshot(ctx, alice, child.ID, 2, nil)
	require.NoError(t, err)
	require.Equal(t, []byte{0, 0, 0, 0, 0, 0, 0, 3, 9, 1, 0}, e.first(child.ID, 11))
	p, err := e.Blocks(ctx, alice, child.ID, 0, 100)
	require.NoError(t, err)
	require.Equal(t, []uint32{7, 8, 9, 20}, indexes(p))
	p, err = e.ChangedBlocks(ctx, alice, s.ID, child.ID, 0, 100)
	require.NoError(t, err)
	require.Equal(t, []uint32{8, 20}, indexes(p))

	other := start(catalog.SnapshotID{})
	_, err = e.CompleteSnapshot(ctx, alice, other.ID, 0, nil)
	require.NoError(t, err)
	_, err = e.ChangedBlocks(ctx, alice, other.ID, child.ID, 0, 100)
	requireFails(t, err, store.KindInvalid, machine.ReasonUnrelated)
	requireFails(t, e.ReadBlock(ctx, bob, s.ID, 0, nil), store.KindNotFound, machine.ReasonSnapshot)
	v, err := e.Create(ctx, alice, &CreateVolume{Snapshot: child.ID})
	require.NoError(t, err)
	require.EqualValues(t, 4*machine.BlockSize, v.Referenced())
}

// TestUploadTimesOut lets nobody come back to a snapshot that is being filled.
func TestUploadTimesOut(t *testing.T) {
	e := newEnv(t)
	start := func() *Snapshot {
		s, err := e.StartSnapshot(ctx, alice, catalog.SnapshotID{}, Encrypt{}, &machine.StartSnapshot{Token: "again", Size: 1, Timeout: 60})
		require.NoError(t, err)
		return s
	}
	s := start()
	state := func() machine.SnapshotState {
		require.NoError(t, e.Tidy(ctx))
		now, err := e.Snapshot(ctx, alice, s.ID)
		require.NoError(t, err)
		return now.State
	}
	for range 3 { // each block gives it another hour
		e.sleep(50 * time.Minute)
		require.NoError(t, e.put(s.ID, 0, 1))
	}
	e.sleep(59 * time.Minute)
	require.Equal(t, machine.SnapshotPending, state())
	e.sleep(time.Minute)
	require.Equal(t, machine.SnapshotFailed, state())
	requireFails(t, e.put(s.ID, 0, 1), store.KindConflict, machine.ReasonState)
	_, err := e.CompleteSnapshot(ctx, alice, s.ID, 1, nil)
	requireFails(t, err, store.KindConflict, machine.ReasonState)
	require.Eventually(t, func() bool { // the host frees it in the background
		f, err := machine.NewClient(e.mem).Family(ctx, s.ID.Family)
		return err == nil && f.Blobs == 0
	}, time.Minute, time.Millisecond)
	require.NotEqual(t, s.ID, start().ID, "the token is free")

	e.sleep(failedFor)
	require.NoError(t, e.Tidy(ctx))
	_, err = e.Snapshot(ctx, alice, s.ID)
	requireFails(t, err, store.KindNotFound, machine.ReasonSnapshot)
}

// TestChunks puts whole chunks, of which only pages that are not zeroes take space.
func TestChunks(t *testing.T) {
	e := newEnv(t)
	for _, want := range []Encrypt{{}, {On: true}} {
		s, err := e.StartSnapshot(ctx, alice, catalog.SnapshotID{}, want, &machine.StartSnapshot{Size: 1})
		require.NoError(t, err)
		chunk := make([]byte, machine.ChunkSize)
		for _, page := range []int{0, 1, 31, 32, 200, 255} {
			chunk[(page+1)*machine.PageSize-1] = byte(page%7 + 1)
		}
		put := func(chunk uint32, data []byte) error {
			p := e.ChunkBuffer()
			defer e.FreeBlock(p)
			copy(p, data)
			return e.PutChunk(ctx, alice, s.ID, chunk, p)
		}
		require.NoError(t, put(255, chunk))
		require.NoError(t, put(7, make([]byte, machine.ChunkSize)))
		requireFails(t, put(256, chunk), store.KindInvalid, machine.ReasonRuns)
		p, err := e.PutBlocks(ctx, alice, s.ID, 0, 100)
		require.NoError(t, err)
		require.Equal(t, []uint32{2040, 2041, 2046, 2047}, indexes(p))
		done, err := e.CompleteSnapshot(ctx, alice, s.ID, 4, nil)
		require.NoError(t, err)
		require.EqualValues(t, 6*machine.PageSize, done.FullSize())
		_, err = e.PutBlocks(ctx, alice, s.ID, 0, 100)
		requireFails(t, err, store.KindConflict, machine.ReasonState)

		got := make([]byte, machine.ChunkSize)
		require.NoError(t, e.ReadBlock(ctx, alice, s.ID, 2040, got))
		require.True(t, bytes.Equal(chunk, got))
	}
}
