package chaos

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/nemesis"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/retry"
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
		injected := false
		for _, i := range r.round(rng) {
			n, row := r.Nemeses[i], &r.report.Faults[i]
			if n.Needs == nemesis.Previous && row.Injected > 0 {
				continue
			}
			f := &nemesis.Fault{
				Cluster: r.cluster, Victim: victims[rng.IntN(len(victims))], Clients: &r.clients, Has: r.host.has, MaxStall: r.MaxStall,
				HealTimeout: r.Patience,
				Hold:        (r.Hold/2 + time.Duration(rng.Int64N(int64(r.Hold)))).Round(time.Millisecond),
				Rand:        rand.New(rand.NewPCG(rng.Uint64(), 0)), // what it draws does not move later faults
				Say:         r.announcer(n.Name),
			}
			if r.Duration > 0 && row.Longest > (end+overtime-r.log.Now()).Seconds() {
				continue
			}
			if err := r.inject(ctx, n, f, row); err != nil {
				return fmt.Errorf("%s at %s: %w", n.Name, f.Victim.Name, err)
			}
			if injected = true; r.Duration > 0 && r.log.Now() >= end {
				return nil
			}
		}
		if r.Duration == 0 || !injected {
			return nil
		}
	}
}

// announcer returns the function that prints the steps of a fault. Each step begins under full load.
func (r *run) announcer(name string) func(string, ...any) {
	return func(format string, args ...any) {
		r.throttle.Reset()
		r.say(name+": "+format, args...)
	}
}

// checkLastPromise checks a promise of the healed cluster, which must make one.
func (r *run) checkLastPromise(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	f := &nemesis.Fault{
		Cluster: r.cluster, Clients: &r.clients, Rand: rand.New(rand.NewPCG(r.Seed, 1)),
		Say: r.announcer("after all faults"),
	}
	if err := f.CheckPromise(limited); err != nil {
		return fmt.Errorf("after all faults: %w", err)
	}
	return r.heal(ctx)
}

// overtime is how far past the duration a fault may be expected to last, judging by the
// longest of its kind so far. One that would last longer is skipped.
const overtime = time.Minute

// round returns the indexes of the nemeses in a random order, followed by their extra turns.
func (r *run) round(rng *rand.Rand) []int {
	order := rng.Perm(len(r.Nemeses))
	for i, n := range r.Nemeses {
		if r.Duration > 0 {
			order = append(order, slices.Repeat([]int{i}, n.Extra)...)
		}
		if n.Needs == nemesis.Previous { // the others are to test the new version
			order = slices.Insert(slices.DeleteFunc(order, func(j int) bool { return j == i }), 0, i)
		}
	}
	return order
}

