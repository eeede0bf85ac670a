package host

import (
	"context"
	"encoding/binary"
	"errors"
	"math/rand/v2"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/store"
)

const (
	// tidyEvery is how often one of all processes looks through all families.
	tidyEvery = 10 * time.Minute
	// tidyNote is the note in the catalogue that says when one did: u8 format | u64
	// milliseconds.
	tidyNote   = "swept"
	tidyFormat = 1
)

// Tidy says that something was deleted in a family: this process frees its data soon.
// If it dies before, another does within minutes.
func (h *Host) Tidy(family store.NS) {
	h.mu.Lock()
	h.mu.untidy[family] = true
	h.mu.Unlock()
	select {
	case h.untidy <- struct{}{}:
	default:
	}
}

// tidy frees what nobody needs any more: at once where this process is told to, and
// now and then everywhere. Each step is complete in itself, and two processes that do
// the same are no harm.
func (h *Host) tidy() {
	for {
		t := time.NewTimer(tidyEvery/2 + rand.N(tidyEvery/2))
		select {
		case <-h.untidy:
			h.mu.Lock()
			families := h.mu.untidy
			h.mu.untidy = make(map[store.NS]bool)
			h.mu.Unlock()
			for ns := range families {
				h.later(h.tidyFamily(h.life, ns))
			}
		case <-t.C:
			if mine, err := h.turn(h.life); err == nil && mine {
				h.later(h.tidyAll(h.life))
			}
		case <-h.life.Done():
		}
		if t.Stop(); h.life.Err() != nil {
			return
		}
	}
}

// later notes why something is not tidy yet.
func (h *Host) later(err error) {
	if err != nil && h.life.Err() == nil {
		h.log.Warn("reclaiming volume space failed and will be retried", "err", err)
	}
}

// turn reports whether this process is the one to look through everything now.
func (h *Host) turn(ctx context.Context) (bool, error) {
	n, err := h.cfg.Catalog.Note(ctx, tidyNote)
	if err != nil {
		return false, err
	}
	if len(n.Value) == 9 && clustertime.Since(time.UnixMilli(int64(binary.BigEndian.Uint64(n.Value[1:])))).Abs() < tidyEvery {
		return false, nil
	}
	n.Value = binary.BigEndian.AppendUint64([]byte{tidyFormat}, uint64(clustertime.Now().UnixMilli()))
	err = h.cfg.Catalog.SetNote(ctx, "", n)
	return err == nil, err
}

// tidyAll goes on behind what fails.
func (h *Host) tidyAll(ctx context.Context) error {
	families, err := h.cfg.Catalog.Families(ctx, "", false)
	errs := []error{err}
	for _, ns := range families {
		errs = append(errs, h.tidyFamily(ctx, ns))
	}
	return errors.Join(append(errs, h.dropLogs(ctx))...)
}

// tidyFamily frees what was deleted, and makes clones of clones independent. What is
// left of blobs that are mostly dead is rewritten by the owners of the volumes, or, if
// there are none, here.
func (h *Host) tidyFamily(ctx context.Context, ns store.NS) error {
	freed, err := h.sweep(ctx, ns)
	if err != nil {
		return err
	}
	flattened, owned := 0, false
	err = h.eachVolume(ctx, ns, func(v *machine.Volume) error {
		if err := h.adopt(ctx, catalog.VolumeID{Family: ns, Branch: v.Branch}, nil); !errors.Is(err, errJournalsKept) {
			h.later(err)
		}
		owned = owned || v.Owner != ""
		if v.Depth <= machine.FlattenDepth {
			return nil
		}
		flattened++
		_, err := h.steps(ctx, func() (*machine.Progress, error) { return h.rows.Flatten(ctx, ns, v.Branch) })
		return err
	})
	if err == nil && !owned {
		err = volume.Compact(ctx, h.volumes, ns)
	}
	if err != nil {
		return err
	}
	more, err := h.sweep(ctx, ns) // of what flattening let go
	if freed+more+flattened > 0 {
		h.log.Info("freed the space of volumes", "family", ns.ID(), "blobs", freed+more, "flattened_volumes", flattened)
	}
	return err
}

func (h *Host) sweep(ctx context.Context, ns store.NS) (blobs int, err error) {
	return h.steps(ctx, func() (*machine.Progress, error) { return h.rows.Sweep(ctx, ns) })
}

// steps does a piece of work to its end and returns how many blobs that freed.
func (h *Host) steps(ctx context.Context, step func() (*machine.Progress, error)) (blobs int, err error) {
	for {
		p, err := step()
		if err != nil {
			return blobs, err
		}
		if blobs += p.Blobs; !p.More {
			return blobs, nil
		}
		if err := ctx.Err(); err != nil {
			return blobs, err
		}
	}
}

func (h *Host) eachVolume(ctx context.Context, ns store.NS, f func(*machine.Volume) error) error {
	for after := machine.Branch(0); ; {
		p, err := h.rows.Volumes(ctx, ns, after, machine.MaxPage)
		if err != nil {
			return err
		}
		for i := range p.Volumes {
			after = p.Volumes[i].Branch
			if err := f(&p.Volumes[i]); err != nil {
				return err
			}
		}
		if !p.More {
			return nil
		}
	}
}
