package volume

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/store"
)

const (
	// scanAfter is how many bytes in sequence make a scan, and how far its concurrent reads may be apart.
	scanAfter = 16 << 20
	// A scan holds up to scanBlobs blobs, each for at most scanHold after it has arrived. Replies may keep
	// blobs for longer, up to maxLive in all.
	scanBlobs = 4
	scanHold  = time.Second
	maxLive   = scanBlobs + 2
	// scanPatience is how long a whole blob may take before its readers ask for their ranges.
	scanPatience = 2 * time.Second
	// maxOutliers is how many small reads elsewhere, such as of a filesystem's metadata, may interrupt a sequence.
	maxOutliers = 8
	// Once a scan has fetched maxUnused bytes that nobody read, it reads ranges for unusedShare times as many.
	maxUnused   = 32 << 20
	unusedShare = 8
)

// scanner is a [store.Blobs] that serves the ranges of a long sequential read from whole blobs.
// Those take fewer calls and come from the nearest shards. Blobs never change, so writes do not concern it.
type scanner struct {
	store.Blobs
	memory *semaphore.Weighted // of all volumes

	mu       sync.Mutex
	start    int64          // where the sequence began
	end      int64          // how far it has come
	read     int64          // its bytes
	unused   int64          // bytes fetched in vain, less a share of those read since
	paused   bool           // until unused is zero
	outliers int            // since the last read in the sequence
	live     int            // blobs that are held or in replies
	held     []*scannedBlob // oldest first
}

// scannedBlob is a blob that a scan holds.
type scannedBlob struct {
	ref     store.Ref
	fetched chan struct{}
	bytes   *store.Bytes // nil if the fetch failed
	unread  int
	users   int // readers, and the scanner while it holds the blob
}

// follow notes a client's read.
func (s *scanner) follow(off, n int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if off < s.end-scanAfter || off > s.end+scanAfter {
		if n < leastAhead && s.outliers < maxOutliers {
			s.outliers++
			return
		}
		s.start = off
		s.end = off
		s.read = 0
	}
	s.outliers = 0
	s.end = max(s.end, off+n)
	s.read += n
	s.unused = max(s.unused-n/unusedShare, 0)
	s.paused = s.unused >= maxUnused || s.paused && s.unused > 0
}

// activeLocked reports whether the sequence is long, and neither skips nor repeats much.
func (s *scanner) activeLocked() bool {
	span := s.end - s.start
	return !s.paused && s.read >= scanAfter && s.read > span/2 && s.read < 2*span
}

// Get implements [store.Blobs]. If the whole blob cannot be read, the range may still be.
func (s *scanner) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	b, first := s.use(ref, off, n)
	if b == nil {
		return s.Blobs.Get(ctx, ref, off, n)
	}
	if first {
		s.fetch(ctx, b)
	}
	release := func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.releaseLocked(b)
	}
	select {
	case <-b.fetched:
		if b.bytes != nil {
			return store.NewBytes(rangeOf(b.bytes.Parts(), off, n), release), nil
		}
	case <-ctx.Done():
	}
	release()
	return s.Blobs.Get(ctx, ref, off, n)
}

func (s *scanner) fetch(ctx context.Context, b *scannedBlob) {
	defer close(b.fetched)
	ctx, cancel := context.WithTimeout(ctx, scanPatience)
	defer cancel()
	if whole, err := s.Blobs.Get(ctx, b.ref, 0, int(b.ref.Len)); err == nil {
		b.bytes = whole
	} else {
		s.pause()
	}
	time.AfterFunc(scanHold, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.dropLocked(b)
	})
}

// pause has ranges read for a while, because the next whole blobs may fail too.
func (s *scanner) pause() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unused = max(s.unused, maxUnused)
	s.paused = true
}

// use returns the blob to take a range from, or nil. Its first user fetches it.
func (s *scanner) use(ref store.Ref, off, n int) (b *scannedBlob, first bool) {
	if n >= int(ref.Len) || off+n > int(ref.Len) {
		return nil, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	i := slices.IndexFunc(s.held, func(b *scannedBlob) bool { return b.ref == ref })
	switch {
	case i >= 0:
		b = s.held[i]
	case n >= leastAhead && s.activeLocked() && s.live < maxLive && s.memory.TryAcquire(int64(ref.Len)):
		b = s.holdLocked(ref)
	default:
		return nil, false
	}
	b.users++
	b.unread -= n
	if b.unread <= 0 {
		s.dropLocked(b)
	}
	return b, i < 0
}

func (s *scanner) holdLocked(ref store.Ref) *scannedBlob {
	if len(s.held) == scanBlobs {
		s.dropLocked(s.held[0])
	}
	b := &scannedBlob{ref: ref, fetched: make(chan struct{}), unread: int(ref.Len), users: 1}
	s.held = append(s.held, b)
	s.live++
	return b
}

func (s *scanner) dropLocked(b *scannedBlob) {
	i := slices.Index(s.held, b)
	if i < 0 {
		return
	}
	s.held = slices.Delete(s.held, i, i+1)
	s.unused += int64(max(b.unread, 0))
	s.releaseLocked(b)
}

func (s *scanner) releaseLocked(b *scannedBlob) {
	b.users--
	if b.users > 0 {
		return
	}
	if b.bytes != nil {
		b.bytes.Release()
	}
	s.live--
	s.memory.Release(int64(b.ref.Len))
}

// stop ends the scan and frees its blobs.
func (s *scanner) stop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.read = 0
	for len(s.held) > 0 {
		s.dropLocked(s.held[0])
	}
}

// rangeOf returns n bytes of parts from off on, without a copy.
func rangeOf(parts [][]byte, off, n int) (out [][]byte) {
	for _, p := range parts {
		skip := min(off, len(p))
		take := min(n, len(p)-skip)
		if take > 0 {
			out = append(out, p[skip:skip+take])
		}
		off -= skip
		n -= take
	}
	return out
}
