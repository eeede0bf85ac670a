package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/chaos/promise"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// Oracle is the state of the checks of promises; package promise describes them.
type Oracle struct {
	Canaries *workload.Canaries
	Counts   PromiseCounts

	turn int // of the sources
}

// NewOracle returns an oracle. The seed chooses the source that it asks first.
func NewOracle(canaries *workload.Canaries, seed uint64) *Oracle {
	return &Oracle{
		Canaries: canaries, Counts: PromiseCounts{BySource: map[promise.Source]int{}},
		turn: int(seed % uint64(len(promise.Sources))),
	}
}

// PromiseCounts sum up the work of the oracle.
type PromiseCounts struct {
	// Checked counts the losses that were caused and judged. Writes and Broken are among them.
	Checked  int                    `json:"checked"`
	BySource map[promise.Source]int `json:"by_source"`
	Writes   int                    `json:"of_writes"`
	Broken   int                    `json:"broken"`
	// Declined counts the questions whose answer promised nothing.
	Declined int `json:"declined"`
	// Outdated counts the promises that were not judged, because voters changed before the loss.
	Outdated int `json:"outdated"`
}

func (c PromiseCounts) String() string {
	var sources []string
	for _, s := range promise.Sources {
		sources = append(sources, fmt.Sprintf("%s %d", s, c.BySource[s]))
	}
	return fmt.Sprintf("%d checked (%s), %d with writes, %d broken; %d declined, %d outdated",
		c.Checked, strings.Join(sources, ", "), c.Writes, c.Broken, c.Declined, c.Outdated)
}

// working returns the nodes that run, except for some.
func (f *Fault) working(except nodes) nodes {
	return slices.DeleteFunc(f.allBut(except), func(n *testproc.Node) bool { return !n.Running() })
}

// writeCanaries stores data in the cluster's present state. The cluster may reject it.
func (f *Fault) writeCanaries(ctx context.Context, impaired nodes) error {
	gateways, err := workload.NewGateways(f.Cluster, f.working(impaired))
	if err != nil {
		return err
	}
	if err := f.Clients.Oracle.Canaries.Write(ctx, oneOf(f, gateways...)); err != nil && ctx.Err() == nil {
		f.Say("not all canaries were acknowledged: %.200s", err)
	}
	return ctx.Err()
}

// checkPromise asks the sources in turn until one makes a promise, causes the loss, requires what
// was promised, and starts the nodes again. The impaired nodes are neither asked nor killed.
func (f *Fault) checkPromise(ctx context.Context, impaired nodes) error {
	oracle, working := f.Clients.Oracle, f.working(impaired)
	owner := oracle.Canaries.VolumeOwner(ctx, oneOf(f, working...))
	var members []promise.Node
	for _, n := range f.Cluster.Nodes() {
		members = append(members, promise.Node{Name: n.Name, Zone: n.Zone, Impaired: !slices.Contains(working, n), Owner: n.Name == owner})
	}
	for range promise.Sources {
		source := promise.Sources[oracle.turn%len(promise.Sources)]
		oracle.turn++
		asked := oneOf(f, working...)
		voters := votersAt(ctx, asked)
		covered := oracle.Canaries.Acknowledged()
		p, err := promise.Ask(ctx, commandLine{asked}, source, members, f.Rand)
		if err != nil {
			return fmt.Errorf("ask %s: %w", asked.Name, err)
		}
		if p != nil {
			return f.causeLoss(ctx, p, covered, voters, working)
		}
		oracle.Counts.Declined++
		f.Say("%s at %s promises nothing", source, asked.Name)
	}
	return nil
}

func (f *Fault) causeLoss(ctx context.Context, p *promise.Promise, covered workload.Acknowledged, voters string, working nodes) error {
	var lost, survivors nodes
	var kills sync.WaitGroup
	for _, n := range working {
		if slices.Contains(p.Loss, n.Name) {
			lost = append(lost, n)
			kills.Go(n.Kill)
		} else {
			survivors = append(survivors, n)
		}
	}
	kills.Wait()
	f.Say("%v", p)
	verdict := f.judge(ctx, p, covered, voters, survivors)
	if err := errors.Join(lost.start(), verdict); err != nil {
		return err
	}
	return f.awaitReturn(ctx, lost)
}

