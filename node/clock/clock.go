package clock

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const (
	// tolerance is how far two clocks may differ and still agree.
	tolerance = 500 * time.Millisecond
	// plausible is how far clocks may differ for a starting node to trust either.
	plausible = time.Minute

	pollInterval = time.Second
	// doubtInterval replaces pollInterval while the system clock is not the cluster time.
	doubtInterval = 200 * time.Millisecond
	// pollTimeout bounds a round, and with it the error of a reading.
	pollTimeout = 2 * time.Second
	// settleTimeout bounds the wait for the round that follows a step.
	settleTimeout = 2 * time.Second
)

// Config is what a [Clock] needs. Nodes and Floor are called only by [Clock.Run].
type Config struct {
	Fabric fabric.Fabric
	Logger *slog.Logger
	// System reads the node's system clock.
	System func() time.Time
	// Nodes returns the root group's voters, and all nodes in a stable order.
	Nodes func() (voters, all []placement.NodeID)
	// Floor returns the latest time of the node's Raft groups.
	Floor func() time.Time
}

// Clock is a node's view of the cluster time. Its methods may be called concurrently.
type Clock struct {
	cfg   Config
	start time.Time // the zero of the monotonic clock
	state atomic.Pointer[state]
	wake  chan struct{} // starts a round early; has room for one

	mu   sync.Mutex
	next chan struct{} // closed at the end of the next round to begin
}

// state is the outcome of a round. A clock is held as its origin: the time it would have
// shown at Clock.start. An origin is constant for as long as its clock does not step.
type state struct {
	system   time.Time // origin of the system clock when the round began
	cluster  time.Time // origin of the cluster time
	trust    trust
	follows  bool // the system clock is the cluster time
	majority bool // a majority of the panel answered
}

// trust is how well a node knows the cluster time.
type trust uint8

const (
	unknown trust = iota // too few clocks have answered; the system clock stands in
	guessed              // the clocks that answered disagree
	agreed               // a majority has agreed, in this round or before
)

// New returns a clock that has no cluster time until [Clock.Run] has found one.
func New(cfg Config) *Clock {
	c := &Clock{cfg: cfg, start: time.Now(), wake: make(chan struct{}, 1), next: make(chan struct{})}
	system := c.readSystem().origin
	c.state.Store(&state{system: system, cluster: system})
	return c
}

// System returns the node's system clock, right or wrong.
func (c *Clock) System() time.Time { return c.cfg.System() }

// Now returns the cluster time. It never blocks.
func (c *Clock) Now() time.Time {
	now, stepped := c.read(c.state.Load())
	if stepped {
		c.pollSoon()
	}
	return now
}

// Settled is [Clock.Now], but after a step of the system clock it first waits to learn
// whether the other clocks stepped too. Do not call it with a lock held.
func (c *Clock) Settled() time.Time {
	now, _ := c.settle(context.Background())
	return now
}

// Stamp is [Clock.Settled] for a Raft entry. It returns [store.KindUnavailable] while the
// node has no cluster time.
func (c *Clock) Stamp(ctx context.Context) (time.Time, error) {
	now, s := c.settle(ctx)
	if s.trust == unknown {
		return time.Time{}, &store.Error{
			Op: "read the cluster time", Kind: store.KindUnavailable, Err: errors.New("too few nodes have reported their clocks"),
			Hint: "bring back a majority of the root Raft group; see `cairn status`",
		}
	}
	return now, nil
}

// Confirm returns the cluster time after a new round. ok is false if no majority answered
// in it, or if the time is only a guess.
func (c *Clock) Confirm(ctx context.Context) (now time.Time, ok bool) {
	polled := c.awaitRound(ctx, 2*pollTimeout)
	s := c.state.Load()
	now, stepped := c.read(s)
	return now, polled && !stepped && s.majority && s.trust == agreed
}

// Wait returns when the node has a cluster time from a round that began after the call.
func (c *Clock) Wait(ctx context.Context) error {
	for !c.awaitRound(ctx, 2*pollTimeout) || c.state.Load().trust == unknown {
		if err := retry.Sleep(ctx, doubtInterval); err != nil {
			return err
		}
	}
	return nil
}

// read returns the cluster time, and whether the system clock has stepped since s.
func (c *Clock) read(s *state) (now time.Time, stepped bool) {
	system, elapsed := c.cfg.System(), time.Since(c.start)
	stepped = system.Sub(s.system.Add(elapsed)).Abs() > tolerance
	if s.follows && !stepped {
		return system, false
	}
	return s.cluster.Add(elapsed), stepped
}

func (c *Clock) settle(ctx context.Context) (time.Time, *state) {
	s := c.state.Load()
	now, stepped := c.read(s)
	if stepped || s.trust == unknown {
		c.awaitRound(ctx, settleTimeout)
		s = c.state.Load()
		now, _ = c.read(s)
	}
	return now, s
}

// awaitRound starts a round and reports whether it ended in time.
func (c *Clock) awaitRound(ctx context.Context, limit time.Duration) bool {
	c.mu.Lock()
	ended := c.next
	c.mu.Unlock()
	c.pollSoon()
	timeout := time.NewTimer(limit)
	defer timeout.Stop()
	select {
	case <-ended:
		return true
	case <-timeout.C:
	case <-ctx.Done():
	}
	return false
}

func (c *Clock) pollSoon() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// Run answers other nodes, and keeps the cluster time up to date until ctx ends. Call it once.
func (c *Clock) Run(ctx context.Context) {
	rpc.ClockRead.Handle(c.cfg.Fabric, c.serve)
	var calls sync.WaitGroup
	defer calls.Wait()
	wrong := false
	for ctx.Err() == nil {
		c.mu.Lock()
		ended := c.next
		c.next = make(chan struct{})
		c.mu.Unlock()
		previous := c.state.Load()
		s := c.poll(ctx, &calls, previous.trust != agreed).decide(previous)
		c.state.Store(s)
		close(ended)
		wrong = c.logChange(s, wrong)

		interval := pollInterval
		if s.trust != agreed || s.offset().Abs() > tolerance {
			interval = doubtInterval
		}
		retry.SleepOrWake(ctx, interval, c.wake)
	}
}

// offset is how far the system clock is ahead of the cluster time.
func (s *state) offset() time.Duration { return s.system.Sub(s.cluster) }

// logChange logs when the system clock goes wrong or is right again, and returns whether
// it is wrong now.
func (c *Clock) logChange(s *state, wasWrong bool) bool {
	switch {
	case !wasWrong && s.offset().Abs() > pollTimeout:
		c.cfg.Logger.Warn("the system clock differs from the cluster time and is not used; check the time service on this host",
			"system_clock", c.System().UTC(), "cluster_time", c.Now().UTC())
		return true
	case wasWrong && s.follows:
		c.cfg.Logger.Info("the system clock agrees with the cluster time again")
		return false
	}
	return wasWrong
}
