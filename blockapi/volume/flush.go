package volume

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/store"
)

// manyChunks is how many chunks of zeroes are flushed without asking which of them
// have any pages.
const manyChunks = 16

// secureTime is how long a flush in parts waits for the log to be durable.
const secureTime = 10 * time.Second

// flushLayer moves the oldest layer into the rows. If more changes than one command
// can make, the first ones are partial. After an error it is called again, and goes
// on after the last partial command that succeeded.
func (v *Volume) flushLayer(ctx context.Context, l *layer) error {
	if l.unsure != nil {
		if done, err := v.settle(ctx, l); done || err != nil {
			return err
		}
	}
	began := time.Now()
	steps := plan(l.Layer, l.aged)
	b, err := v.commitParts(ctx, l, steps, placedRuns(steps), &l.committed)
	if err != nil {
		return err
	}
	if err := v.commit(ctx, l, b, false); err != nil {
		if store.Is(err, store.KindTooOld) && !l.aged {
			l.aged, l.committed = true, 0
			return v.flushLayer(ctx, l)
		}
		return err
	}
	v.flushed(l, b.chunks, time.Since(began))
	return nil
}

// commitParts commits the steps from page *done on, but for the last bundle, which it
// returns. It advances *done.
func (v *Volume) commitParts(ctx context.Context, l *layer, steps []step, named []machine.ChunkRuns, done *int64) (*bundle, error) {
	b := &bundle{most: v.pages.Most(), placed: named}
	for _, s := range steps {
		skip := min(max(*done-s.page, 0), s.pages)
		s.page, s.pages = s.page+skip, s.pages-skip
		for s.pages > 0 && s.how != placed {
			if err := v.skipHoles(ctx, &s); err != nil {
				return nil, err
			}
			if s.pages == 0 {
				break
			}
			n := b.add(s)
			if n == 0 {
				if err := v.commitPart(ctx, l, b); err != nil {
					return nil, err
				}
				b, *done = &bundle{most: b.most, placed: b.placed}, s.page
			}
			s.page, s.pages = s.page+n, s.pages-n
		}
	}
	return b, nil
}

// settle finds out whether a flush that failed took effect all the same.
func (v *Volume) settle(ctx context.Context, l *layer) (done bool, err error) {
	t, err := v.rows.Volume(ctx, v.family, v.branch)
	if err != nil || t.Volume.Flushed != l.upto {
		return false, err
	}
	v.flushed(l, nil, 0)
	return true, nil
}

// commitPart flushes a part of a layer. The log is made durable before: the next owner
// must find the rest, or later writes would be there without earlier ones. If the
// holders cannot do it, the layer is safer in the rows, and that is not waited for.
func (v *Volume) commitPart(ctx context.Context, l *layer, b *bundle) error {
	limited, cancel := context.WithTimeout(ctx, secureTime)
	defer cancel()
	if v.log.Starved() {
		cancel()
	}
	if err := v.log.Wait(limited, l.upto, true); err != nil && limited.Err() == nil {
		return err
	}
	if err := v.commit(ctx, l, b, true); err != nil {
		return err
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	v.showLocked(b.chunks)
	return nil
}

// skipHoles takes from a long step the first pages, if they are zeroes already.
func (v *Volume) skipHoles(ctx context.Context, s *step) error {
	const pages = machine.BlockSize / machine.PageSize
	if s.how != zeroed || s.pages <= manyChunks*machine.ChunkPages {
		return nil
	}
	next, err := v.nextBlock(ctx, s.page/pages)
	skip := min(max(next*pages-s.page, 0), s.pages)
	s.page, s.pages = s.page+skip, s.pages-skip
	return err
}

// commit makes the blobs of a bundle and tells the rows.
//
// Only the command that moves the flushed LSN knows of the blobs that records name: until
// then they may have to be replayed, so no row may name them, whose last name would be
// their end. Those that no page needs any more are let go by the same command.
func (v *Volume) commit(ctx context.Context, l *layer, b *bundle, partial bool) error {
	ctx = capacity.WithReserve(ctx) // the writes were admitted
	blobs, err := v.makeBlobs(ctx, l, b)
	if err != nil {
		return err
	}
	if !partial && !l.aged {
		b.chunks, blobs = join(b.chunks, b.placed), append(blobs, l.placed...)
	}
	v.mu.Lock()
	from := v.flush.done
	v.mu.Unlock()
	_, err = v.rows.Flush(ctx, v.family, &machine.Flush{
		Branch: v.branch, Epoch: v.epoch, From: from, Upto: l.upto, Partial: partial, Chunks: b.chunks, Blobs: blobs,
	})
	if err == nil {
		return nil
	}
	if l.unsure == nil {
		l.unsure = make(map[uint32]struct{})
	}
	for _, x := range b.chunks {
		l.unsure[x.Chunk] = struct{}{}
	}
	v.heed(err)
	return err
}
