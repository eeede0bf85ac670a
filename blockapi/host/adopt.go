package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/rollcall"
	"github.com/cairn-storage/cairn/store"
)

// watchEvery is the least time between two looks at the state of the cluster, which need no call.
// A change is acted on at the second look. By then, clients have taken their volumes over and
// living owners have moved their journals.
const watchEvery = 4 * time.Second

// errJournalsKept is the error of an adoption while garbage collection is suspended.
var errJournalsKept = errors.New("journals are kept as they are for now")

// trouble is what may leave a journal without an owner, or on a disk that it should leave.
type trouble struct {
	silent    []string
	leaving   []uint32
	abandoned map[catalog.VolumeID]uint64
}

func (h *Host) trouble() *trouble {
	t := &trouble{leaving: h.cfg.Journals.Leaving()}
	t.silent = slices.DeleteFunc(h.peers.Everyone(), func(name string) bool { return !rollcall.Silent(h.peers, name) })
	h.mu.Lock()
	defer h.mu.Unlock()
	t.abandoned = maps.Clone(h.mu.abandoned)
	return t
}

// same reports whether nothing has changed but the epochs of abandoned volumes, which each failed
// adoption raises.
func (t *trouble) same(other *trouble) bool {
	return slices.Equal(t.silent, other.silent) && slices.Equal(t.leaving, other.leaving) &&
		maps.EqualFunc(t.abandoned, other.abandoned, func(uint64, uint64) bool { return true })
}

// watchOwners looks for journals to adopt when this process has started, since it may succeed a
// dead owner, and after each change of the cluster's state.
func (h *Host) watchOwners() {
	var seen *trouble
	var handled bool
	var next time.Time
	backoff := retry.Exponential(watchEvery, tidyEvery)
	adoptions := retry.TrackEach(h.cfg.Store.Retries(), "volume-recovery")
	defer adoptions.Done()
	for retry.Sleep(h.life, watchEvery+rand.N(watchEvery/2)) == nil {
		now := h.trouble()
		if seen != nil && !now.same(seen) {
			seen = now
			handled = false
			next = time.Time{}
			backoff.Reset()
			continue
		}
		seen = now
		if handled || time.Now().Before(next) {
			continue
		}
		opening := h.opensAny(now.abandoned) // adoptAll skips an opening, which may yet fail
		results := map[string]error{}
		err := h.adoptAll(h.life, now, results)
		adoptions.Note(results)
		switch {
		case err == nil:
			handled = !opening && !h.opensAny(now.abandoned)
			next = time.Now().Add(backoff.Next())
		case errors.Is(err, errJournalsKept):
			next = time.Now().Add(watchEvery)
		case h.life.Err() == nil:
			h.log.Warn("flushing the journals of volumes without an owner failed and will be retried", "err", err)
			next = time.Now().Add(backoff.Next())
		}
	}
}

// adoptAll goes through the volumes that have ever had an owner. One that has none now may have a
// journal too: an opening that fails releases the volume, and its process may have died since.
// It adds the errors to results, by resource.
func (h *Host) adoptAll(ctx context.Context, t *trouble, results map[string]error) error {
	families, err := h.cfg.Catalog.Families(ctx, "", false)
	results[""] = err
	errs := []error{err}
	for _, ns := range families {
		err := h.rows.EachVolume(ctx, ns, 0, func(v *machine.Volume) error {
			if v.Epoch == 0 {
				return nil
			}
			id := catalog.VolumeID{Family: ns, Branch: v.Branch}
			if v.Owner != "" && (v.Owner != h.self || h.serves(id, v.Epoch)) {
				h.forgetAbandoned(id, v.Epoch)
			}
			err := h.adopt(ctx, id, t.leaving)
			if errors.Is(err, errJournalsKept) {
				return err
			}
			errs = append(errs, err)
			results["volume "+id.String()] = err
			return nil
		})
		if errors.Is(err, errJournalsKept) {
			return err
		}
		if !store.Is(err, store.KindNotFound) {
			errs = append(errs, err)
			results[""] = cmp.Or(results[""], err)
		}
	}
	return errors.Join(errs...)
}

