package disk

import (
	"encoding/hex"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

const scrubbedLen = 70_000 // three fit a segment, and deleting one punches a hole

// scrubBench returns a disk with three segments. The shards are in the order of their
// places, which is not that of the index.
func scrubBench(t *testing.T) (b *bench, ids []ShardID) {
	b = newBench(t)
	t.Cleanup(b.close)
	for i := range uint32(9) {
		id := ShardID{Blob: blob(1+i%4, 20-i)}
		require.NoError(t, b.write(id, content(id, scrubbedLen, 0)))
		ids = append(ids, id)
	}
	return b, ids
}

func (b *bench) step() int64 {
	n, err := b.d.Scrub(bg)
	require.NoError(b.t, err)
	return n
}

// scrub completes a pass and returns the bytes that it took.
func (b *bench) scrub() (n int64) {
	require.NoError(b.t, b.d.BeginPass(false))
	for b.d.Pass().Running {
		n += b.step()
	}
	require.Equal(b.t, b.d.Pass().Total, b.d.Pass().Done)
	return n
}

func (b *bench) findings() []Finding {
	all, _, err := b.d.Findings(0)
	require.NoError(b.t, err)
	return all
}

func TestScrubFindsDamage(t *testing.T) {
	flip := func(b *bench, p place) { b.fs.Flip(segmentName(p.seg), int64(p.off)+5) }
	for cause, c := range map[Cause]struct {
		at   func(shardRow) uint32
		harm func(*bench, place)
	}{
		CauseHeader:     {func(shardRow) uint32 { return 0 }, flip},
		CauseChecksum:   {func(r shardRow) uint32 { return uint32(r.hdr) + 4*BlockSize }, flip},
		CauseSums:       {func(r shardRow) uint32 { return uint32(r.hdr) + r.dataLen }, flip},
		CauseUnreadable: {func(shardRow) uint32 { return 2 * pageSize }, func(b *bench, p place) { b.fs.Break(segmentName(p.seg), int64(p.off)) }},
		CauseTruncated: {func(shardRow) uint32 { return 999 }, func(b *bench, p place) {
			require.NoError(b.t, b.d.segs.all()[p.seg-1].file.Truncate(int64(p.off)))
		}},
	} {
		t.Run(cause.String(), func(t *testing.T) {
			b, ids := scrubBench(t)
			id, row := ids[5], b.rowOf(ids[5])
			at := place{row.seg, row.off + c.at(row)}
			c.harm(b, at)
			b.scrub()
			b.scrub()
			_, _, err := b.d.Describe(id)
			require.Equal(t, cause == CauseHeader, err != nil, "the owner is known while the header is sound: %v", err)
			want := Finding{fault: fault{at, cause}, Shard: id, By: ByScrub, At: b.now, Open: true}
			require.Equal(t, []Finding{want}, b.findings())
			require.Equal(t, []ShardID{id}, b.d.Damaged())

			require.NoError(t, b.write(id, content(id, scrubbedLen, 0)))
			b.close()
			b.open()
			b.scrub()
			want.Open = false
			require.Equal(t, []Finding{want}, b.findings())
			require.EqualValues(t, 1, b.d.Found())
		})
	}
}

func TestReadsAndCompactionReportDamage(t *testing.T) {
	b, ids := scrubBench(t)
	var want []Finding
	for i, by := range []Finder{ByRead, ByCompaction} {
		row := b.rowOf(ids[i])
		at := place{row.seg, row.off + uint32(row.hdr) + BlockSize}
		b.fs.Flip(segmentName(at.seg), int64(at.off))
		want = append(want, Finding{fault: fault{at, CauseChecksum}, Shard: ids[i], By: by, At: b.now, Open: true})
	}
	_, err := b.read(ids[0])
	require.Error(t, err)
	require.NoError(t, b.d.compact(bg, b.d.segs.all()[0]))
	require.Equal(t, want, b.findings())
}

func TestScrubHasABadSegmentHeaderCompacted(t *testing.T) {
	b, ids := scrubBench(t)
	b.fs.Flip(segmentName(2), 20)
	b.scrub()
	require.Equal(t, []Finding{{fault: fault{place{seg: 2}, CauseSegmentHeader}, By: ByScrub, At: b.now, Open: true}}, b.findings())
	require.NoError(t, b.d.Maintain(bg))
	require.False(t, b.findings()[0].Open)
	b.mustRead(ids[4], content(ids[4], scrubbedLen, 0))
}

func TestScrubGoesOnAfterACrash(t *testing.T) {
	b, _ := scrubBench(t)
	require.NoError(t, b.d.BeginPass(true))
	done := b.step()
	before := b.d.Pass()
	require.NoError(t, b.d.Maintain(bg))
	b.snapshot(rand.New(rand.NewPCG(1, 1)), 0)
	b.crash()
	require.Equal(t, before, b.d.Pass())
	require.Equal(t, before.Total-done, b.scrub())
}

func TestScrubBesideDeletionAndCompaction(t *testing.T) {
	b, ids := scrubBench(t)
	require.NoError(t, b.d.BeginPass(false))
	b.step()
	require.NoError(t, b.d.Delete(bg, []store.BlobID{ids[3].Blob, ids[4].Blob, ids[7].Blob}))
	require.NoError(t, b.d.Maintain(bg))
	require.EqualValues(t, 4, b.rowOf(ids[5]).seg, "it was moved")
	b.scrub()
	require.Empty(t, b.findings())
}

func TestScrubMarksNothingOnASilentDevice(t *testing.T) {
	b, ids := scrubBench(t)
	b.fs.Break(superblockName, 0)
	b.fs.Break(segmentName(1), int64(b.rowOf(ids[1]).off))
	require.NoError(t, b.d.BeginPass(false))
	_, err := b.d.Scrub(bg)
	require.ErrorContains(t, err, "superblock")
	require.Empty(t, b.d.Damaged())
	require.Zero(t, b.d.Pass().Done)
}

// cachedFile shows rot at an offset only once that has left the page cache.
type cachedFile struct {
	diskfs.File
	at  int64
	rot func()
}

func (f *cachedFile) DropCache(off, n int64) {
	if off <= f.at && f.at < off+n {
		f.rot()
		f.rot = func() {}
	}
}

func TestScrubReadsTheDevice(t *testing.T) {
	b, ids := scrubBench(t)
	seg, row := b.d.segs.all()[0], b.rowOf(ids[2])
	at := int64(row.off) + row.size() - 1
	seg.file = &cachedFile{seg.file, at, func() { b.fs.Flip(segmentName(1), at) }}
	b.scrub()
	require.Equal(t, ids[2:3], b.d.Damaged())
}

func TestBatchesAreInTheOrderOfPlaces(t *testing.T) {
	b, ids := scrubBench(t)
	for i := range 7 {
		row := b.rowOf(ids[i])
		batch, total, err := b.d.firstBetween(bg, row.place, b.rowOf(ids[8]).place, 2)
		require.NoError(t, err)
		require.Equal(t, []heldShard{{ids[i], row}, {ids[i+1], b.rowOf(ids[i+1])}}, batch)
		require.Equal(t, int64(8-i)*row.takes(), total)
	}
}

func TestOnlyAbsentShardsAreMarkedMissing(t *testing.T) {
	b, ids := scrubBench(t)
	absent := ShardID{Blob: ids[0].Blob, Index: 1}
	require.NoError(t, b.d.Delete(bg, []store.BlobID{ids[1].Blob}))
	for _, id := range []ShardID{ids[0], ids[1], absent} {
		require.NoError(t, b.d.MarkMissing(id))
	}
	require.Equal(t, []ShardID{absent}, b.d.Damaged())

	for i := range uint32(keptFindings) {
		require.NoError(t, b.d.MarkMissing(ShardID{Blob: blob(9, i)}))
	}
	require.Len(t, b.findings(), keptFindings)
	require.Equal(t, blob(9, 0), b.findings()[0].Shard.Blob)
}

func TestScrubRowsStayReadable(t *testing.T) {
	golden, err := os.ReadFile("../../../proto/testdata/data-scrub-v1.hex")
	require.NoError(t, err)
	at := store.Epoch2020.Add(time.Hour)
	pass := Pass{Began: at, Completed: store.Epoch2020, Done: 5, Total: 6, Running: true, cursor: place{1, 2}, end: place{3, 4}}
	found := Finding{fault: fault{place{1, 2}, CauseSums}, By: ByScrub, At: at, Shard: ShardID{store.BlobID{15: 9}, 7}}
	require.Equal(t, strings.Fields(string(golden)), []string{hex.EncodeToString(pass.encode()), hex.EncodeToString(found.encode())})
}
