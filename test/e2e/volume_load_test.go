package e2e

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/workload"
)

// The part of a volume that is exercised: blocks of 4 KiB. In its first half
// neighbours belong to different writers, so that each page has several; in the
// second half a writer has runs of 64 blocks, so that it can make large requests.
const (
	blockSize    = 4 << 10
	volumeBlocks = 16 << 10
	runBlocks    = 64
	diskWriters  = 6
)

// anything marks a block that may read as anything, because it was trimmed.
const anything = ^uint64(0)

// volumeLoad is several connections to a volume. Each writes blocks that are its
// own, one request behind the other, so that it knows what every block holds.
type volumeLoad struct {
	writers []*diskWriter
	acks    *acks

	// lostQuorum, unless zero, is when the volume lost its quorum. Reads of the blocks that were
	// being written then would wait, so readAll leaves them out.
	lostQuorum time.Time

	// still is held for writing while nothing may be in flight.
	still sync.RWMutex

	mu    sync.Mutex
	wrong []string
}

type diskWriter struct {
	load *volumeLoad
	id   int
	disk *workload.Disk
	rng  *rand.Rand
	seq  uint64
	want map[int]uint64 // by block; 0: zeros
	// unsynced is, by block, what a flush has not covered: the value that the last
	// one covered, and everything that was sent since, answered or not.
	unsynced map[int][]uint64
	// answered is, by block, when its last change was acknowledged; the zero time if it was not.
	answered map[int]time.Time
}

func newVolumeLoad(ctx context.Context, volume string, addresses []string, seed uint64) *volumeLoad {
	l := &volumeLoad{acks: newAcks()}
	for i := range diskWriters {
		w := &diskWriter{
			load: l, id: i, disk: workload.NewDisk(ctx, volume, i, addresses),
			rng: rand.New(rand.NewPCG(seed, uint64(i))), want: map[int]uint64{}, unsynced: map[int][]uint64{},
			answered: map[int]time.Time{},
		}
		for b := range volumeBlocks {
			if blockOwner(b) == i {
				w.want[b] = 0
			}
		}
		l.writers = append(l.writers, w)
	}
	return l
}

func blockOwner(block int) int {
	if block < volumeBlocks/2 {
		return block % diskWriters
	}
	return block / runBlocks % diskWriters
}

// run exercises the volume until ctx ends or something is wrong.
func (l *volumeLoad) run(ctx context.Context) {
	l.acks.expect("volume")
	var wg sync.WaitGroup
	for _, w := range l.writers {
		wg.Go(func() {
			for ctx.Err() == nil && w.step() {
			}
		})
	}
	wg.Wait()
}

// step makes one request and reports whether to go on.
func (w *diskWriter) step() bool {
	w.load.still.RLock()
	defer w.load.still.RUnlock()
	block, n := w.pick()
	began := time.Now()
	var err error
	switch p := w.rng.IntN(100); {
	case p < 55:
		err = w.write(block, n, p < 3)
	case p < 60:
		err = w.clear(block, n, w.disk.Zero, 0)
	case p < 63:
		err = w.clear(block, n, w.disk.Trim, anything)
	case p < 66:
		if err = w.disk.Flush(); err == nil {
			clear(w.unsynced)
		}
	default:
		return w.load.note(readBlocks(w.disk, block, n, func(block int, got []byte) error {
			return checkBlock(block, got, w.want[block])
		}))
	}
	if err == nil {
		w.load.acks.add("volume", began)
	}
	return w.load.note(err)
}

