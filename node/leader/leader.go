package leader

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/served"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Patience with one replica before the next is tried, and with all of them
// before the caller is told. The second covers an election with room to spare.
const (
	tryTimeout  = 4 * time.Second
	callTimeout = 30 * time.Second
	firstPause  = 10 * time.Millisecond
	maxPause    = 300 * time.Millisecond
)

// ReasonAgain marks an error of [store.KindMoved] from a leader that does not serve a key now.
// The next attempt follows at once, so try must have waited for a change.
const ReasonAgain = "range-changing"

// Finder remembers who led which group. It is safe for concurrent use.
type Finder struct {
	leads Leads

	mu      sync.Mutex
	leaders map[raftgroup.GroupID]placement.NodeID
	polls   map[raftgroup.GroupID]*polls
	lostAt  map[raftgroup.GroupID]time.Time // when a poll last found no quorum
}

// New returns a finder that knows no leader yet and asks about them over f.
func New(f fabric.Fabric) *Finder {
	return newFinder(func(ctx context.Context, node placement.NodeID, g raftgroup.GroupID) (raftgroup.Role, error) {
		return raftgroup.AskRole(ctx, f, node, g)
	})
}

func newFinder(leads Leads) *Finder {
	return &Finder{
		leads: leads, leaders: map[raftgroup.GroupID]placement.NodeID{},
		polls: map[raftgroup.GroupID]*polls{}, lostAt: map[raftgroup.GroupID]time.Time{},
	}
}

type heldKey struct{}

// Held returns the context of a call that the leader may hold for a time before it answers.
func Held(ctx context.Context, d time.Duration) context.Context {
	return context.WithValue(ctx, heldKey{}, d)
}

func heldFor(ctx context.Context) time.Duration {
	d, _ := ctx.Value(heldKey{}).(time.Duration)
	return d
}

// Target is a group and its voters as the caller knows them now.
type Target struct {
	Group   raftgroup.GroupID
	Members []placement.NodeID
}

// Call runs try at the leader. locate is asked before every attempt, as a map
// may have changed meanwhile. An error of try of [store.KindMoved],
// [store.KindUnavailable] or [store.KindTimeout] leads to another attempt; any
// other one is returned as it is. At the end of patience the error is
// [store.KindTimeout] if any attempt may have been executed, else
// [store.KindUnavailable]. If no majority of the members responds, that error
// comes within five seconds and has [store.ReasonNoQuorum]; members that serve
// reads without a majority are tried first.
func (f *Finder) Call(ctx context.Context,
	locate func(context.Context) (Target, error),
	try func(ctx context.Context, to placement.NodeID) error,
) (err error) {
	if heldFor(ctx) == 0 {
		wait := served.Await(ctx)
		defer func() { wait.End(err) }()
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	unknown, refused := false, false
	began := time.Now()
	var rejected []placement.NodeID // members that failed this call while they served reads
	backoff := retry.Exponential(firstPause, maxPause)
	for attempt := 0; ; attempt++ {
		t, err := locate(ctx)
		if err != nil && unknown {
			return outOfTime(ctx, unknown, err)
		}
		if err != nil {
			return err
		}
		to := f.pick(t, attempt)
		wait := max(doubtAfter+heldFor(ctx)-time.Since(began), askPause)
		if f.inOutage(t.Group) {
			wait = askPause
		}
		found, err := f.attempt(ctx, t, to, wait, try)
		if !retryable(err) {
			if err == nil {
				f.learn(t.Group, to)
			}
			return err
		}
		if store.ReasonOf(err) == ReasonAgain && ctx.Err() == nil {
			f.learn(t.Group, to)
			continue
		}
		unknown = unknown || !store.Is(err, store.KindMoved) && !store.Is(err, store.KindUnavailable)
		hinted := f.failed(t.Group, to, err)
		if found.leader != 0 {
			f.learn(t.Group, found.leader)
			continue
		}
		if hinted && attempt == 0 {
			continue
		}
		refused = refused || store.ReasonOf(err) == store.ReasonRefused
		if refused || time.Since(began) >= doubtAfter || f.inOutage(t.Group) {
			found = f.poll(ctx, t)
		}
		if slices.Contains(found.readers, to) {
			rejected = append(rejected, to)
		}
		switch i := slices.IndexFunc(found.readers, func(r placement.NodeID) bool { return !slices.Contains(rejected, r) }); {
		case found.leader != 0 && found.leader != to:
			f.learn(t.Group, found.leader)
			if refused {
				refused = false
				continue
			}
		case i >= 0:
			f.learn(t.Group, found.readers[i])
			continue
		case found.lost:
			return noQuorum(t, found, unknown, err)
		}
		if backoff.Wait(ctx) != nil {
			return outOfTime(ctx, unknown, err)
		}
	}
}

func retryable(err error) bool {
	return store.Is(err, store.KindMoved) || store.Is(err, store.KindUnavailable) ||
		store.Is(err, store.KindTimeout) || store.Is(err, store.KindCanceled)
}

// pick returns the last known leader, or the members in turn.
func (f *Finder) pick(t Target, attempt int) placement.NodeID {
	f.mu.Lock()
	defer f.mu.Unlock()
	if l, ok := f.leaders[t.Group]; ok {
		return l
	}
	return t.Members[(attempt+int(t.Group))%len(t.Members)]
}

func (f *Finder) learn(g raftgroup.GroupID, node placement.NodeID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.leaders[g] = node
}

// failed forgets node as the leader; it reports whether err names another one.
func (f *Finder) failed(g raftgroup.GroupID, node placement.NodeID, err error) bool {
	f.mu.Lock()
	if f.leaders[g] == node {
		delete(f.leaders, g)
	}
	f.mu.Unlock()
	l, ok := raftgroup.LeaderHint(err)
	if !ok || l == node {
		return false
	}
	f.learn(g, l)
	return true
}

func outOfTime(ctx context.Context, unknown bool, last error) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return &store.Error{
		Op: "metadata", Kind: failureKind(unknown), Err: last,
		Hint: "a metadata group has no leader or is overloaded; see `cairn status`",
	}
}

func failureKind(outcomeUnknown bool) store.ErrKind {
	if outcomeUnknown {
		return store.KindTimeout
	}
	return store.KindUnavailable
}

func noQuorum(t Target, found finding, unknown bool, last error) error {
	cause := fmt.Errorf("the group has no quorum: %d of its %d voters respond, and %d are needed",
		found.responding, len(t.Members), len(t.Members)/2+1)
	if store.ReasonOf(last) == store.ReasonNoQuorum {
		cause = fmt.Errorf("%w; %w", cause, errors.Unwrap(last))
	}
	return &store.Error{
		Op: "metadata", Kind: failureKind(unknown), Reason: store.ReasonNoQuorum, Resource: fmt.Sprintf("group %d", t.Group), Err: cause,
		Hint: "bring back the nodes that `cairn status` lists as down; if they are lost, see `cairn recover --help`",
	}
}
