package nemesis

import (
	"context"
	"errors"
	"slices"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

func (f *Fault) kill(ctx context.Context) error { return f.down(ctx, nodes{f.Victim}) }

func (f *Fault) zoneLoss(ctx context.Context) error { return f.down(ctx, f.zone()) }

func (f *Fault) zonePlusOne(ctx context.Context) error {
	return f.down(ctx, append(f.zone(), oneOf(f, slices.DeleteFunc(f.allBut(f.zone()), isSpare)...)))
}

func (f *Fault) powerLoss(ctx context.Context) error {
	victims := oneOf(f, nodes{f.Victim}, f.zone(), f.Cluster.Nodes())
	if err := testproc.PowerCycle(victims); err != nil {
		return err
	}
	return f.down(ctx, victims)
}

// down kills nodes and later starts them, and no others: one that has crashed must show.
func (f *Fault) down(ctx context.Context, victims nodes) error {
	f.Say("%v down for %v", victims, f.Hold)
	victims.kill()
	if err := f.hold(ctx); err != nil {
		return err
	}
	for _, n := range victims {
		if err := n.Start(); err != nil {
			return err
		}
	}
	return nil
}

func (f *Fault) pause(ctx context.Context) error {
	f.Say("%s stopped for %v", f.Victim.Name, f.Hold)
	return errors.Join(f.Victim.Pause(), f.hold(ctx), f.Victim.Resume())
}

func (f *Fault) rollingRestart(ctx context.Context) error {
	f.Say("%v in turn", nodes(f.Cluster.Nodes()))
	for _, n := range f.Cluster.Nodes() {
		if err := f.stopUnderLoad(n); err != nil {
			return err
		}
		if err := start(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

// stopUnderLoad stops a node as a step of its own, so that throttled clients return to full speed.
func (f *Fault) stopUnderLoad(n *testproc.Node) error {
	f.Say("%s stops", n.Name)
	return n.Stop()
}

// start starts a node, and waits until it serves and votes.
func start(ctx context.Context, n *testproc.Node) error {
	if err := n.Start(); err != nil {
		return err
	}
	if err := n.WaitReady(ctx); err != nil {
		return err
	}
	_, err := n.WaitSettled(ctx)
	return err
}
