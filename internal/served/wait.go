package served

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// Wait is a step of bounded size that the engine takes for a request.
type Wait struct {
	tally   *Tally
	subject Subject
	request *Request // nil: the step is the whole request
	began   time.Time
}

// Await begins a step for the request of a context, if it has one.
func Await(ctx context.Context) Wait {
	r, ok := ctx.Value(requestKey{}).(*Request)
	if !ok {
		return Wait{}
	}
	w := r.tally.Await(*r.subject.Load())
	w.request = r
	return w
}

// Await begins a request that is a single step.
func (t *Tally) Await(of Subject) Wait {
	w := Wait{tally: t, subject: of}
	t.update(of, func(s *state, now time.Time) {
		if s.waiting == 0 {
			s.progress = now
		}
		s.waiting++
		w.began = now
	})
	return w
}

// End ends the step with its outcome.
func (w Wait) End(err error) {
	if w.tally == nil {
		return
	}
	kind, failed := faultOf(err, time.Since(w.began))
	w.tally.update(w.subject, func(s *state, now time.Time) {
		s.waiting--
		if !failed {
			s.progress = now
		}
	})
	switch {
	case w.request != nil && failed:
		w.request.Blame(kind)
	case w.request != nil:
		w.request.answered.Store(true)
	case failed:
		w.tally.fail(w.subject, kind)
	case err == nil:
		w.tally.succeed(w.subject)
	}
}

// faultOf tells the engine's failures from its answers, such as "not found" or a quota.
func faultOf(err error, waited time.Duration) (kind store.ErrKind, failed bool) {
	if err == nil {
		return 0, false
	}
	switch kind = store.KindOf(err); kind {
	case store.KindCanceled:
		return store.KindTimeout, waited >= abandonedAfter
	case store.KindNoSpace:
		return kind, store.ReasonOf(err) == ""
	case store.KindUnavailable, store.KindTimeout, store.KindCorrupt, store.KindInternal:
		return kind, true
	}
	return kind, false
}