// inject lets one fault happen and heal, measures it, and checks the small files.
func (r *run) inject(ctx context.Context, n nemesis.Nemesis, f *nemesis.Fault, row *FaultRow) error {
	began, before := r.log.Now(), len(r.log.Ops())
	small, smallBefore := r.clients.SmallFiles, workload.Totals{}
	if small != nil {
		smallBefore = small.Totals()
		small.TakeStall()
		small.TakeSlowest()
	}
	limited, cancel := context.WithTimeout(ctx, 2*f.Hold+r.Patience)
	defer cancel()
	err := n.Inject(f, limited)
	if err == nil {
		err = r.heal(ctx)
	} else if limited.Err() != nil {
		err = fmt.Errorf("not finished after %v: %w", (r.log.Now() - began).Round(time.Second), err)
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
	if err == nil && n.Seamless {
		err = firstIOError(ops, began)
	}
	if err == nil && n.Prompt {
		err = r.checkPrompt(ops, began)
	}
	if small == nil {
		return err
	}
	t := small.Totals()
	row.Operations, row.Failed = row.Operations+t.Calls-smallBefore.Calls, row.Failed+t.Failed-smallBefore.Failed
	row.Stalls[workload.SmallFilesName] = max(row.Stalls[workload.SmallFilesName], small.TakeStall().Seconds())
	if err == nil && n.Seamless && t.Failed > smallBefore.Failed {
		err = fmt.Errorf("a client of %s saw an error: %w", workload.SmallFilesName, t.LastError)
	}
	if err == nil && n.Prompt {
		err = r.checkSmallPrompt(small.TakeSlowest())
	}
	if err != nil {
		return err
	}
	ctx, cancel = context.WithTimeout(ctx, r.Patience)
	defer cancel()
	return small.Check(ctx)
}

// checkPrompt finds a call that took too long, among the operations that began after a time.
func (r *run) checkPrompt(ops []history.Op, since time.Duration) error {
	var slowest history.Op
	for _, op := range ops {
		if op.Call >= since && op.Waited() > slowest.Waited() {
			slowest = op
		}
	}
	took := slowest.Waited().Round(time.Millisecond)
	if r.say("the slowest call, of %s at %.1f s, took %v", slowest.Workload, slowest.Call.Seconds(), took); took > r.MaxStall {
		return fmt.Errorf("a client of %s stalled for %v, which is over the limit of %v: %v", slowest.Workload, took, r.MaxStall, slowest)
	}
	return nil
}

// checkSmallPrompt fails if the slowest call on small files took too long.
func (r *run) checkSmallPrompt(slowest workload.SmallCall) error {
	if slowest.Took == 0 { // no call has ended
		return nil
	}
	took := slowest.Took.Round(time.Millisecond)
	at := r.log.Now() - time.Since(slowest.Began)
	r.say("the slowest call of %s, at %.1f s on %s, took %v", workload.SmallFilesName, at.Seconds(), slowest.Mount, took)
	if slowest.Took > r.MaxStall {
		return fmt.Errorf("a client of %s stalled for %v at %.1f s, which is over the limit of %v", workload.SmallFilesName, took, at.Seconds(), r.MaxStall)
	}
	return nil
}

// firstIOError finds an NBD, NFS or FUSE operation that began after a time and failed. S3 clients
// may fail: those of a chaos run do not retry.
func firstIOError(ops []history.Op, since time.Duration) error {
	for _, op := range ops {
		if op.Workload != "s3" && op.Error != "" && op.Call >= since {
			return fmt.Errorf("a client of %s saw an error: %v", op.Workload, op)
		}
	}
	return nil
}

// heal waits until all nodes serve, all workloads get on, and health is clean. It fails as soon as
// a process has exited.
func (r *run) heal(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	var watcher sync.WaitGroup
	watcher.Go(func() {
		defer cancel()
		for r.exited() == nil && retry.Sleep(ctx, 100*time.Millisecond) == nil {
		}
	})
	err := r.awaitHealed(ctx)
	cancel()
	watcher.Wait()
	return cmp.Or(r.exited(), err)
}

// exited returns an error if the process of a node or a mount has ended.
func (r *run) exited() error {
	for _, n := range r.cluster.Nodes() {
		if !n.Running() {
			return fmt.Errorf("node %s exited unexpectedly: see %s", n.Name, n.Log)
		}
	}
	for _, m := range r.mounts() {
		if !m.Running() {
			return fmt.Errorf("mount %s exited unexpectedly: see %s", m.Dir, m.Log)
		}
	}
	return nil
}

func (r *run) awaitHealed(ctx context.Context) error {
	if err := r.cluster.WaitReady(ctx); err != nil {
		return err
	}
	for _, w := range r.workloads {
		if err := r.awaitWrite(ctx, w.Name, w.Acknowledged); err != nil {
			return err
		}
	}
	if small := r.clients.SmallFiles; small != nil {
		if err := r.awaitWrite(ctx, workload.SmallFilesName, small.Acknowledged); err != nil {
			return err
		}
	}
	return r.awaitClean(ctx)
}

func (r *run) awaitWrite(ctx context.Context, name string, acknowledged func() int64) error {
	for before := acknowledged(); acknowledged() == before; time.Sleep(20 * time.Millisecond) {
		if ctx.Err() != nil {
			return fmt.Errorf("no write by %s was acknowledged within %v", name, r.Patience)
		}
	}
	return nil
}

func (r *run) awaitClean(ctx context.Context) error {
	var explaining sync.WaitGroup
	defer explaining.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	explaining.Go(func() { r.explainWait(ctx) })
	if _, err := r.cluster.Nodes()[0].WaitClean(ctx); err != nil {
		return fmt.Errorf("the cluster is not clean %w", err)
	}
	_, err := r.cluster.Nodes()[0].WaitSettled(ctx)
	return err
}
