package offsite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/node/offsite/upload"
	"github.com/cairn-storage/cairn/node/offsite/verify"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	maxPasses = 5
	// maxCheckedBlobs is the size up to which a run finds all blobs of its point in the target's
	// listing. In a larger point the scheduled verification finds those of earlier runs.
	maxCheckedBlobs = 100_000
	// maxMarkTime is how long a run looks for unmarked damage. Then that is left to the verification job.
	maxMarkTime = time.Minute
)

// Run takes a point, after any run that is in progress. The point may have gaps.
func (s *Service) Run(ctx context.Context, meter *record.Meter) (client.OffsitePoint, error) {
	for {
		at, err := s.site()
		if err != nil {
			return client.OffsitePoint{}, err
		}
		point, err := s.tryRun(ctx, at, s.jobs.NewToken(), meter)
		if !errors.Is(err, schedule.ErrFenced) {
			return point, err
		}
		if state, _ := at.state(); state.Running != nil {
			state.Running.Step = "an earlier run is " + state.Running.Step
			meter.Set(*state.Running)
		}
		if err := retry.Sleep(ctx, time.Second/4); err != nil {
			return point, err
		}
	}
}

func (s *Service) tryRun(ctx context.Context, at site, token schedule.Token, meter *record.Meter) (client.OffsitePoint, error) {
	if at.cluster().CollectionHeld {
		return client.OffsitePoint{}, &store.Error{
			Op: "take an off-site point", Kind: store.KindConflict, Err: errors.New("a restore or a recovery is not accepted yet"), Hint: "see `cairn restore accept --help`",
		}
	}
	if !s.local.TryAcquire(1) {
		return client.OffsitePoint{}, schedule.ErrFenced
	}
	defer s.local.Release(1)
	meter.Begin("reading the target", 0)
	r := &run{cfg: &s.cfg, link: s.link, lease: lease{site: at, token: token, now: s.cfg.Now, meter: meter}}
	err := r.hold(ctx)
	if r.taken.ID != "" { // the status has any later error
		return r.taken, nil
	}
	return r.taken, err
}

// run takes one point.
type run struct {
	lease
	cfg   *Config
	link  *target.Link   // for what this node reads
	state *record.Record // when the run began
	to    archive.Archive

	newest   archive.PointID // in the folder, or "0"
	previous *archive.Point  // that point, or nil if it is unreadable
	mending  bool            // the target has damage, so a pass relies on no earlier one
	suspect  bool            // some of that damage may have no mark, so the point cannot be complete
	taken    client.OffsitePoint
}

func (r *run) work(ctx context.Context) error {
	if err := r.findPrevious(ctx); err != nil {
		return err
	}
	takeErr := r.take(ctx)
	// Expiry follows a failure too, because a full target needs it.
	if err := r.expire(ctx, takeErr == nil); err != nil && takeErr == nil {
		return fmt.Errorf("point %s is stored, but expiry failed: %w", r.taken.ID, err)
	}
	return takeErr
}

func (r *run) findPrevious(ctx context.Context) (err error) {
	r.to, err = r.open(ctx)
	if err != nil {
		return err
	}
	ids, err := r.to.PointIDs(ctx)
	r.newest = slices.Max(append(ids, "0"))
	r.mending = r.state.Damage.Reports > 0
	if err != nil || len(ids) == 0 {
		return err
	}
	if r.newest.Time().After(r.now()) {
		return &store.Error{
			Op: "take an off-site point", Kind: store.KindConflict, Err: fmt.Errorf("point %s is in the future", r.newest),
			Hint: "set the clocks, or delete " + r.to.Store.Where(r.to.PointName(r.newest)),
		}
	}
	r.previous, err = r.to.Point(ctx, r.newest)
	if archive.DamageOf(err) != nil || store.Is(err, store.KindUnknownFormat) {
		return nil
	}
	return err
}

// examine checks a point within the bandwidth limit, and marks its damage.
func (r *run) examine(ctx context.Context, point archive.Point, depth verify.Depth) (*verify.Result, error) {
	point.Store = r.link.To(point.Store)
	return verify.Check(ctx, &point, verify.Options{Depth: depth, Machines: r.cfg.Machines, Meter: r.meter, Mark: true})
}

