package nemesis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/retry"
)

// upgrade follows the manual from the previous version to this one, back, and forward again, and
// finalizes while a node is killed. The cluster must run the previous version.
func (f *Fault) upgrade(ctx context.Context) error {
	load, stop := context.WithCancel(ctx)
	defer stop()
	return together(func() error {
		slowest, err := workload.Balanced(load, f.Cluster)
		if f.Say("the slowest S3 call took %v", slowest); err == nil && slowest.Took > f.MaxStall {
			err = fmt.Errorf("an S3 call was over the limit of %v: it took %v", f.MaxStall, slowest)
		}
		return err
	}, func() error {
		defer stop()
		for _, previous := range []bool{false, true, false} {
			if err := f.roll(ctx, previous); err != nil {
				return err
			}
		}
		if err := f.finalizeWithKill(ctx); err != nil {
			return err
		}
		return errors.Join(f.checkFinalized(ctx, true), f.startPrevious(ctx))
	})
}

// roll restarts the nodes in a random order, with the previous binary or the new one.
func (f *Fault) roll(ctx context.Context, previous bool) error {
	order := f.allBut(nil)
	f.Rand.Shuffle(len(order), func(i, j int) { order[i], order[j] = order[j], order[i] })
	f.Say("%v restart with the %s version", order, map[bool]string{true: "previous", false: "new"}[previous])
	for i, n := range order {
		if err := f.stopWhenOK(ctx, n); err != nil {
			return err
		}
		f.Cluster.Install(n, previous)
		if err := errors.Join(n.Start(), n.WaitReady(ctx)); err != nil {
			return err
		}
		if i > 0 {
			continue
		}
		if _, err := n.Cairn(ctx, "upgrade", "finalize"); err == nil || !strings.Contains(err.Error(), "is unknown to") {
			return fmt.Errorf("finalizing with mixed versions must be rejected, but gave: %v", err)
		}
	}
	if previous {
		return nil
	}
	return f.checkFinalized(ctx, false)
}

func (f *Fault) stopWhenOK(ctx context.Context, n *testproc.Node) error {
	if _, err := n.Cairn(ctx, "node", "ok-to-stop", n.Name, "--wait"); err != nil {
		return err
	}
	return f.stopUnderLoad(n)
}

// finalizeWithKill kills the leader of the root group at about the time that it has the command.
func (f *Fault) finalizeWithKill(ctx context.Context) error {
	if _, err := f.Victim.WaitClean(ctx); err != nil {
		return err
	}
	var leader *testproc.Node
	err := f.expectStatus(ctx, "find the root group's leader", func(s *testproc.Status) error {
		if s.Unsettled() != "" {
			return errors.New(s.Unsettled())
		}
		leader = f.Cluster.Node(s.Metadata.Groups[0].Leader)
		return nil
	})
	if err != nil {
		return err
	}
	api, err := oneOf(f, f.allBut(nil)...).AdminClient()
	if err != nil {
		return err
	}
	delay := time.Duration(f.Rand.Int64N(int64(10 * time.Millisecond)))
	f.Say("%s is killed %v into the finalization", leader.Name, delay.Round(time.Microsecond))
	err = together(
		func() error { _, _ = api.FinalizeUpgrade(ctx); return nil }, // its node may be the one
		func() error { defer leader.Kill(); return retry.Sleep(ctx, delay) },
	)
	return errors.Join(err, f.hold(ctx), leader.Start(), leader.WaitReady(ctx), f.cairn(ctx, "upgrade", "finalize"))
}

// checkFinalized checks that the cluster version is the newest exactly if finalized.
func (f *Fault) checkFinalized(ctx context.Context, finalized bool) error {
	api, err := f.Victim.AdminClient()
	if err != nil {
		return err
	}
	status, err := api.UpgradeStatus(ctx)
	if err != nil {
		return err
	}
	if finalized != (status.Version == status.Target) {
		return fmt.Errorf("the cluster is at version %d of %d, and finalized is %t", status.Version, status.Target, finalized)
	}
	return nil
}

// startPrevious checks that the way back is closed, and that the attempt does no harm.
func (f *Fault) startPrevious(ctx context.Context) error {
	n := f.Victim
	if err := f.stopWhenOK(ctx, n); err != nil {
		return err
	}
	f.Say("%s must not start with the previous version", n.Name)
	f.Cluster.Install(n, true)
	if err := n.Start(); err != nil {
		return err
	}
	if reason, err := n.WaitRejected(ctx); err != nil || !strings.Contains(reason, "or later") {
		return fmt.Errorf("the previous version must name the one that is needed, but gave %q (%v)", reason, err)
	}
	f.Cluster.Install(n, false)
	return start(ctx, n)
}
