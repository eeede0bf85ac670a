package holder

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
	"github.com/cairn-storage/cairn/store"
)

const testFile = 16 * pageSize

func open(t require.TestingT, d *testDisk, boot byte) *Holder {
	h, err := Open(d, Options{FileBytes: testFile, MaxBytes: 64 * testFile, Boot: [16]byte{boot}})
	require.NoError(t, err)
	return h
}

func segmentOf(num, number uint32, start uint64) store.Segment {
	return store.Segment{Log: name(num), Number: number, Start: start}
}

// keepAll is a crash that loses nothing.
func (d *testDisk) keepAll() *testDisk { return d.crashed(rand.New(rand.NewPCG(0, 0)), 1) }

// readAll returns the bodies that a holder has of a segment from an LSN on.
func readAll(t *testing.T, h *Holder, l store.Log, segment uint32, from uint64) (all []string) {
	for {
		b, free, err := h.Read(bg, l, segment, from, 1)
		require.NoError(t, err)
		if b.Count == 0 {
			free()
			return all
		}
		all = append(all, string(bytes.Join(b.Body, nil)))
		from += uint64(b.Count)
		free()
	}
}

func body(lsn uint64, text string) store.Record {
	return store.Record{LSN: lsn, CRC: store.RecordSum(nil, []byte(text)), Body: []byte(text)}
}

// keepNone is a crash that loses all that was not synced.
func (d *testDisk) keepNone() *testDisk { return d.crashed(rand.New(rand.NewPCG(0, 0)), 0) }

// What was synced outlives the machine, and so do fences, drops and the beginnings
// of segments without a sync.
func TestSyncedIsSynced(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	s := segmentOf(1, 1, 1)
	boot := byte(1)
	crash := func() {
		d = d.keepNone()
		require.NoError(t, h.Abandon())
		boot++
		h = open(t, d, boot)
	}
	for lsn := uint64(1); lsn < 60; lsn += 3 {
		require.NoError(t, h.Append(bg, s, 1, Encode(records(1, lsn, lsn+1))))
		require.NoError(t, h.Append(bg, s, 1, Encode(records(1, lsn+1, lsn+3))))
		require.NoError(t, h.Sync(bg))
		_, err := h.Fence(bg, name(2), lsn)
		require.NoError(t, err)
		crash()
		require.Len(t, readAll(t, h, s.Log, 1, 1), int(lsn+2))
		_, err = h.Fence(bg, name(2), lsn-1)
		require.Equal(t, store.ReasonFenced, store.ReasonOf(err), "the fence is lost")
	}
	require.NoError(t, h.Append(bg, segmentOf(3, 1, 7), 1, Batch{}))
	require.NoError(t, h.Drop(bg, s.Log, 1))
	crash()
	require.Equal(t, []store.Log{name(2), name(3)}, h.Logs(store.Log{}, 9))
	held, err := h.Fence(bg, name(3), 1)
	require.NoError(t, err)
	require.Equal(t, []store.HeldSegment{{Number: 1, Start: 7, Last: 6, Whole: true}}, held)
	require.NoError(t, h.Close())
}

// A call that was broken off before its effect was durable is no excuse for the
// next one: what that one relies on must be synced when it returns.
func TestBrokenOffCallsAreOwed(t *testing.T) {
	for what, call := range map[string]func(context.Context, *Holder) error{
		"drop":  func(ctx context.Context, h *Holder) error { return h.Drop(ctx, name(1), store.ForgetLog) },
		"fence": func(ctx context.Context, h *Holder) error { _, err := h.Fence(ctx, name(1), 5); return err },
		"begin": func(ctx context.Context, h *Holder) error { return h.Append(ctx, segmentOf(1, 2, 1), 1, Batch{}) },
	} {
		synctest.Test(t, func(t *testing.T) {
			d := &testDisk{fs: memfs.New()}
			h := open(t, d, 1)
			require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, 1, 3))))
			goOn := make(chan bool)
			d.fs.Before = func(op string) error {
				if op == "sync" {
					<-goOn
				}
				return nil
			}
			ctx, cancel := context.WithTimeout(bg, time.Second)
			defer cancel()
			require.ErrorIs(t, call(ctx, h), context.DeadlineExceeded, what)
			again := make(chan error, 1)
			go func() { again <- call(bg, h) }()
			synctest.Wait()
			require.Empty(t, again, "%s returned before the sync", what)
			close(goOn)
			require.NoError(t, <-again)
			require.NoError(t, h.Close())
		})
	}
}

