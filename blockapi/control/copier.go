package control

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/crypt"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// copies are those that this process works at: the branches that are filled.
type copies struct {
	mu   sync.Mutex
	all  []catalog.VolumeID // the first is next
	wake chan struct{}      // has room for one
}

func (c *copies) add(to catalog.VolumeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Contains(c.all, to) {
		c.all = append(c.all, to)
	}
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

func (c *copies) next() (to catalog.VolumeID, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.all) == 0 {
		return to, false
	}
	return c.all[0], true
}

// turn puts the first copy behind the others, or drops it.
func (c *copies) turn(more bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if more {
		c.all = append(c.all, c.all[0])
	}
	c.all = c.all[1:]
}

// runCopies works at copies until ctx ends.
func (s *Service) runCopies(ctx context.Context) {
	for {
		s.copyAll(ctx)
		select {
		case <-s.copies.wake:
		case <-ctx.Done():
			return
		}
	}
}

// copyAll copies a blob of each in turn, until all are done. It rests as long as it works,
// so copies take half of what one client could at most, and less when others are busy.
func (s *Service) copyAll(ctx context.Context) {
	for {
		to, ok := s.copies.next()
		if !ok {
			return
		}
		begun := time.Now()
		more, err := s.copyBlob(ctx, to)
		if retry.Sleep(ctx, time.Since(begun)) != nil {
			return
		}
		if err != nil {
			s.log.Info("a copy goes on later", "into", to, "err", err)
		}
		s.copies.turn(more)
	}
}

// copyBlob copies the next chunks that fit a blob. It needs to know nothing of what was
// copied before. If another process does the same, the flush of one of them is refused,
// and that one leaves the copy to the other. So it does after an error, to Tidy.
func (s *Service) copyBlob(ctx context.Context, to catalog.VolumeID) (more bool, err error) {
	p, err := s.families.Volumes(ctx, to.Family, to.Branch-1, 1)
	if err != nil {
		return false, err
	}
	if len(p.Volumes) == 0 || p.Volumes[0].Branch != to.Branch || !copied(&p.Volumes[0]) {
		return false, nil
	}
	v := &p.Volumes[0]
	defer s.store.Reading()()
	ctx = capacity.WithoutWaiting(ctx)
	f := &machine.Flush{Branch: to.Branch, Epoch: v.Epoch, From: v.Flushed}
	if err := s.copyPages(ctx, to.Family, v, f); err != nil {
		if !lasting[store.KindOf(err)] {
			return false, err
		}
		return false, s.failCopy(ctx, to, v.Copy, err)
	}
	_, err = s.families.Flush(ctx, to.Family, f)
	switch {
	case store.Is(err, store.KindPrecondition) || store.Is(err, store.KindNotFound): // another copies it, or it was deleted
		return false, nil
	case err != nil:
		return false, err
	}
	s.copiedBytes.Add(float64(pagesOf(f.Chunks) * machine.PageSize))
	if f.Upto < machine.LSN(v.Copy.End()) {
		return true, nil
	}
	s.letGo(ctx, to.Family, v.Copy)
	s.host.Tidy(to.Family) // a snapshot that has changed its tier has left something
	return false, nil
}

// lasting are errors that do not go away by waiting: what is copied is damaged or was
// deleted, or a key is disabled.
var lasting = map[store.ErrKind]bool{
	store.KindNotFound: true, store.KindDenied: true, store.KindCorrupt: true, store.KindConflict: true,
}

// failCopy gives a copy up, unless it was ended meanwhile.
func (s *Service) failCopy(ctx context.Context, to catalog.VolumeID, x *machine.Copy, why error) error {
	err := s.families.FailCopy(ctx, to.Family, &machine.FailCopy{Branch: to.Branch, Why: why.Error()})
	switch {
	case store.Is(err, store.KindNotFound) || store.Is(err, store.KindConflict):
		return nil
	case err != nil:
		return err
	}
	s.log.Warn("a volume or snapshot copy failed", "into", to, "err", why)
	s.letGo(ctx, to.Family, x)
	s.host.Tidy(to.Family)
	return nil
}

// copyPages copies the chunks from f.From on that fit a blob, and completes f with them.
func (s *Service) copyPages(ctx context.Context, family store.NS, v *machine.Volume, f *machine.Flush) error {
	held, err := s.families.Snapshot(ctx, v.Copy.Family, v.Copy.Held)
	if err != nil {
		return err
	}
	from, err := crypt.Open(ctx, s.keys, v.Copy.Family, &held.Encryption)
	if err != nil {
		return err
	}
	to, err := crypt.Open(ctx, s.keys, family, &v.Encryption)
	if err != nil {
		return err
	}
	if err := s.nextChunks(ctx, family, v.Copy, f, to.Most()); err != nil || len(f.Chunks) == 0 {
		return err
	}
	buf := s.store.Buffer(pagesOf(f.Chunks) * machine.PageSize)
	defer s.store.FreeBuffer(buf)
	var runs []crypt.Run
	at := 0
	for i := range f.Chunks {
		for j := range f.Chunks[i].Runs {
			r := &f.Chunks[i].Runs[j]
			place := int64(f.Chunks[i].Chunk)*machine.ChunkPages + int64(r.Page)
			if err := s.readRun(ctx, from, r.Blob, crypt.Run{At: r.Off, Pages: r.Pages, Place: place}, buf[at*machine.PageSize:]); err != nil {
				return err
			}
			runs = append(runs, crypt.Run{At: at, Pages: r.Pages, Place: place})
			r.Off = at
			at += r.Pages
		}
	}
	placed, err := to.Put(ctx, s.store, family, v.Copy.Class, buf, runs)
	if err != nil {
		return err
	}
	f.Blobs = []store.Placed{placed}
	for i := range f.Chunks {
		for j := range f.Chunks[i].Runs {
			f.Chunks[i].Runs[j].Blob = placed.Ref
		}
	}
	return nil
}

// nextChunks finds the chunks of the source from f.From on that have at most so many
// pages. What it passes over are holes.
func (s *Service) nextChunks(ctx context.Context, family store.NS, x *machine.Copy, f *machine.Flush, most int) error {
	for next := uint32(f.From); next < x.End(); {
		n := min(machine.MaxMapChunks, x.End()-next)
		p, err := s.families.PageMap(ctx, x.Family, x.From(family), next, int(n))
		if err != nil {
			return err
		}
		for _, c := range p.Chunks {
			if most -= pagesOf([]machine.ChunkRuns{c}); most < 0 || len(f.Chunks) == machine.MaxFlushChunks {
				f.Upto = machine.LSN(c.Chunk)
				return nil
			}
			f.Chunks = append(f.Chunks, c)
		}
		next += n
	}
	f.Upto = machine.LSN(x.End())
	return nil
}

func pagesOf(chunks []machine.ChunkRuns) (n int) {
	for _, c := range chunks {
		for _, r := range c.Runs {
			n += r.Pages
		}
	}
	return n
}
