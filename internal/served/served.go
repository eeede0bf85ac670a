// Package served counts the client requests that fail or hang for the cluster's own reasons.
//
// A front end begins a [Request], which travels in the context. The engine marks the time that it
// spends on it with [Await]. So a slow client, a rate limit or a quota is never held against the cluster.
package served

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/store"
)

const (
	// HungAfter is how long the engine may keep all requests of a subject waiting.
	HungAfter = 5 * time.Second
	// abandonedAfter is the wait from which a client that gives up counts as failed.
	abandonedAfter = 2 * time.Second
	// Memory is how long a failure is reported.
	Memory = 10 * time.Second
)

// Subject is what requests are counted by.
type Subject struct {
	Kind  store.Kind
	Name  string // of the bucket, volume or filesystem; empty until it is known to exist
	Write bool
}

// Trouble describes the requests of a subject that have lately failed, or hang.
type Trouble struct {
	Subject
	Failed, Hung int
	Since        time.Time
	// Unbroken is for how long they have failed without a success in between.
	Unbroken time.Duration
	Cause    store.ErrKind // of the last failure
}

// Tally counts the requests of one process. A nil tally counts nothing.
type Tally struct {
	mu        sync.Mutex
	subjects  map[Subject]state // those with a wait or a recent failure
	succeeded time.Time         // when a request last did
	failed    uint64
}

type state struct {
	waiting  int
	progress time.Time // the first wait began, or the last one ended well

	failed      int
	first, last time.Time // failure
	unbroken    time.Time // the first failure since a success; zero if a success came last
	cause       store.ErrKind
}

// NewTally returns an empty tally.
func NewTally() *Tally { return &Tally{subjects: map[Subject]state{}} }

// update changes the state of a subject.
func (t *Tally) update(of Subject, change func(s *state, now time.Time)) {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	s := t.subjects[of].at(now)
	change(&s, now)
	t.storeLocked(of, s)
}

// at forgets failures that are too old.
func (s state) at(now time.Time) state {
	if s.failed > 0 && now.Sub(s.last) > Memory {
		return state{waiting: s.waiting, progress: s.progress}
	}
	return s
}

func (t *Tally) storeLocked(of Subject, s state) {
	if s.waiting == 0 && s.failed == 0 {
		delete(t.subjects, of)
		return
	}
	t.subjects[of] = s
}

// Troubles returns the subjects whose requests fail or hang, the worst first, and when any request last succeeded.
func (t *Tally) Troubles() (troubles []Trouble, succeeded time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	for of, s := range t.subjects {
		s = s.at(now)
		t.storeLocked(of, s)
		found := Trouble{Subject: of, Failed: s.failed, Since: s.first, Cause: s.cause}
		if !s.unbroken.IsZero() {
			found.Unbroken = s.last.Sub(s.unbroken)
		}
		if s.waiting > 0 && now.Sub(s.progress) >= HungAfter {
			found.Hung = s.waiting
			found.Unbroken = max(found.Unbroken, now.Sub(s.progress))
		}
		if found.Failed == 0 {
			found.Since = s.progress
		}
		if found.Failed+found.Hung > 0 {
			troubles = append(troubles, found)
		}
	}
	slices.SortFunc(troubles, func(a, b Trouble) int { return cmp.Compare(b.Unbroken, a.Unbroken) })
	return troubles, t.succeeded
}

// Failures returns how many requests have failed since the start.
func (t *Tally) Failures() uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.failed
}

// Request is one request of a client. Its methods do nothing on nil.
type Request struct {
	tally    *Tally
	subject  atomic.Pointer[Subject]
	fault    atomic.Pointer[store.ErrKind] // the engine's last failure
	answered atomic.Bool                   // the engine has completed a step
}

type requestKey struct{}

// Begin returns a request, and the context that carries it.
func (t *Tally) Begin(ctx context.Context, of Subject) (context.Context, *Request) {
	if t == nil {
		return ctx, nil
	}
	r := &Request{tally: t}
	r.subject.Store(&of)
	return context.WithValue(ctx, requestKey{}, r), r
}

// About says what the request of a context is for, once that is known.
func About(ctx context.Context, name string, write bool) {
	r, ok := ctx.Value(requestKey{}).(*Request)
	if ok {
		r.subject.Store(&Subject{Kind: r.subject.Load().Kind, Name: name, Write: write})
	}
}

// Blame notes a failure that is the cluster's, though not the engine's.
func (r *Request) Blame(kind store.ErrKind) {
	if r != nil {
		r.fault.Store(&kind)
	}
}

// End counts the request. An error counts only if the engine has failed it, or [Request.Blame] was called.
func (r *Request) End(err error) {
	if r == nil {
		return
	}
	fault := r.fault.Load()
	switch {
	case err == nil, fault == nil && r.answered.Load():
		r.tally.succeed(*r.subject.Load())
	case fault != nil:
		r.tally.fail(*r.subject.Load(), *fault)
	}
}

func (t *Tally) succeed(of Subject) {
	t.update(of, func(s *state, now time.Time) {
		s.unbroken = time.Time{}
		t.succeeded = now
		unnamed := Subject{Kind: of.Kind, Write: of.Write} // the request has got that far too
		earlier, failing := t.subjects[unnamed]
		if failing {
			earlier.unbroken = time.Time{}
			t.subjects[unnamed] = earlier
		}
	})
}

func (t *Tally) fail(of Subject, cause store.ErrKind) {
	t.update(of, func(s *state, now time.Time) {
		if s.failed == 0 {
			s.first = now
		}
		if s.unbroken.IsZero() {
			s.unbroken = now
		}
		s.failed++
		s.last, s.cause = now, cause
		t.failed++
	})
}
