package host

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// tidyEvery is how often journals are examined that may have lost their owner or their volume.
const tidyEvery = 10 * time.Minute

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
// within minutes of any change. Each step is complete in itself, and two processes that do
// the same are no harm.
func (h *Host) tidy() {
	jobs := schedule.Start(h.cfg.Store, clustertime.Now, h.log)
	defer jobs.Close()
	jobs.Add(catalog.FamilyJob("volume-space", h.tidyFamily), schedule.Periodic("volume-orphan-journals", time.Hour, h.dropOrphanLogs))
	logs := time.NewTicker(tidyEvery)
	defer logs.Stop()
	drops := retry.Track(h.cfg.Store.Retries(), "volume-journal-removal", "")
	defer drops.Done()
	for {
		select {
		case <-h.untidy:
			h.mu.Lock()
			families := h.mu.untidy
			h.mu.untidy = make(map[store.NS]bool)
			h.mu.Unlock()
			for ns := range families {
				_, err := h.tidyFamily(h.life, ns)
				h.later(err)
			}
		case <-logs.C:
			err := h.dropChangedLogs(h.life)
			drops.Note(err)
			h.later(err)
		case <-h.life.Done():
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

// tidyFamily frees what was deleted, and makes clones of clones independent. What is
// left of blobs that are mostly dead is rewritten by the owners of the volumes, or, if
// there are none, here.
func (h *Host) tidyFamily(ctx context.Context, ns store.NS) (next schedule.Next, _ error) {
	h.changed.add(ns)
	freed, err := h.sweep(ctx, ns)
	if err != nil {
		return next, err
	}
	flattened, owned := 0, false
	err = h.rows.EachVolume(ctx, ns, 0, func(v *machine.Volume) error {
		unadopted := h.adopt(ctx, catalog.VolumeID{Family: ns, Branch: v.Branch}, nil)
		if !errors.Is(unadopted, errJournalsKept) {
			h.later(unadopted)
		}
		if unadopted != nil || v.Owner != "" { // an owner's death changes no row
			next = schedule.After(tidyEvery, "the next check of a volume's journal")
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
		return next, err
	}
	more, err := h.sweep(ctx, ns) // of what flattening let go
	if freed+more+flattened > 0 {
		h.log.Info("freed the space of volumes", "family", ns.ID(), "blobs", freed+more, "flattened_volumes", flattened)
	}
	return next, err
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