// note records an error, unless it is that the client itself is gone.
func (l *volumeLoad) note(err error) bool {
	if err == nil || errors.Is(err, context.Canceled) {
		return err == nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.wrong = append(l.wrong, err.Error())
	return false
}

// pick chooses blocks of this writer that lie together.
func (w *diskWriter) pick() (block, n int) {
	for block = w.rng.IntN(volumeBlocks); blockOwner(block) != w.id; {
		block = w.rng.IntN(volumeBlocks)
	}
	most := 1 + w.rng.IntN(runBlocks)
	for n = 1; n < most && block+n < volumeBlocks && blockOwner(block+n) == w.id; n++ {
	}
	return block, n
}

func (w *diskWriter) write(block, n int, fua bool) error {
	w.seq++
	stamp := w.seq<<8 | uint64(w.id) + 1
	data := make([]byte, 0, n*blockSize)
	for i := range n {
		data = appendBlock(data, block+i, stamp)
	}
	w.send(block, n, stamp)
	if err := w.disk.Write(data, int64(block)*blockSize, fua); err != nil {
		return err
	}
	w.set(block, n, stamp)
	if fua {
		for i := range n {
			delete(w.unsynced, block+i)
		}
	}
	return nil
}

func (w *diskWriter) clear(block, n int, op func(off int64, n int) error, then uint64) error {
	w.send(block, n, then)
	if err := op(int64(block)*blockSize, n*blockSize); err != nil {
		return err
	}
	w.set(block, n, then)
	return nil
}

// send notes what blocks may hold from now on.
func (w *diskWriter) send(block, n int, stamp uint64) {
	for b := block; b < block+n; b++ {
		if w.unsynced[b] == nil {
			w.unsynced[b] = []uint64{w.want[b]}
		}
		w.unsynced[b] = append(w.unsynced[b], stamp)
		w.answered[b] = time.Time{}
	}
}

func (w *diskWriter) set(block, n int, stamp uint64) {
	for i := range n {
		w.want[block+i] = stamp
		w.answered[block+i] = time.Now()
	}
}

// appendBlock appends what a block holds that was written with a stamp; stamp 0
// is zeros.
func appendBlock(b []byte, block int, stamp uint64) []byte {
	for i := range blockSize / 8 {
		v := stamp
		if stamp != 0 {
			v ^= uint64(block)<<40 ^ uint64(i)<<32
		}
		b = binary.LittleEndian.AppendUint64(b, v)
	}
	return b
}

// readBlocks reads n blocks in one request, and calls check for each.
func readBlocks(d *workload.Disk, block, n int, check func(block int, got []byte) error) error {
	got := make([]byte, n*blockSize)
	if err := d.Read(got, int64(block)*blockSize); err != nil {
		return err
	}
	for i := range n {
		if err := check(block+i, got[i*blockSize:(i+1)*blockSize]); err != nil {
			return err
		}
	}
	return nil
}

// checkBlock compares a block with what was acknowledged.
func checkBlock(block int, got []byte, stamp uint64) error {
	var want [blockSize]byte
	if stamp != anything && !bytes.Equal(got, appendBlock(want[:0], block, stamp)) {
		return fmt.Errorf("WRONG DATA in block %d of writer %d: %#x, not what stamp %#x left",
			block, blockOwner(block), binary.LittleEndian.Uint64(got), stamp)
	}
	return nil
}

// trouble returns what went wrong.
func (l *volumeLoad) trouble() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wrong
}

// state is a copy of what every block must hold. Nothing may be in flight.
func (l *volumeLoad) state() []map[int]uint64 {
	var all []map[int]uint64
	for _, w := range l.writers {
		m := make(map[int]uint64, len(w.want))
		for b, s := range w.want {
			m[b] = s
		}
		all = append(all, m)
	}
	return all
}

// requireState reads all blocks of an export and compares them with a state.
func (l *volumeLoad) requireState(t *testing.T, export string, addresses []string, state []map[int]uint64) {
	t.Helper()
	l.readAll(t, export, addresses, func(block int, got []byte) error {
		return checkBlock(block, got, state[blockOwner(block)][block])
	})
}

// readAll calls check for all blocks of an export, which it reads through several connections.
func (l *volumeLoad) readAll(t *testing.T, export string, addresses []string, check func(block int, got []byte) error) {
	t.Helper()
	var wg sync.WaitGroup
	for i := range l.writers {
		wg.Go(func() {
			d := workload.NewDisk(t.Context(), export, i, addresses)
			defer d.Close()
			for b := 0; b < volumeBlocks; b += readLength(b) {
				if blockOwner(b) != i {
					continue
				}
				if err := l.readDecided(d, b, b+readLength(b), check); err != nil {
					t.Errorf("%s: %v", export, err)
					return
				}
			}
		})
	}
	wg.Wait()
}

// readDecided reads the blocks from first to before end, except the undecided ones.
func (l *volumeLoad) readDecided(d *workload.Disk, first, end int, check func(block int, got []byte) error) error {
	for b := first; b <= end; b++ {
		if b < end && !l.undecided(b) {
			continue
		}
		if b > first {
			err := readBlocks(d, first, b-first, check)
			if err != nil {
				return err
			}
		}
		first = b + 1
	}
	return nil
}

// undecided reports whether a block was being written when the quorum was lost.
func (l *volumeLoad) undecided(block int) bool {
	const markTime = 100 * time.Millisecond // until the journal replicas know of each other, on a busy host
	if l.lostQuorum.IsZero() {              // the writers may be running
		return false
	}
	at, written := l.writers[blockOwner(block)].answered[block]
	return written && (at.IsZero() || at.After(l.lostQuorum.Add(-markTime)))
}

// readLength returns how many blocks readAll requests at a block. It reads every sixteenth run of
// the first half block by block, and with -long all of them.
func readLength(block int) int {
	if block < volumeBlocks/2 && (*long || block/runBlocks%16 == 0) {
		return 1
	}
	return runBlocks
}

// close ends the connections.
func (l *volumeLoad) close() {
	for _, w := range l.writers {
		w.disk.Close()
	}
}

// requireClean fails the test if anything was wrong.
func (l *volumeLoad) requireClean(t *testing.T) {
	t.Helper()
	require.Empty(t, l.trouble())
}
