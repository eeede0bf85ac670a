package host

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

const page16k = machine.PageSize

// contents reads the first n bytes of a volume.
func contents(t *testing.T, p *process, id catalog.VolumeID, n int) []byte {
	d, err := p.Open(t.Context(), id)
	require.NoError(t, err)
	defer d.Close()
	return bytesOf(t, d, n)
}

func bytesOf(t *testing.T, d Device, n int) []byte {
	b := make([]byte, n)
	var holes nbd.Holes
	require.NoError(t, d.Read(t.Context(), b, 0, &holes))
	require.NoError(t, holes.Fill(b))
	return b
}

// write writes bytes into pages of a volume and flushes them into blobs.
func write(t *testing.T, p *process, id catalog.VolumeID, with byte, pages ...int) {
	d, err := p.Open(t.Context(), id)
	require.NoError(t, err)
	defer d.Close()
	for _, at := range pages {
		fill(t, d, int64(at)*page16k, page16k, with)
	}
	require.NoError(t, p.Release(t.Context(), id))
}

// every returns the pages from a to b, each step-th.
func every(a, b, step int) (out []int) {
	for ; a < b; a += step {
		out = append(out, a)
	}
	return out
}

// TestTidyKeepsContents makes blobs sparse and clones deep, with snapshots that need old
// versions, and wants that to end and no byte to change.
func TestTidyKeepsContents(t *testing.T) {
	w := newWorld(t, 1)
	w.journals.SetFaults(nil)
	a := w.start("a")
	defer func() { require.NoError(t, a.Close()) }()
	ctx, rows := t.Context(), machine.NewClient(w.store)
	id := w.create(machine.Spec{Size: 1})
	write(t, a, id, 1, every(0, 300, 1)...)
	n, err := a.Snapshot(ctx, id, &machine.CreateSnapshot{})
	require.NoError(t, err)
	write(t, a, id, 2, every(0, 300, 1)...)
	write(t, a, id, 3, every(50, 300, 1)...)

	deep := id
	for range 10 {
		b, err := a.Clone(ctx, deep, &machine.CreateVolume{})
		require.NoError(t, err)
		require.NoError(t, a.Release(ctx, deep))
		deep.Branch = b
		write(t, a, deep, 5, int(b))
	}
	const size = 300 * page16k
	before, beforeDeep := contents(t, a, id, size), contents(t, a, deep, size)
	snap, err := a.OpenSnapshot(ctx, catalog.SnapshotID{Family: id.Family, Number: n})
	require.NoError(t, err)
	require.Equal(t, bytes.Repeat([]byte{1}, size), bytesOf(t, snap, size))

	sparseNow := func() int {
		p, err := rows.Sparse(ctx, id.Family, store.BlobID{}, 40, 100)
		require.NoError(t, err)
		return len(p.Blobs)
	}
	require.NotZero(t, sparseNow())
	require.NoError(t, a.Release(ctx, id)) // an owner would rewrite the blobs itself, later
	require.NoError(t, a.Release(ctx, deep))
	_, untidy := a.tidyFamily(ctx, id.Family)
	require.NoError(t, untidy)
	require.Zero(t, sparseNow())
	row, err := rows.Volume(ctx, deep.Family, deep.Branch)
	require.NoError(t, err)
	require.LessOrEqual(t, row.Volume.Depth, uint32(machine.FlattenDepth))
	require.NoError(t, w.store.Audit())

	b := w.start("b") // which has nothing in its cache
	defer func() { require.NoError(t, b.Close()) }()
	require.Equal(t, before, contents(t, b, id, size))
	require.Equal(t, beforeDeep, contents(t, b, deep, size))
	snap, err = b.OpenSnapshot(ctx, catalog.SnapshotID{Family: id.Family, Number: n})
	require.NoError(t, err)
	require.Equal(t, bytes.Repeat([]byte{1}, size), bytesOf(t, snap, size))
}

// TestDeletedVolumesAreFreed deletes a volume, and says so.
func TestDeletedVolumesAreFreed(t *testing.T) {
	w := newWorld(t, 1)
	a := w.start("a")
	defer func() { require.NoError(t, a.Close()) }()
	id := w.create(machine.Spec{Size: 1})
	write(t, a, id, 1, 1, 2, 3)
	require.NotZero(t, w.store.Stats().Referenced)
	require.NoError(t, a.rows.DeleteVolume(t.Context(), id.Family, &machine.DeleteVolume{Branch: id.Branch}))
	a.Tidy(id.Family)
	require.Eventually(t, func() bool { return w.store.Stats().Referenced == 0 }, patienceOfTests, tick)
}