// What was lost with the machine does not come back, though some of it is still on
// the disk, behind what is gone.
func TestWhatWasLostStaysLost(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	s := segmentOf(1, 1, 1)
	for lsn, text := range []string{"one", "two", "three", "four"} {
		require.NoError(t, h.Append(bg, s, 1, Encode([]store.Record{body(uint64(lsn+1), text)})))
	}
	lost := h.segments[1].runs[1]
	image := d.keepAll()
	require.NoError(t, h.Abandon())
	image.fs.Flip(fileName(lost.file), int64(lost.off))

	h = open(t, image, 2)
	held, err := h.Fence(bg, s.Log, 2)
	require.NoError(t, err)
	require.Equal(t, []store.HeldSegment{{Number: 1, Start: 1, Last: 1}}, held, "and it is known not to be whole")
	require.NoError(t, h.Append(bg, s, 2, Encode([]store.Record{body(2, "zwei"), body(3, "drei")})))
	for range 3 {
		image = image.keepAll()
		require.NoError(t, h.Abandon())
		h = open(t, image, 2)
		require.Equal(t, []string{"drei"}, readAll(t, h, s.Log, 1, 3))
		require.Equal(t, []string{"one", "zwei", "drei"}, readAll(t, h, s.Log, 1, 1))
	}
	require.NoError(t, h.Close())
}

// countingDisk counts how often its files are read.
type countingDisk struct {
	*testDisk
	reads atomic.Int64
}

type countingFS struct {
	diskfs.FS
	reads *atomic.Int64
}

type countingFile struct {
	diskfs.File
	reads *atomic.Int64
}

func (d *countingDisk) FS() diskfs.FS { return countingFS{d.testDisk.FS(), &d.reads} }

func (c countingFS) Open(name string) (diskfs.File, error) {
	f, err := c.FS.Open(name)
	return countingFile{f, c.reads}, err
}

func (c countingFile) ReadAt(b []byte, off int64) (int, error) {
	c.reads.Add(1)
	return c.File.ReadAt(b, off)
}

// Files end with what was written last. Nobody looks for frames behind that: it took seconds for each,
// whenever a node started.
func TestShortFilesAreReadOnce(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	s := segmentOf(1, 1, 1)
	for lsn := uint64(1); lsn < 100; lsn++ { // in several files
		require.NoError(t, h.Append(bg, s, 1, Encode([]store.Record{body(lsn, strings.Repeat("x", 2000))})))
	}
	require.NoError(t, h.Sync(bg))
	files := len(h.files)
	require.Greater(t, files, 2)
	again := &countingDisk{testDisk: d.keepNone()}
	require.NoError(t, h.Abandon())
	names, err := again.fs.List()
	require.NoError(t, err)
	for _, name := range names {
		f, err := again.fs.Open(name)
		require.NoError(t, err)
		require.NoError(t, f.Truncate(testFile/2))
		require.NoError(t, f.Close())
	}
	h, err = Open(again, Options{FileBytes: testFile, MaxBytes: 64 * testFile, Boot: [16]byte{2}})
	require.NoError(t, err)
	require.Less(t, again.reads.Load(), int64(20*files))
	require.NoError(t, h.Abandon())
}

