package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/nemesis"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// Options describe a run.
type Options struct {
	// Binary is the cairn that nodes and mounts run, and Dir an empty directory for everything; both are absolute paths.
	Binary, Dir string
	// PreviousBinary is what the nemesis upgrade starts from; empty: Binary, acting as its predecessor.
	PreviousBinary string
	// MaxStall is the longest that an upgrade may hold up a client.
	MaxStall time.Duration
	Seed     uint64
	Nemeses  []nemesis.Nemesis
	// Duration is how long new faults begin; 0: each nemesis comes once.
	Duration time.Duration
	// Hold is the mean length of a fault, and Patience how much longer it may take until
	// the cluster is clean. Both are above 0.
	Hold, Patience time.Duration
	// ThrottleAfter is how long clients work at full speed after each step of a fault; 0: always.
	ThrottleAfter time.Duration
	// Progress gets a line for each step.
	Progress io.Writer
}

// run belongs to the goroutine of [Run]; the workloads share only the log with it.
type run struct {
	Options
	report    Report
	log       *history.Log
	cluster   *testproc.Cluster
	host      lacks
	clients   nemesis.Clients
	workloads []*workload.Workload
	nfs       *workload.NFS
	reshaper  *workload.Reshaper
	throttle  workload.Throttle
	progress  chan struct{} // see progressed
}

// Run carries out a run. What the cluster did wrong is in the report; an error means that
// the run could not begin, that ctx has ended, or that the run itself is stalled. Except after a
// stall, nothing runs or is mounted afterwards.
// Logs, history and report stay in Options.Dir, the nodes' data only after a failure.
func Run(ctx context.Context, o Options) (*Report, error) {
	host, err := probe(ctx, o)
	if err != nil {
		return nil, err
	}
	var previous *testproc.Previous
	if slices.ContainsFunc(o.Nemeses, func(n nemesis.Nemesis) bool { return n.Needs == nemesis.Previous }) {
		if o.PreviousBinary != "" {
			previous = &testproc.Previous{Binary: o.PreviousBinary}
		} else if previous, err = testproc.PreviousOf(ctx, o.Binary); err != nil {
			host.needs[nemesis.Previous] = err.Error()
		}
	}
	r := &run{Options: o, host: host, log: history.NewLog(), report: Report{Seed: o.Seed, Dir: o.Dir}}
	r.throttle.After = o.ThrottleAfter
	r.progress = make(chan struct{}, 1)
	r.Nemeses, r.report.LeftOut = host.sift(o.Nemeses)
	for _, l := range r.report.LeftOut {
		r.say("%v", l)
	}
	if len(r.Nemeses) == 0 {
		return nil, errors.New("this host cannot run any of the selected nemeses: choose others, or provide what they need")
	}
	r.say("seed %d: starting six nodes in %s", o.Seed, o.Dir)
	// An upgrade injects no disk fault, and on a small host loop devices double the latencies that it checks.
	onlyUpgrades := len(r.Nemeses) == 1 && r.Nemeses[0].Needs == nemesis.Previous
	r.cluster, err = testproc.Start(ctx, testproc.Options{
		Binary: o.Binary, Dir: o.Dir, Power: host.has(nemesis.Disks) && !onlyUpgrades, Network: host.needs[nemesis.Network] == "",
		Clock: true, JumboFrames: true, Previous: previous,
		Settings: []string{"down_out: " + nemesis.DownOut.String()},
	})
	if err != nil {
		return nil, err
	}
	err = r.exerciseBounded(ctx)
	if errors.Is(err, errStalled) {
		return nil, err
	}
	if err != nil {
		return nil, errors.Join(err, r.removeData())
	}
	r.say("checking %d operations", len(r.log.Ops()))
	r.checkLogs()
	r.report.judge(r.log.Ops())
	if r.report.Passed {
		err = r.removeData()
	}
	return &r.report, errors.Join(err, r.report.save(r.log.Ops()))
}

func (r *run) say(format string, args ...any) {
	r.progressed()
	fmt.Fprintf(r.Progress, "%7.1fs  %s\n", r.log.Now().Seconds(), fmt.Sprintf(format, args...))
}

// exercise does all that needs the cluster, and ends it.
func (r *run) exercise(outer context.Context) error {
	ctx, cancel := context.WithCancel(outer)
	var clients sync.WaitGroup
	defer func() {
		cancel()
		r.shutDown(&clients)
	}()
	if err := r.connect(ctx); err != nil {
		return cmp.Or(outer.Err(), err)
	}
	load, stop := context.WithCancel(ctx)
	defer stop()
	for _, w := range r.workloads {
		r.report.Workloads = append(r.report.Workloads, WorkloadRow{Name: w.Name})
		w.Throttle = &r.throttle
		clients.Go(func() { w.Run(load, r.Seed) })
	}
	if small := r.clients.SmallFiles; small != nil {
		r.report.Workloads = append(r.report.Workloads, WorkloadRow{Name: workload.SmallFilesName})
		small.Throttle = &r.throttle
		clients.Go(func() { small.Run(load, r.Seed) })
	}
	r.reshaper.Throttle = &r.throttle
	reshaped := make(chan error, 1)
	go func() { reshaped <- r.reshaper.Run(load, r.Seed) }()
	r.fail(r.injectAll(ctx))
	if r.clients.Oracle != nil && len(r.report.Failures) == 0 {
		r.fail(r.checkLastPromise(ctx))
	}
	stop()
	r.fail(<-reshaped)
	r.report.Ranges = r.reshaper.Counts
	if ctx.Err() == nil {
		r.fail(r.readBack(ctx, &clients))
	}
	if len(r.report.Failures) == 0 {
		r.fail(r.collectAndReread(ctx, &clients))
	}
	return outer.Err()
}