// TestOneProcessTidies deletes a volume without a word, as a process does that dies
// behind the command: one of the others frees it within the hour.
func TestOneProcessTidies(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, _ catalog.VolumeID, p [3]*process) {
		family, err := catalog.New(w.store).CreateFamily(t.Context(), "o", "")
		require.NoError(t, err)
		id := catalog.VolumeID{Family: family.NS}
		id.Branch, err = p[0].rows.CreateVolume(t.Context(), id.Family, &machine.CreateVolume{Attributes: machine.Attributes{Spec: gp3}})
		require.NoError(t, err)
		write(t, p[0], id, 1, 1, 2, 3)
		before := w.store.Stats().Referenced
		require.NoError(t, p[0].rows.DeleteVolume(t.Context(), id.Family, &machine.DeleteVolume{Branch: id.Branch}))
		p[0].kill()
		time.Sleep(time.Hour)
		require.Less(t, w.store.Stats().Referenced, before)
	})
}

// TestLeftSegmentsAreDropped has a holder that is down while an owner drops a segment,
// and that the volume goes on to use.
func TestLeftSegmentsAreDropped(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		ctx, l := t.Context(), store.Log{NS: id.Family, Num: uint32(id.Branch)}
		segments := func() (first, n uint32) {
			row, err := p[1].rows.Volume(ctx, id.Family, id.Branch)
			require.NoError(t, err)
			held, err := w.journals.Fence(ctx, 1, l, row.Volume.Epoch)
			require.NoError(t, err)
			for _, s := range held {
				if s.Number < row.Segments[0].Number {
					n++
				}
			}
			return row.Segments[0].Number, n
		}
		d := open(t, p[0], id)
		defer d.Close()
		require.NoError(t, stamp(ctx, d, 0, 2))
		first, left := segments()
		require.Zero(t, left)
		w.journals.Kill(1)
		require.NoError(t, stamp(ctx, d, 0, 3))
		time.Sleep(time.Minute) // the log goes on elsewhere, and is flushed
		w.journals.Start(1)
		require.NoError(t, stamp(ctx, d, 0, 4))
		time.Sleep(time.Second)
		now, left := segments()
		require.Greater(t, now, first)
		require.NotZero(t, left)

		p[1].changed.add(id.Family)
		require.NoError(t, p[1].dropChangedLogs(ctx))
		_, left = segments()
		require.Zero(t, left)
		require.NoError(t, stamp(ctx, d, 0, 5))
		p[0].kill()
		other := open(t, p[1], id)
		defer other.Close()
		requireNumber(t, other, 0, 5)
	})
}

// TestLeftLogsAreDropped has a holder that is down while a volume gives its journal
// up, and while another one is deleted.
func TestLeftLogsAreDropped(t *testing.T) {
	w := newWorld(t, 1)
	w.journals.SetFaults(nil)
	a := w.start("a")
	defer func() { require.NoError(t, a.Close()) }()
	ctx := t.Context()
	ids := []catalog.VolumeID{w.create(machine.Spec{Size: 1}), w.create(machine.Spec{Size: 1}), w.create(machine.Spec{Size: 1})}
	for _, id := range ids {
		d, err := a.Open(ctx, id)
		require.NoError(t, err)
		fill(t, d, 0, page16k, 1)
		require.NoError(t, d.Flush(ctx))
		d.Close()
	}
	logs := func() (n int) {
		for _, h := range w.journals.Holders() {
			list, err := w.journals.Logs(ctx, h, store.Log{}, 100)
			require.NoError(t, err)
			n += len(list)
		}
		return n
	}
	all := logs()
	require.GreaterOrEqual(t, all, 6)
	w.journals.Kill(1)
	w.journals.Kill(2)
	require.NoError(t, a.Release(ctx, ids[0]))
	require.NoError(t, a.Release(ctx, ids[1]))
	require.NoError(t, a.rows.DeleteVolume(ctx, ids[0].Family, &machine.DeleteVolume{Branch: ids[0].Branch}))
	w.journals.Start(1)
	w.journals.Start(2)
	left := logs()
	require.NoError(t, a.dropOrphanLogs(ctx))
	require.Less(t, logs(), left)
	for _, h := range w.journals.Holders() {
		list, err := w.journals.Logs(ctx, h, store.Log{}, 100)
		require.NoError(t, err)
		for _, l := range list {
			row, err := a.rows.Volume(ctx, l.NS, machine.Branch(l.Num))
			require.NoError(t, err, "of a deleted volume nothing is left")
			held, err := w.journals.Fence(ctx, h, l, row.Volume.Epoch)
			require.NoError(t, err)
			require.True(t, len(held) == 0 || l.Num == uint32(ids[2].Branch), "only the volume that is in use has a journal")
		}
	}
	require.Equal(t, byte(1), contents(t, a, ids[2], 1)[0])
	require.Equal(t, byte(1), contents(t, a, ids[1], 1)[0])
}