// A bit that rots in what was synced, or a page that cannot be read, costs the records that
// are in it, and no fence and no segment; nothing is missing without a word. The last sync alone is
// vouched for by what is written next.
func TestRotIsNotPassedOver(t *testing.T) {
	if testing.Short() {
		t.Skip("reopens the journal for each damaged byte")
	}
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	const last = 24
	for lsn := uint64(1); lsn <= last; lsn++ {
		require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, lsn, lsn+1))))
		_, err := h.Fence(bg, name(2), lsn)
		require.NoError(t, err)
	}
	_, err := h.Fence(bg, name(3), 1) // tells what was synced
	require.NoError(t, err)
	unreadable, unsure, pages := 0, 0, map[page]bool{}
	for _, f := range h.files {
		all, synced, err := h.scan(f).chain()
		require.NoError(t, err)
		if f == h.tail.file {
			all = all[:synced]
		}
		for _, x := range all {
			for _, off := range []int64{0, 20, frameHead, x.end(0) - 1} {
				image := d.keepAll()
				image.fs.Flip(fileName(f.num), x.off+off)
				bad, whole := checkRotten(t, image, last)
				if x.kind == kindRecords && whole {
					require.Equal(t, 1, bad, "frame %d of file %d at %d", x.number, f.num, off)
				}
				unreadable += bad
				if !whole {
					unsure++
				}
			}
			p := page{fileName(f.num), x.off &^ (pageSize - 1)}
			if !pages[p] {
				pages[p] = true
				image := d.keepAll()
				image.worn = &p
				checkRotten(t, image, last)
			}
		}
	}
	require.NoError(t, h.Close())
	require.Greater(t, unreadable, 30)
	require.Greater(t, unsure, 1)
	require.Greater(t, len(pages), 30)
}

// checkRotten opens a disk of which something is rotten, counts the records that cannot
// be read, and reports whether the holder vouches for the end of the log. What it does not
// report must be whole.
func checkRotten(t *testing.T, d *testDisk, last uint64) (bad int, whole bool) {
	h := open(t, d, 1)
	defer func() { require.NoError(t, h.Close()) }()
	held, err := h.Fence(bg, name(1), 1)
	require.NoError(t, err)
	require.Len(t, held, 1)
	if held[0].Whole {
		require.Equal(t, store.HeldSegment{Number: 1, Start: 1, Last: last, Whole: true}, held[0])
	} else {
		require.Error(t, h.Damage())
	}
	_, err = h.Fence(bg, name(2), last-1)
	require.Equal(t, store.ReasonFenced, store.ReasonOf(err))
	for lsn := uint64(1); lsn <= held[0].Last; lsn++ {
		b, free, err := h.Read(bg, name(1), 1, lsn, 1)
		if err != nil {
			require.Equal(t, store.KindCorrupt, store.KindOf(err), "%v", err)
			bad++
			continue
		}
		require.Equal(t, records(1, lsn, lsn+1)[0].CRC, b.Records(bytes.Join(b.Body, nil))[0].CRC)
		free()
	}
	require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, held[0].Last+1, held[0].Last+3))))
	return bad, held[0].Whole
}

func TestMissingFilesAreNoticed(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	_, err := h.Fence(bg, name(1), 1)
	require.NoError(t, err)
	require.NoError(t, h.Close())
	names, err := d.fs.List()
	require.NoError(t, err)
	for _, n := range names {
		require.NoError(t, d.fs.Remove(n))
	}
	_, err = Open(d, Options{FileBytes: testFile})
	require.Equal(t, store.KindCorrupt, store.KindOf(err))
}

// A failed write or sync is final: what it left on the disk is not known.
func TestFailedSyncIsFinal(t *testing.T) {
	for _, op := range []string{"sync", "write"} {
		d := &testDisk{fs: memfs.New()}
		h := open(t, d, 1)
		require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, 1, 3))))
		d.fs.Before = func(o string) error {
			if o == op {
				return unix.EIO
			}
			return nil
		}
		err := errors.Join(h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, 3, 5))), h.Sync(bg))
		require.Equal(t, "disk-failed", store.ReasonOf(err), op)
		d.fs.Before = nil
		require.Error(t, h.Sync(bg))
		require.Error(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, 5, 7))))
		_, err = h.Fence(bg, name(1), 2)
		require.Error(t, err)
		require.Len(t, readAll(t, h, name(1), 1, 1)[0], len(records(1, 1, 2)[0].Body), "reads go on")
		require.NoError(t, h.Close())
	}
}

