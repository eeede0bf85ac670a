package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
)

// clone starts a copy of the running victim at another address, as a cloned virtual machine.
func (f *Fault) clone(ctx context.Context) error {
	f.Say("a copy of %s starts at another address", f.Victim.Name)
	return f.impersonate(ctx, func(d *testproc.Duplicate) error {
		if err := errors.Join(f.Victim.Pause(), replaceDir(ctx, d.Dir, f.Victim.Dir), f.Victim.Resume()); err != nil {
			return err
		}
		// After a long pause it counts as down, and a node that is down may move.
		if err := f.expectStatus(ctx, "the original must be up again", f.showsVictim); err != nil {
			return err
		}
		return d.Start()
	})
}

// duplicateName joins an empty node whose configuration has the victim's name.
func (f *Fault) duplicateName(ctx context.Context) error {
	f.Say("an empty node joins as %s", f.Victim.Name)
	return f.impersonate(ctx, func(d *testproc.Duplicate) error { return d.Join(ctx) })
}

// impersonate expects that a duplicate of the victim is rejected, and that the victim keeps its place.
func (f *Fault) impersonate(ctx context.Context, start func(*testproc.Duplicate) error) (err error) {
	d, err := f.Cluster.Duplicate(f.Victim)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Remove()) }()
	if err := start(d); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, expectTime)
	defer cancel()
	reason, err := d.WaitRejected(limited)
	if err != nil {
		return fmt.Errorf("the second %s must be rejected: %w", f.Victim.Name, err)
	}
	if !strings.Contains(reason, f.Victim.Name) {
		return fmt.Errorf("the second %s exited without naming the conflict: %s", f.Victim.Name, reason)
	}
	f.Say("rejected: %q", reason)
	return f.expectStatus(ctx, "the original must keep its place", f.showsVictim)
}

func (f *Fault) showsVictim(s *testproc.Status) error {
	for _, z := range s.Zones {
		for _, n := range z.Nodes {
			if n.Name == f.Victim.Name && (n.State != "up" || n.Addr != f.Victim.Addr()) {
				return fmt.Errorf("status has %s %s at %s; it runs at %s", n.Name, n.State, n.Addr, f.Victim.Addr())
			} else if n.Name == f.Victim.Name {
				return nil
			}
		}
	}
	return fmt.Errorf("status has no node %s", f.Victim.Name)
}

// staleNode puts the victim's whole directory back to an old image, at the moment when its vote
// does most harm. A zone misses some writes; then only that zone and the old image run. If they
// elect a leader, it lacks those writes, and the history shows their loss.
func (f *Fault) staleNode(ctx context.Context) error {
	victim, image := f.Victim, f.Victim.Dir+".stale"
	defer os.RemoveAll(image)
	zone := oneOf(f, f.allBut(f.zone())...).Zone
	lagging := slices.DeleteFunc(f.allBut(nil), func(n *testproc.Node) bool { return n.Zone != zone })
	rest := f.allBut(append(nodes{victim}, lagging...))
	f.Say("%s is rolled back to an old image, and runs for %v with only %v, which missed writes", victim.Name, leaseTime+f.Hold, lagging)
	if err := f.offline(ctx, func() error { return replaceDir(ctx, image, victim.Dir) }); err != nil {
		return err
	}
	if _, err := victim.WaitClean(ctx); err != nil {
		return err
	}
	lagging.kill()
	written := f.newSamples()
	if err := errors.Join(written.write(ctx, "without a zone"), f.hold(ctx)); err != nil {
		return err
	}
	rest.kill()
	victim.Kill()
	if err := replaceDir(ctx, victim.Dir, image); err != nil {
		return err
	}
	if err := errors.Join(victim.Start(), lagging.start(), retry.Sleep(ctx, leaseTime+f.Hold), rest.start()); err != nil {
		return err
	}
	if err := written.readAndRemove(ctx, "that was acknowledged after the image was taken"); err != nil {
		return err
	}
	if err := f.Cluster.WaitReady(ctx); err != nil {
		return err
	}
	return f.scrub(ctx)
}

func (ns nodes) kill() {
	for _, n := range ns {
		n.Kill()
	}
}

func (ns nodes) start() (err error) {
	for _, n := range ns {
		err = errors.Join(err, n.Start())
	}
	return err
}
