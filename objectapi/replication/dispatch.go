package replication

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// dispatching is how many keys are dispatched at a time.
const dispatching = 16

// dispatch takes the next page of the outbox, and reports whether it had rows.
func (r *run) dispatch(ctx context.Context) (worked bool, err error) {
	changes, more, err := r.Objects.Outbox(ctx, r.bucket.NS(), machine.Replication, r.outbox, machine.MaxPage)
	if err != nil {
		return false, err
	}
	if len(changes) > 0 {
		// The rows that were just read must be of no newer configuration than the run's.
		if err := r.Buckets.CheckCurrent(ctx, r.bucket); err != nil {
			return false, err
		}
	}
	all := make([]*machine.Dispatch, len(changes))
	for i, c := range changes {
		all[i] = &machine.Dispatch{Key: c.Key, Seq: c.Seq, Version: c.Version, Since: c.At, Data: c.Kind == machine.Created || c.Kind == machine.Marked}
	}
	worked = len(changes) > 0 || r.outbox != nil
	// Going round, so that busy keys at the beginning do not keep it from the rest.
	if r.outbox = nil; more {
		r.outbox = &changes[len(changes)-1]
	}
	return worked, r.dispatchAll(ctx, all, r.route)
}

// route fills in where a change goes.
func (r *run) route(ctx context.Context, x *machine.Dispatch) error {
	v, err := r.version(ctx, x.Key, x.Version)
	if v != nil {
		x.Routes = routesOf(r.config.senders(x.Key, v, x.Data))
	}
	return err
}

// version returns a version or a marker, nil if it is gone.
func (r *run) version(ctx context.Context, key string, id machine.VersionID) (*machine.Record, error) {
	o, err := r.Objects.Get(ctx, r.bucket.NS(), key, machine.Window{Of: id})
	if m, ok := errors.AsType[*machine.MarkerError](err); ok {
		return m.Marker, nil
	}
	if store.ReasonOf(err) == machine.ReasonVersion {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return &o.Record, nil
}

// dispatchAll runs dispatches, those of one key in their order, which are next to each other.
// prepare, if set, completes each first. The lanes are told of the keys.
func (r *run) dispatchAll(ctx context.Context, all []*machine.Dispatch, prepare func(context.Context, *machine.Dispatch) error) error {
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(dispatching)
	for rest := all; len(rest) > 0; {
		n := 1
		for n < len(rest) && rest[n].Key == rest[0].Key {
			n++
		}
		ofKey := rest[:n]
		rest = rest[n:]
		g.Go(func() (err error) {
			for _, x := range ofKey {
				if prepare != nil {
					err = prepare(ctx, x)
				}
				if err == nil {
					err = r.commands.Dispatch(ctx, r.bucket.NS(), x)
				}
				if err != nil {
					return err
				}
			}
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return err
	}
	for _, x := range all {
		for _, route := range x.Routes {
			r.lane(route.To).add(x.Key)
		}
	}
	return nil
}