// A full journal refuses records, takes fences and drops, and goes on when it was
// emptied.
func TestFullJournal(t *testing.T) {
	for _, limit := range []string{"disk", "journal"} {
		d := &testDisk{fs: memfs.New()}
		h := open(t, d, 1)
		if limit == "disk" {
			d.limit = 6 * testFile
		} else {
			h.o.MaxBytes = 5 * testFile
		}
		lsn := uint64(1)
		fill := func() {
			var err error
			for ; err == nil; lsn++ {
				err = h.Append(bg, segmentOf(1, uint32(lsn/5+1), lsn-lsn%5+1), 1, Encode(records(1, lsn-lsn%5+1, lsn+2)))
			}
			require.Equal(t, store.KindNoSpace, store.KindOf(err), "%s: %v", limit, err)
			require.True(t, h.Stats().Full)
			require.NoError(t, h.Maintain(bg))
			require.True(t, h.Stats().Full)
			if d.limit > 0 {
				require.Less(t, d.taken, d.limit+testFile, "records have used the reserve")
			}
		}
		for range 3 {
			fill()
			_, err := h.Fence(bg, name(2), lsn)
			require.NoError(t, err, limit)
			require.NoError(t, h.Drop(bg, name(1), store.ForgetLog), limit)
			require.NoError(t, h.Maintain(bg))
			require.False(t, h.Stats().Full)
		}
		require.Greater(t, lsn, uint64(200), limit)
		require.NoError(t, h.Close())
	}
}

// A file system that cannot reserve space may run out of it in a write. Nothing is
// lost by that, and the journal goes on when there is some.
func TestNoSpaceInAWrite(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	left, lsn := 0, uint64(1)
	full := func(op string) error {
		if left--; op == "write" && left < 0 {
			return unix.ENOSPC
		}
		return nil
	}
	d.fs.Before = full
	for round := range 40 {
		left = round
		var err error
		for ; err == nil; lsn++ {
			err = h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, lsn, lsn+1)))
		}
		lsn--
		require.Equal(t, store.KindNoSpace, store.KindOf(err), "%v", err)
	}
	for left = range 4 { // there is none for the file that is begun when it is opened
		d = d.keepAll()
		d.fs.Before = full
		require.NoError(t, h.Abandon())
		h = open(t, d, 1)
		got := uint64(len(readAll(t, h, name(1), 1, 1)))
		require.GreaterOrEqual(t, got, lsn-1)
		require.LessOrEqual(t, got, lsn, "of a write without space, as much may be there as of one without an answer")
		lsn = got + 1
		d.fs.Before = nil
		require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, lsn, lsn+1))))
		lsn++
	}
	require.NoError(t, h.Close())
}

// It may also run out of it in a sync, in the middle of the beginning of a file. Which file
// is the newest is unknown then: what is acknowledged later must not depend on it.
func TestNoSpaceInASync(t *testing.T) {
	for failing := range 3 {
		d := &testDisk{fs: memfs.New()}
		h := open(t, d, 1)
		write := func(lsn uint64) error {
			return h.Append(bg, segmentOf(1, 1, 1), 1, Encode([]store.Record{body(lsn, strings.Repeat("x", 3*pageSize))}))
		}
		for lsn := range uint64(3) {
			require.NoError(t, write(lsn+1))
		}
		syncs := 0
		d.fs.Before = func(op string) error {
			if op != "sync" {
				return nil
			}
			if syncs++; syncs == failing+1 {
				return unix.ENOSPC
			}
			return nil
		}
		require.Error(t, write(4), "it needs another file")
		_, fenced := h.Fence(bg, name(2), 7)
		d.fs.Before = nil
		require.NoError(t, h.Abandon())

		h = open(t, &testDisk{fs: d.fs, journaled: true}, 1) // another process
		_, err := h.Fence(bg, name(2), 6)
		require.False(t, fenced == nil && err == nil, "sync %d: a fence is forgotten", failing)
		require.Len(t, readAll(t, h, name(1), 1, 1), 3)
		require.NoError(t, h.Close())
	}
}