// awaitReturn requires nodes that were started to serve again, while the fault lasts.
func (f *Fault) awaitReturn(ctx context.Context, started nodes) error {
	ctx, cancel := context.WithTimeout(ctx, expectTime)
	defer cancel()
	for _, n := range started {
		if err := n.WaitReady(ctx); err != nil {
			f.Cluster.SaveStacks()
			return fmt.Errorf("a restarted node must serve within %v: %w", expectTime, err)
		}
	}
	return nil
}

// judge requires a promise of the survivors, and counts the result.
func (f *Fault) judge(ctx context.Context, p *promise.Promise, covered workload.Acknowledged, voters string, survivors nodes) error {
	counts, began := &f.Clients.Oracle.Counts, time.Now()
	if len(survivors) == 0 {
		survivors = f.working(nil)
	}
	if len(survivors) == 0 {
		return fmt.Errorf("broken promise: %v, and these were all nodes that ran", p)
	}
	votersAtLoss := votersAt(ctx, survivors[0])
	err := f.requirePromised(ctx, p, covered, survivors)
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	// A change of voters suspends reads without a majority, and no answer can foresee one.
	changed := voters != "" && votersAtLoss != "" && voters != votersAtLoss
	if err != nil && changed && !errors.Is(err, workload.ErrWrongData) {
		counts.Outdated++
		f.Say("not judged: the voters changed between the question and the loss")
		return nil
	}
	counts.Checked++
	counts.BySource[p.Source]++
	if p.Writes {
		counts.Writes++
	}
	if err != nil {
		counts.Broken++
		f.Cluster.SaveStacks()
		return fmt.Errorf("broken promise: %v, but: %w", p, err)
	}
	f.Say("kept: %d objects and %d blocks were read within %v",
		len(covered.Objects)+len(covered.Busy), len(covered.Blocks), time.Since(began).Round(100*time.Millisecond))
	return nil
}

// votersAt describes the members of all Raft groups. It is empty if the node does not respond.
func votersAt(ctx context.Context, n *testproc.Node) string {
	s, err := n.Status(ctx)
	if err != nil {
		return ""
	}
	var members []string
	for _, g := range s.Metadata.Groups {
		for _, r := range g.Replicas {
			members = append(members, g.Name+" "+r.Node)
		}
	}
	slices.Sort(members)
	return strings.Join(members, ",")
}

// requirePromised reads the covered data, and writes if that was promised. Each attempt goes
// through the next survivor.
func (f *Fault) requirePromised(ctx context.Context, p *promise.Promise, covered workload.Acknowledged, survivors nodes) error {
	gateways, err := workload.NewGateways(f.Cluster, survivors)
	if err != nil {
		return err
	}
	turn := f.Rand.IntN(len(gateways))
	insist := func(what string, try func(context.Context, workload.Gateway) error) error {
		return eventuallyRight(ctx, what, func(ctx context.Context) error {
			turn++
			return try(ctx, gateways[turn%len(gateways)])
		})
	}
	left := covered.Objects
	err = insist("objects cannot be read", func(ctx context.Context, g workload.Gateway) (err error) {
		left, err = g.VerifyObjects(ctx, left)
		return err
	})
	if err != nil {
		return err
	}
	left = covered.Busy
	err = insist("objects of the S3 workload cannot be read", func(ctx context.Context, g workload.Gateway) (err error) {
		left, err = g.VerifyObjects(ctx, left)
		return err
	})
	if err != nil {
		return err
	}
	err = insist("a volume cannot be read", func(ctx context.Context, g workload.Gateway) error {
		return g.VerifyBlocks(ctx, covered.Blocks)
	})
	if err != nil || !p.Writes {
		return err
	}
	return insist("writes fail", f.Clients.Oracle.Canaries.Write)
}

// eventuallyRight is eventually, but fails at once if a response contradicts an acknowledged write.
func eventuallyRight(ctx context.Context, what string, try func(context.Context) error) error {
	var wrong error
	err := eventually(ctx, what, func(ctx context.Context) error {
		err := try(ctx)
		if errors.Is(err, workload.ErrWrongData) {
			wrong = fmt.Errorf("%s: %w", what, err)
			return nil
		}
		return err
	})
	return errors.Join(wrong, err)
}