// adopt flushes the journal of a volume and gives the volume up, if no owner looks after the
// journal. overdue are holders that a living owner has had the time to leave.
func (h *Host) adopt(ctx context.Context, id catalog.VolumeID, overdue []uint32) error {
	ctx, cancel := context.WithTimeout(ctx, firstOpening)
	defer cancel()
	row, err := h.rows.Volume(ctx, id.Family, id.Branch)
	switch {
	case store.Is(err, store.KindNotFound), store.Is(err, store.KindConflict):
		return nil // deleted, or in the recycle bin
	case err != nil:
		return err
	case len(row.Segments) == 0:
		h.forgetAbandoned(id, row.Volume.Epoch)
		return nil
	}
	p := h.use(id)
	defer h.unuse(p)
	served := p.servedBy(&row.Volume)
	if served && (row.Volume.Owner == h.self || !h.mustMove(row.Segments, overdue)) {
		return nil
	}
	awaited := !served && p.awaitsOwner()
	if err := h.mayAdopt(ctx, id, row, awaited); err != nil {
		return err
	}
	if served {
		raise(&p.retired, row.Volume.Epoch)
	}
	if s := p.site.Load(); s != nil && s.remote != nil {
		p.site.CompareAndSwap(s, nil)
	}
	s, err := p.find(ctx)
	if err == nil && s.own != nil && h.soleUser(p) {
		err = p.giveUp(ctx, s, false)
	}
	if err == nil {
		err = h.checkAdopted(ctx, id)
	}
	if err != nil && err != errElsewhere {
		return fmt.Errorf("flush the journal of %s: %w", id, err)
	}
	return nil
}

// checkAdopted fails if a volume still has a journal and no owner, so that the adoption is repeated.
func (h *Host) checkAdopted(ctx context.Context, id catalog.VolumeID) error {
	row, err := h.rows.Volume(ctx, id.Family, id.Branch)
	if err == nil && row.Volume.Owner == "" && len(machine.Segments(row.Segments).Needed(row.Volume.Flushed)) > 0 {
		return errors.New("the volume was released with segments that are not flushed")
	}
	return err
}

// serves reports whether this process has a volume open at an epoch.
func (h *Host) serves(id catalog.VolumeID, epoch uint64) bool {
	p := h.use(id)
	defer h.unuse(p)
	return p.state().Epoch == epoch
}

// opensAny reports whether this process is opening or closing one of the volumes.
func (h *Host) opensAny(volumes map[catalog.VolumeID]uint64) bool {
	return slices.ContainsFunc(h.all(), func(p *place) bool {
		_, listed := volumes[p.id]
		return listed && p.state().Busy
	})
}

// servedBy reports whether the owner in a volume's row says that it serves, opens or closes it.
func (p *place) servedBy(v *machine.Volume) bool {
	serves := func(st state) bool { return st.Busy || st.Epoch >= v.Epoch }
	switch v.Owner {
	case "":
		return false
	case p.host.self:
		return serves(p.state())
	}
	st, err := p.host.ask(p.host.life, v.Owner, p.id)
	return err == nil && serves(*st)
}

// mustMove reports whether an open segment is on an overdue holder or on a single one, although
// there is a better place.
func (h *Host) mustMove(segments machine.Segments, overdue []uint32) bool {
	open := slices.DeleteFunc(slices.Clone(segments), func(s machine.Segment) bool { return s.Sealed })
	if !open.On(overdue) && !slices.ContainsFunc(open, func(s machine.Segment) bool { return len(s.Holders) == 1 }) {
		return false
	}
	places, err := h.cfg.Journals.Place(1)
	return err == nil && len(places[0]) > 1
}

// mayAdopt fails if recovering a journal now could lose a write. Only a client may decide that.
// One that awaits an owner has done so for the writes that no flush covered.
func (h *Host) mayAdopt(ctx context.Context, id catalog.VolumeID, row *machine.Takeover, awaited bool) error {
	// After a restore a newer backup may need the journal. Then no holder lists its logs.
	if !slices.ContainsFunc(h.cfg.Journals.Holders(), h.listsLogs) {
		return errJournalsKept
	}
	// This gives up long before a recovery would go on without retired holders.
	ctx, cancel := context.WithTimeout(ctx, reachTimeout)
	defer cancel()
	var err error
	if awaited {
		err = volume.ReachFlushed(ctx, h.volumes, id.Family, id.Branch, row)
	} else {
		err = volume.Reach(ctx, h.volumes, id.Family, id.Branch, row.Volume.Epoch)
	}
	if err != nil {
		return fmt.Errorf("reach the journal of %s: %w", id, err)
	}
	return nil
}

func (h *Host) listsLogs(holder uint32) bool {
	ctx, cancel := context.WithTimeout(h.life, reachTimeout)
	defer cancel()
	_, err := h.cfg.Journals.Logs(ctx, holder, store.Log{}, 1)
	return err == nil
}

func (h *Host) soleUser(p *place) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return p.users == 1
}
