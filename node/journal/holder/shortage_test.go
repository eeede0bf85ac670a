package holder

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/store"
)

func TestLackOfDescriptorsFailsOnlyTheCall(t *testing.T) {
	for _, op := range []string{"create", "syncdir", "write"} {
		for skip := range 4 {
			d := &testDisk{fs: memfs.New()}
			h := open(t, d, 1)
			calls, refused := 0, 0
			d.fs.Before = func(o string) error {
				if o != op {
					return nil
				}
				calls++
				if calls == skip+1 {
					return unix.EMFILE
				}
				return nil
			}
			lsn := uint64(1)
			for calls <= skip+1 {
				if err := h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, lsn, lsn+1))); err != nil {
					require.True(t, store.Is(err, store.KindUnavailable), "%s %d: %v", op, skip, err)
					require.NoError(t, d.Failed())
					refused++
					continue
				}
				lsn++
			}
			require.Equal(t, 1, refused, "%s %d", op, skip)
			require.NoError(t, h.Close())
			h = open(t, d, 2)
			require.Len(t, readAll(t, h, name(1), 1, 1), int(lsn-1))
			require.NoError(t, h.Close())
		}
	}
}

type unopenable struct{ diskfs.File }

func (unopenable) ReadAt([]byte, int64) (int, error) { return 0, unix.EMFILE }

func TestFileThatCannotBeOpenedIsNotDamaged(t *testing.T) {
	h := open(t, &testDisk{fs: memfs.New()}, 1)
	require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, 1, 3))))
	h.tail.file.File = unopenable{h.tail.file.File}
	_, _, err := h.Read(bg, name(1), 1, 1, 1<<20)
	require.True(t, store.Is(err, store.KindUnavailable), "%v", err)
	err = h.Scrub(bg, func(int64) {}, func(_ Range, cause error) { require.NoError(t, cause) })
	require.ErrorIs(t, err, unix.EMFILE)
	require.NoError(t, h.Close())
}

func TestJournalIsNotCalledWholeAfterAFailedSync(t *testing.T) {
	for _, afterFailure := range []bool{false, true} {
		d := &testDisk{fs: memfs.New()}
		opts := Options{FileBytes: testFile, Boot: [16]byte{1}}
		h, err := Open(d, opts)
		require.NoError(t, err)
		require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, 1, 3))))
		require.NoError(t, h.Abandon())
		opts.AfterFailure = afterFailure
		h, err = Open(d, opts)
		require.NoError(t, err)
		held, err := h.Fence(bg, name(1), 2)
		require.NoError(t, err)
		require.Equal(t, !afterFailure, held[0].Whole)
		require.NoError(t, h.Close())
	}
}