// collectAndReread shows that the collector takes all orphans and nothing else. Nodes and
// mounts start anew in between, so that no cache answers for a blob that is gone.
func (r *run) collectAndReread(ctx context.Context, clients *sync.WaitGroup) error {
	for _, m := range r.clients.Mounts {
		m.Stop()
	}
	if err := r.collect(ctx); err != nil {
		return err
	}
	if err := r.restart(ctx); err != nil {
		return fmt.Errorf("after the collection: %w", err)
	}
	return r.readBack(ctx, clients)
}

func (r *run) restart(ctx context.Context) error {
	r.say("restarting all nodes")
	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	if err := r.cluster.Stop(); err != nil {
		return err
	}
	if err := r.cluster.StartAll(ctx); err != nil {
		return err
	}
	if err := r.awaitClean(ctx); err != nil {
		return err
	}
	return r.mount(ctx)
}

// connect makes the workloads.
func (r *run) connect(ctx context.Context) error {
	objects, err := workload.Objects(ctx, r.cluster, r.log)
	if err != nil {
		return err
	}
	if r.reshaper, err = workload.NewReshaper(ctx, r.cluster, objects); err != nil {
		return err
	}
	if r.clients.Probe, err = workload.NewProbe(ctx, r.cluster, r.host.has(nemesis.Mounts)); err != nil {
		return err
	}
	if slices.ContainsFunc(r.Nemeses, func(n nemesis.Nemesis) bool { return n.Promises }) {
		canaries, err := workload.NewCanaries(ctx, r.cluster, r.log)
		if err != nil {
			return err
		}
		r.clients.Oracle = nemesis.NewOracle(canaries, r.Seed)
		r.report.Promises = &r.clients.Oracle.Counts
	}
	r.nfs = workload.NewNFS(r.log)
	if err := r.nfs.Mount(ctx, r.cluster); err != nil {
		return err
	}
	blocks, err := workload.Blocks(ctx, r.cluster, r.log)
	r.workloads = append(r.workloads, objects, blocks, &r.nfs.Workload)
	r.clients.Mobile = []*workload.Workload{blocks, &r.nfs.Workload}
	if err != nil || !r.host.has(nemesis.Mounts) {
		return err
	}
	if _, err := r.cluster.Nodes()[0].Cairn(ctx, "fs", "create", nemesis.Resource); err != nil {
		return err
	}
	var points []*workload.MountPoint
	for _, name := range []string{"mount1", "mount2"} {
		m := &nemesis.Mount{MountPoint: workload.MountPoint{Dir: filepath.Join(r.Dir, name)}}
		r.clients.Mounts, points = append(r.clients.Mounts, m), append(points, &m.MountPoint)
	}
	files, err := workload.Files(ctx, points, r.log)
	if err != nil {
		return err
	}
	r.workloads, r.reshaper.Files = append(r.workloads, files), files
	if r.clients.SmallFiles, err = workload.NewSmallFiles(ctx, points); err != nil {
		return err
	}
	return r.mount(ctx)
}

func (r *run) mount(ctx context.Context) error {
	for _, m := range r.clients.Mounts {
		if err := m.Start(ctx, r.cluster); err != nil {
			return err
		}
	}
	return nil
}

// mounts returns the processes of the mounts that were started and not stopped.
func (r *run) mounts() (all []*testproc.Mount) {
	for _, m := range r.clients.Mounts {
		if m.Process != nil {
			all = append(all, m.Process)
		}
	}
	return all
}

// readBack waits for the clients to end, and has all keys read.
func (r *run) readBack(ctx context.Context, clients *sync.WaitGroup) error {
	if err := r.watch(ctx, clients.Wait); err != nil {
		return err
	}
	r.say("reading everything back")
	errs := make([]error, len(r.workloads))
	for i, w := range r.workloads {
		clients.Go(func() { r.report.Workloads[i].Checked, errs[i] = w.ReadBack(ctx) })
	}
	if err := r.watch(ctx, clients.Wait); err != nil {
		return err
	}
	if small := r.clients.SmallFiles; small != nil {
		ctx, cancel := context.WithTimeout(ctx, r.Patience)
		defer cancel()
		checked, err := small.ReadBack(ctx)
		t := small.Totals()
		r.report.Workloads[len(r.workloads)] = WorkloadRow{workload.SmallFilesName, Counts{t.Calls, t.Failed}, checked}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// watch waits for clients as long as they get answers. A system call on a mount cannot be
// cancelled, so it is the waiting that is given up.
func (r *run) watch(ctx context.Context, wait func()) error {
	done := make(chan struct{})
	go func() { defer close(done); wait() }()
	for before := -1; before != len(r.log.Ops()); {
		before = len(r.log.Ops())
		r.progressed()
		select {
		case <-done:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(r.Patience):
		}
	}
	for _, m := range r.mounts() {
		m.Quit()
	}
	return fmt.Errorf("a client hangs: no response for %v; the logs of the mounts contain their stack traces", r.Patience)
}

// shutDown kills first, which frees clients that hang, and unmounts last, so that none of
// them takes the bare directory for the filesystem.
func (r *run) shutDown(clients *sync.WaitGroup) {
	for _, m := range r.mounts() {
		m.Kill()
	}
	r.cluster.Close()
	clients.Wait()
	for _, m := range r.mounts() {
		m.Unmount()
	}
}

func (r *run) removeData() (err error) {
	for _, n := range r.cluster.Nodes() {
		err = errors.Join(err, n.RemoveData())
	}
	return err
}
