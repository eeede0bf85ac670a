package mount

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	firstPause = 3 * time.Millisecond
	maxPause   = 500 * time.Millisecond
	// recallPause is the longest delay while another mount is being asked to return a lease.
	recallPause = 100 * time.Millisecond
)

// newBackoff returns the delays between the attempts of a call.
func newBackoff() retry.Backoff { return retry.Exponential(firstPause, maxPause) }

// absent reports whether an error says no more than that somebody cannot be reached.
func absent(err error) bool {
	return store.Is(err, store.KindUnavailable) || store.Is(err, store.KindMoved) || store.Is(err, store.KindStaleMap)
}

// ask asks until there is an answer or ctx ends.
func ask[T any](ctx context.Context, f func(context.Context) (T, error)) (T, error) {
	for p := newBackoff(); ; {
		v, err := f(ctx)
		if err == nil || !absent(err) && !store.Is(err, store.KindTimeout) {
			return v, err
		}
		if p.Wait(ctx) != nil {
			return v, ctx.Err()
		}
	}
}

// look asks once the machine knows the first so many promises.
func look[T any](ctx context.Context, fs *FS, promises uint64, f func(context.Context) (T, error)) (v T, err error) {
	if err := fs.behind.wait(ctx, promises); err != nil {
		return v, err
	}
	return ask(ctx, f)
}

// do gives a command in the session of the mount, as often as it takes. What was sent is
// waited for: ctx ends only the waiting between attempts.
//
// A command whose outcome stays unknown, because no quorum answered until the store gave up, is
// repeated if again says that this does no harm. Else that is its error.
func do[T any](ctx context.Context, fs *FS, again bool, f func(context.Context, machine.SessionID) (T, error)) (T, error) {
	err := fs.behind.settle(ctx)
	if err == nil {
		err = fs.behind.lost()
	}
	if err != nil {
		var none T
		return none, err
	}
	return give(ctx, fs, again, f)
}

// give is do for a command that changes no file, once the commit queue has been waited for.
func give[T any](ctx context.Context, fs *FS, again bool, f func(context.Context, machine.SessionID) (T, error)) (T, error) {
	for p := newBackoff(); ; {
		s := fs.session.id()
		if s == noSession {
			if err := fs.session.replace(ctx, s); err != nil {
				return *new(T), err
			}
			continue
		}
		v, err := f(fs.ctx, s)
		if store.Is(err, store.KindTimeout) {
			fs.leases.doubt(s)
		}
		switch {
		case err == nil:
			return v, nil
		case store.ReasonOf(err) == machine.ReasonSession:
			if err := fs.session.replace(ctx, s); err != nil {
				return v, err
			}
			continue
		case store.ReasonOf(err) == machine.ReasonRecall:
			p.LimitNext(recallPause)
		case absent(err):
		case again && store.Is(err, store.KindTimeout):
			ctx = fs.ctx // it may have been done: nobody may give up before that is known
		default:
			return v, err
		}
		if p.Wait(ctx) != nil || fs.ctx.Err() != nil {
			return v, err
		}
	}
}