// markAll reads the whole previous point if it has damage without marks, which a new one would inherit.
func (r *run) markAll(ctx context.Context) error {
	if !r.state.Damage.Unmarked || r.newest == "0" {
		return nil
	}
	r.suspect = true
	if r.previous == nil {
		return nil
	}
	bounded, cancel := context.WithTimeout(ctx, maxMarkTime)
	defer cancel()
	r.previous.ConfirmDamage(true)
	found, err := r.examine(bounded, *r.previous, verify.All)
	if err != nil || found.Unmarked {
		return ctx.Err() // a partial point is better than none
	}
	r.suspect = false
	return r.change(ctx, func(state *record.Record) { state.ReadAll(r.state) })
}

const suspectGap = "the target has damaged objects, and not all are known until `cairn offsite verify --all` or the cluster's own check has ended"

// take makes passes until one yields a point.
func (r *run) take(ctx context.Context) error {
	if err := r.markAll(ctx); err != nil {
		return err
	}
	var sent int64
	for pass := 1; ; pass++ {
		point := &archive.Point{Archive: r.to, OffsitePoint: &pb.OffsitePoint{TakenMs: r.now().UnixMilli(), SentBytes: sent}}
		if r.suspect {
			point.Gaps = []string{suspectGap}
		}
		err := r.upload(ctx, point)
		if err == nil {
			err = r.check(ctx, point)
		}
		if err == nil {
			return r.commit(ctx, point)
		}
		if store.ReasonOf(err) != upload.ReasonAgain || pass == maxPasses {
			return err
		}
		sent = point.SentBytes
		r.cfg.Logger.Info("the off-site backup needs another pass", "why", err)
		if err := retry.Sleep(ctx, time.Duration(pass)*time.Second/4); err != nil {
			return err
		}
	}
}

// check looks for the point's objects at the target, from this node. If some are gone, it prepares a
// pass that relies on no earlier one.
func (r *run) check(ctx context.Context, point *archive.Point) error {
	var blobs int64
	for _, t := range point.Tables() {
		blobs += t.Blobs
		point.BlobBytes += t.BlobBytes
	}
	marked, err := point.HasMarks(ctx)
	if err != nil {
		return err
	}
	depth := verify.Listing
	if blobs > maxCheckedBlobs && !marked {
		depth = verify.Pages
	}
	found, err := r.examine(ctx, *point, depth)
	if err != nil {
		return err
	}
	if found.Faults == 0 {
		point.BlobBytes = cmp.Or(found.BlobBytes, point.BlobBytes)
		return nil
	}
	names := slices.Sorted(maps.Keys(found.Damaged))
	r.mending = true
	r.cfg.Logger.Warn("the off-site target has lost objects; older points may be damaged", "count", found.Faults, "first", names[0])
	return upload.Again(fmt.Sprintf("%v at the target; check that it keeps what it is given, and that all nodes reach the same one", found.Damaged[names[0]]))
}

func (r *run) commit(ctx context.Context, point *archive.Point) error {
	point.ID = archive.IDOf(point.OffsitePoint)
	if err := r.renew(ctx); err != nil {
		return err
	}
	if err := point.Commit(ctx); err != nil {
		return err
	}
	if _, err := r.to.Point(ctx, point.ID); err != nil {
		return err
	}
	r.taken = point.Describe()
	r.cfg.Logger.Info("took an off-site point", "point", point.ID, "sent_bytes", point.SentBytes, "excluded", len(r.taken.Excluded))
	return r.change(ctx, func(state *record.Record) {
		state.Taken = r.taken.Taken
		state.Points = append(state.Points, r.taken.ID)
		state.Excluded = len(r.taken.Excluded)
		if state.Damage.Reports == r.state.Damage.Reports {
			state.Damage = record.Damage{Unmarked: r.suspect && state.Damage.Unmarked}
		}
		if !r.taken.Complete {
			state.Error = fmt.Sprintf("the last point has gaps; see `cairn offsite show %s`", point.ID)
			return
		}
		state.Error = ""
		state.Newest = new(r.taken)
		state.Newest.Excluded = nil // there may be too many
	})
}