// A segment that nobody drops holds no more space than it takes, and files that
// nobody needs go.
func TestOldSegmentsAreMoved(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	for i := range uint32(20) { // each leaves a little in a file of its own
		require.NoError(t, h.Append(bg, segmentOf(1, i+1, uint64(i)*10+1), 1, Encode(records(1, uint64(i)*10+1, uint64(i)*10+3))))
		require.NoError(t, h.Append(bg, segmentOf(2, i+1, uint64(i)*100+1), 1, Encode(records(2, uint64(i)*100+1, uint64(i)*100+25))))
	}
	require.NoError(t, h.Drop(bg, name(2), store.ForgetLog))
	require.Greater(t, len(h.files), 20)
	for range 2*oldRounds + 4 {
		require.NoError(t, h.Maintain(bg))
	}
	require.LessOrEqual(t, len(h.files), keepFiles+2)
	st := h.Stats()
	require.Equal(t, int64(len(h.files))*testFile, st.Size)
	require.Greater(t, st.Written, st.Live)
	require.Equal(t, int64(40), st.Appends)
	for range 2 {
		for i := range uint32(20) {
			require.Equal(t, records(1, uint64(i)*10+1, uint64(i)*10+3)[1].Body, []byte(readAll(t, h, name(1), i+1, uint64(i)*10+2)[0]))
		}
		d = d.keepNone()
		require.NoError(t, h.Abandon())
		h = open(t, d, 2)
	}
	require.NoError(t, h.Close())
}

// What is read is not overwritten meanwhile.
func TestReadersHoldFiles(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, 1, 5))))
	id, runs, err := h.pin(name(1), 1, 1, 1)
	require.NoError(t, err)
	require.NoError(t, h.Drop(bg, name(1), 1))
	for i := range uint32(50) {
		require.NoError(t, h.Append(bg, segmentOf(2, i+1, 1), 1, Encode(records(2, 1, 10))))
		require.NoError(t, h.Drop(bg, name(2), i+1))
		require.NoError(t, h.Maintain(bg))
	}
	_, err = h.readRun(runs[0], id, make([]byte, runs[0].size))
	require.NoError(t, err)
	h.unpin(runs)
	require.NoError(t, h.Close())
}

// No file is made before there is something to hold.
func TestNothingIsWrittenForNothing(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	require.NoError(t, h.Sync(bg))
	require.NoError(t, h.Drop(bg, name(1), store.ForgetLog))
	require.NoError(t, h.Maintain(bg))
	require.NoError(t, h.Close())
	names, err := d.fs.List()
	require.NoError(t, err)
	require.Empty(t, names)
}

func TestFenceBesideMaintenance(t *testing.T) {
	d := &testDisk{fs: memfs.New()}
	h := open(t, d, 1)
	var maintenance errgroup.Group
	for lsn := uint64(1); lsn <= 200; lsn++ {
		require.NoError(t, h.Append(bg, segmentOf(1, 1, 1), 1, Encode(records(1, lsn, lsn+1))))
		maintenance.Go(func() error { return h.rest(bg, true) })
		for range 50 {
			held, err := h.Fence(bg, name(1), 1)
			require.NoError(t, err)
			require.Equal(t, []store.HeldSegment{{Number: 1, Start: 1, Last: lsn, Whole: true}}, held)
		}
		require.NoError(t, maintenance.Wait())
	}
	require.NoError(t, h.Close())
}
