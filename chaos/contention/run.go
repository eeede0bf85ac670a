package contention

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"time"
)

// ErrHang marks work that made no progress. Its processes may stay until their mounts end.
var ErrHang = errors.New("a call hangs")

// Options describe a run.
type Options struct {
	// Mounts are the same empty directory of one filesystem, through different mounts.
	Mounts []string
	// Work names the kinds of work to run; empty: all. See [Names].
	Work []string
	// Duration is how long the processes work at least.
	Duration time.Duration
	// Patience is how long a kind of work may complete no round.
	Patience time.Duration
	Seed     uint64
	// Restore restores a removed directory, whose path is relative to the mounts. The work "trees" needs it.
	Restore func(ctx context.Context, path string) error
	// Sessions, if set, returns the server's sessions of the mounts. All must last through the run.
	Sessions func(ctx context.Context) ([]uint64, error)
}

// Progress is what a kind of work has done.
type Progress struct {
	Work   string
	Rounds int64 // of all its processes
	Least  int64 // the rounds of its slowest process
}

func (p Progress) String() string { return fmt.Sprintf("%s=%d", p.Work, p.Rounds) }

// run is what the goroutines of [Run] share. They do not change it.
type run struct {
	Options
	board     *board
	boardFile *os.File
}

// Run carries out a run. A kind of work stops at its first violation while the others go on, so the
// error can have several. This process itself never touches the mounts.
func Run(ctx context.Context, o Options) ([]Progress, error) {
	chosen, err := choose(o.Work)
	if err != nil {
		return nil, err
	}
	if len(o.Mounts) < 1 || len(o.Mounts) > maxMounts || o.Patience <= 0 {
		return nil, fmt.Errorf("a run needs 1 to %d mounts and a patience above 0", maxMounts)
	}
	if o.Restore == nil && slices.Contains(chosen, slices.Index(Names(), treesWork)) {
		return nil, fmt.Errorf("the work %q needs a way to restore: provide one, or choose other work", treesWork)
	}
	r := &run{Options: o}
	r.board, r.boardFile, err = newBoard()
	if err != nil {
		return nil, err
	}
	defer r.boardFile.Close()
	defer r.board.unmap()
	sessions, err := r.sessions(ctx)
	if err != nil {
		return nil, err
	}
	progress := make([]Progress, len(chosen))
	errs := make([]error, len(chosen))
	end := time.Now().Add(o.Duration)
	var running sync.WaitGroup
	for i, work := range chosen {
		running.Go(func() {
			if err := r.runWork(ctx, work, end); err != nil {
				errs[i] = fmt.Errorf("%s: %w", allWork[work].name, err)
			}
			progress[i] = r.progress(work)
		})
	}
	running.Wait()
	if ctx.Err() != nil {
		return progress, ctx.Err()
	}
	return progress, errors.Join(append(errs, r.expectSessions(ctx, sessions))...)
}

func (r *run) runWork(ctx context.Context, work int, end time.Time) error {
	first := order{Mounts: r.Mounts, Seed: r.Seed, Work: work, Prepare: true}
	if err := r.supervise(ctx, []order{first}, end); err != nil {
		return err
	}
	var orders []order
	for number := range r.processes(work) {
		orders = append(orders, order{Mounts: r.Mounts, Seed: r.Seed, Work: work, Number: number})
	}
	return r.supervise(ctx, orders, end)
}

// processes returns how many processes a kind of work has.
func (r *run) processes(work int) int {
	return len(allWork[work].roles) * (&order{Mounts: r.Mounts}).perRole()
}

// supervise runs processes of one kind of work until all have ended, and returns the first failure.
func (r *run) supervise(ctx context.Context, orders []order, end time.Time) error {
	ctx, kill := context.WithCancel(ctx)
	defer kill()
	work := orders[0].Work
	ended := make(chan error, len(orders))
	for _, o := range orders {
		if err := r.start(ctx, o, ended); err != nil {
			return err
		}
	}
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	var first error
	rounds, moved := int64(0), time.Now()
	for left := len(orders); left > 0; {
		select {
		case err := <-ended:
			left--
			if err != nil && first == nil {
				first = err
				r.board.work[work].failed.Store(true)
			}
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
		if time.Now().After(end) {
			r.board.ending.Store(true)
		}
		if now := r.progress(work).Rounds; now != rounds {
			rounds = now
			moved = time.Now()
		}
		if left > 0 && time.Since(moved) > r.Patience {
			return errors.Join(first, fmt.Errorf("%w: %d processes completed no round in %v", ErrHang, left, r.Patience))
		}
	}
	return first
}

func (r *run) progress(work int) Progress {
	p := Progress{Work: allWork[work].name}
	for number := range r.processes(work) {
		rounds := r.board.work[work].rounds[number].Load()
		p.Rounds += rounds
		if number == 0 || rounds < p.Least {
			p.Least = rounds
		}
	}
	return p
}

func (r *run) sessions(ctx context.Context) ([]uint64, error) {
	if r.Sessions == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	sessions, err := r.Sessions(ctx)
	if err != nil {
		return nil, fmt.Errorf("list the sessions: %w", err)
	}
	if len(sessions) < len(r.Mounts) {
		return nil, fmt.Errorf("a connected mount was evicted: %d mounts have the sessions %v", len(r.Mounts), sessions)
	}
	return sessions, nil
}

// expectSessions fails if one of the sessions has ended. Their numbers are never used again.
func (r *run) expectSessions(ctx context.Context, before []uint64) error {
	now, err := r.sessions(ctx)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(before, func(s uint64) bool { return !slices.Contains(now, s) }) {
		return fmt.Errorf("a connected mount was evicted: the sessions were %v, and are %v", before, now)
	}
	return nil
}
