package chaos

import (
	"context"
	"fmt"
	"math/rand/v2"
	"time"

	"cairn/chaos/history"
	"cairn/chaos/nemesis"
)

// injectAll goes through the nemeses in shuffled rounds, so that none is rare, until the
// time is over or the cluster does not heal.
func (r *run) injectAll(ctx context.Context) error {
	for _, n := range r.Nemeses {
		r.report.Faults = append(r.report.Faults, FaultRow{Kind: n.Name, Stalls: map[string]float64{}})
	}
	if err := r.heal(ctx); err != nil {
		return fmt.Errorf("before any fault: %w", err)
	}
	rng, victims, end := rand.New(rand.NewPCG(r.Seed, 0)), r.cluster.Nodes(), r.log.Now()+r.Duration
	for {
		for _, i := range rng.Perm(len(r.Nemeses)) {
			n := r.Nemeses[i]
			f := &nemesis.Fault{
				Cluster: r.cluster, Victim: victims[rng.IntN(len(victims))],
				Hold: (r.Hold/2 + time.Duration(rng.Int64N(int64(r.Hold)))).Round(time.Millisecond),
				Rand: rand.New(rand.NewPCG(rng.Uint64(), 0)), // what it draws does not move later faults
				Say:  func(format string, args ...any) { r.say(n.Name+": "+format, args...) },
			}
			if err := r.inject(ctx, n, f, &r.report.Faults[i]); err != nil {
				return fmt.Errorf("%s at %s: %w", n.Name, f.Victim.Name, err)
			}
			if r.Duration > 0 && r.log.Now() >= end {
				return nil
			}
		}
		if r.Duration == 0 {
			return nil
		}
	}
}

// inject lets one fault happen and heal, and measures it.
func (r *run) inject(ctx context.Context, n nemesis.Nemesis, f *nemesis.Fault, row *FaultRow) error {
	began, before := r.log.Now(), len(r.log.Ops())
	limited, cancel := context.WithTimeout(ctx, 2*f.Hold+r.Patience)
	defer cancel()
	err := n.Inject(f, limited)
	if err == nil {
		err = r.heal(ctx)
	} else if limited.Err() != nil {
		err = fmt.Errorf("not over after %v: %w", (r.log.Now() - began).Round(time.Second), err)
	}
	ended, ops := r.log.Now(), r.log.Ops()[before:]
	row.Injected++
	row.Longest = max(row.Longest, (ended - began).Seconds())
	for _, op := range ops {
		row.count(op)
	}
	for _, w := range r.workloads {
		row.Stalls[w.Name] = max(row.Stalls[w.Name], history.Stall(ops, w.Name, began, ended).Seconds())
	}
	return err
}

// heal waits until all nodes serve, all workloads get on, and health is clean.
func (r *run) heal(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	for _, n := range r.cluster.Nodes() {
		if !n.Running() {
			return fmt.Errorf("node %s has ended by itself: see %s", n.Name, n.Log)
		}
	}
	if err := r.cluster.WaitReady(ctx); err != nil {
		return err
	}
	for _, w := range r.workloads {
		for before := w.Acknowledged(); w.Acknowledged() == before; time.Sleep(20 * time.Millisecond) {
			if ctx.Err() != nil {
				return fmt.Errorf("no write by %s was acknowledged within %v", w.Name, r.Patience)
			}
		}
	}
	return r.awaitClean(ctx)
}

func (r *run) awaitClean(ctx context.Context) error {
	if _, err := r.cluster.Nodes()[0].WaitClean(ctx); err != nil {
		return fmt.Errorf("the cluster is not clean %w", err)
	}
	_, err := r.cluster.Nodes()[0].WaitSettled(ctx)
	return err
}
