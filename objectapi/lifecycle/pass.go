package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/tiering"
	"github.com/cairn-storage/cairn/store"
)

// actionsAtOnce is how many moves or aborts of a bucket run at a time.
const actionsAtOnce = 4

// runPass is the job: it goes on with the pass that runs, or begins one that is due.
func (w *Worker) runPass(ctx context.Context, b *bucket.Bucket, turn *jobs.Turn) (time.Duration, error) {
	progress, err := decodeProgress(turn.State())
	if err != nil {
		return 0, err
	}
	m, err := marksOf(b)
	if err != nil {
		return 0, err
	}
	now := turn.Now()
	due := progress.schedule(digest(b), m.Asked, now, w.Pace.Day)
	if err := turn.Save(ctx, progress.encode()); err != nil || !due {
		return progress.Next.Sub(now), err
	}
	walk, err := w.walkOf(b)
	if err != nil {
		return 0, err
	}
	r := &run{Worker: w, walk: walk, b: b, turn: turn, pass: progress.Running}
	switch err := r.finish(ctx, &progress); {
	case errors.Is(err, bucket.ErrChanged):
		return 0, nil
	case err != nil || r.pass.Asked < m.Asked:
		return 0, err
	}
	return progress.Next.Sub(turn.Now()), nil
}

// run is a pass for as long as one gateway works on it by one generation of the bucket.
type run struct {
	*Worker
	*walk
	b    *bucket.Bucket
	turn *jobs.Turn

	counting sync.Mutex // guards the counts of pass while actions run
	pass     *Pass
}

// finish takes the running pass to its end.
func (r *run) finish(ctx context.Context, progress *Progress) error {
	for !r.pass.Cursor.Done {
		page, err := r.step(ctx, r.pass.Cursor, r.turn.Now())
		if err == nil && len(page.Actions) > 0 {
			err = r.act(ctx, page.Actions)
		}
		if err != nil {
			return err
		}
		r.examined.Add(float64(page.Examined))
		r.pass.Examined += int64(page.Examined)
		r.pass.Cursor = page.Next
		if page.Examined > 0 {
			if err := r.turn.Save(ctx, progress.encode()); err != nil {
				return err
			}
		}
	}
	r.passes.Inc()
	r.pass.Ended, r.pass.Cursor = r.turn.Now(), Cursor{}
	progress.Running, progress.Last = nil, r.pass
	return r.turn.Save(ctx, progress.encode())
}

// act carries out the actions of a page.
func (r *run) act(ctx context.Context, actions []Action) error {
	// The runner hears of a change within a second, in which many pages could be deleted.
	if err := r.Buckets.CheckCurrent(ctx, r.b); err != nil {
		return err
	}
	var deletions, others []*Action
	for i := range actions {
		switch a := &actions[i]; a.Kind {
		case KindExpire, KindAddMarker, KindRemoveMarker:
			deletions = append(deletions, a)
		default:
			others = append(others, a)
		}
	}
	if err := r.expire(ctx, deletions); err != nil {
		return err
	}
	var g errgroup.Group
	g.SetLimit(actionsAtOnce)
	for _, a := range others {
		g.Go(func() error { return r.try(ctx, a) })
	}
	return g.Wait()
}

func (r *run) expire(ctx context.Context, actions []*Action) error {
	expiries, list := make([]machine.Expiry, len(actions)), make([]*machine.Expiry, len(actions))
	for i, a := range actions {
		expiries[i] = machine.Expiry{Key: a.Key, Version: a.version.Version, Stamp: a.version.Stamp(), Newer: a.newer}
		list[i] = &expiries[i]
	}
	err := r.rows.Expire(ctx, r.ns, r.b.Owner, list)
	for i, x := range expiries {
		if x.Done {
			r.count(actions[i])
		}
		if x.Drain && err == nil {
			err = r.rows.Drain(ctx, r.ns, x.Key)
		}
	}
	return err
}

// try carries out a move or an abort. Its failure is counted; only the end of ctx is an error.
func (r *run) try(ctx context.Context, a *Action) error {
	do := r.move
	if a.Kind == KindAbort {
		do = r.abort
	}
	switch err := do(ctx, a); {
	case err == nil:
		r.count(a)
	case ctx.Err() != nil:
		return ctx.Err()
	case !store.Is(err, store.KindNotFound) && !store.Is(err, store.KindConflict):
		r.fail(a, err)
	}
	return nil
}

func (r *run) abort(ctx context.Context, a *Action) error {
	left, err := r.rows.Abort(ctx, r.ns, a.Key, a.upload)
	if left {
		return r.rows.Drain(ctx, r.ns, a.Key)
	}
	return err
}

func (r *run) move(ctx context.Context, a *Action) error {
	v := a.version
	state, err := tiering.Parse(v.Tiering)
	if err == nil {
		err = r.checkUnchanged(ctx, v)
	}
	if err != nil {
		return err
	}
	to := machine.Transition{StorageClass: a.To, IfTiering: &v.Tiering, Tell: machine.Transitioned}
	switch {
	case a.Kind == KindTier:
		to.StorageClass, to.Class, to.Tell = class.IntelligentTiering, placement(a.tier.Like()), 0
		if a.tier >= tiering.Archive && a.tier != state.Tier {
			to.Tell = machine.Tiered
		}
		state.Tier = a.tier
	case a.To == class.IntelligentTiering:
		to.Class, state = placement(a.To), tiering.State{Accessed: store.TimeOf(r.turn.Now())}
		if err := r.ExpectTiered(ctx, r.b); err != nil {
			return err
		}
	default:
		to.Class, state = placement(a.To), tiering.State{Restore: state.Restore}
	}
	to.Tiering = state.Encode()
	return r.Move(ctx, r.b, v.Key, v.Version, to)
}

// checkUnchanged looks at a version again: the moves before it may have taken hours.
func (r *run) checkUnchanged(ctx context.Context, v *machine.Version) error {
	now, err := r.rows.Get(ctx, r.ns, v.Key, machine.Window{Of: v.Version})
	if err != nil {
		return err
	}
	current, err := r.rows.Get(ctx, r.ns, v.Key, machine.Window{})
	if err != nil && !store.Is(err, store.KindNotFound) {
		return err
	}
	if latest := err == nil && current.Version == v.Version; latest != v.Latest || now.Stamp() != v.Stamp() {
		return &store.Error{Op: "move object", Kind: store.KindConflict, Resource: v.Key}
	}
	return nil
}

func (r *run) count(a *Action) {
	r.Done(r.b, a)
	r.actions.WithLabelValues(string(a.Kind)).Inc()
	r.counting.Lock()
	defer r.counting.Unlock()
	r.pass.Add(a)
}

// fail logs the first failure of a pass: the others are likely the same.
func (r *run) fail(a *Action, err error) {
	r.failures.WithLabelValues(string(a.Kind)).Inc()
	r.counting.Lock()
	defer r.counting.Unlock()
	if r.pass.Failed == 0 {
		r.Logger.Warn("a lifecycle action failed; the next pass will retry it", "bucket", r.b.Name, "action", a.Kind, "key", a.Key, "cause", err)
	}
	r.pass.Failed++
	r.pass.Failure = fmt.Sprintf("%s of %q: %.2000v", a.Kind, a.Key, err)
}
