package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/retry"
)

const (
	// clockStepSize is more than any age that Cairn measures for blobs, and than retention.
	clockStepSize = 48 * time.Hour
	retention     = 24 * time.Hour
	// clockBuckets are so many that every metadata group is likely to have one.
	clockBuckets = 8
)

// clockStep puts the clock of a Raft leader ahead and then behind, each time for a while.
func (f *Fault) clockStep(ctx context.Context) error {
	if err := f.expectStatus(ctx, "find a leader", f.targetLeader); err != nil {
		return err
	}
	p, key := f.Clients.Probe, f.sampleName()
	var writes samples
	var retained []func() error
	for i := range clockBuckets {
		bucket := fmt.Sprintf("%s-locked-%d", Resource, i)
		version := ""
		err := eventually(ctx, "write a retained object", func(ctx context.Context) (err error) {
			err = p.CreateBucket(ctx, bucket, true)
			if err == nil {
				version, err = p.PutRetained(ctx, bucket, key, retention)
			}
			return err
		})
		if err != nil {
			return err
		}
		writes = append(writes, sample{kind: "an object to " + bucket, write: func(ctx context.Context) error { return p.PutObject(ctx, bucket, "sample") }})
		retained = append(retained, func() error { return f.expectRetained(ctx, bucket, key, version) })
	}
	for _, step := range []time.Duration{clockStepSize, -clockStepSize} {
		f.Say("the clock of %s is off by %v for %v", f.Victim.Name, step, f.Hold)
		err := errors.Join(f.Victim.SetClockAhead(step), retry.Sleep(ctx, time.Second), f.hold(ctx), together(retained...))
		if err == nil {
			err = errors.Join(writes.write(ctx, "while a clock is wrong"), f.expectStatus(ctx, "status must report the skew", f.showsSkew))
		}
		if err := errors.Join(err, f.Victim.SetClockAhead(0), retry.Sleep(ctx, time.Second)); err != nil {
			return err
		}
		if err := errors.Join(writes.write(ctx, "after the clock is right again"), together(retained...)); err != nil {
			return err
		}
	}
	return nil
}

// targetLeader makes the leader of a group of the buckets the victim.
func (f *Fault) targetLeader(s *testproc.Status) error {
	var leaders []string
	for _, g := range s.Metadata.Groups {
		if g.Leader != "" && g.Name != "root" {
			leaders = append(leaders, g.Leader)
		}
	}
	if len(leaders) == 0 {
		return says(s)
	}
	if !slices.Contains(leaders, f.Victim.Name) {
		f.Victim = f.Cluster.Node(oneOf(f, leaders...))
	}
	return nil
}

// expectRetained tries to delete a version until that is denied. One success is a failure.
func (f *Fault) expectRetained(ctx context.Context, bucket, key, version string) error {
	deleted := false
	err := eventually(ctx, "try to delete a retained object", func(ctx context.Context) error {
		err := f.Clients.Probe.DeleteObject(ctx, bucket, key, version)
		deleted = err == nil
		if workload.IsDenied(err) {
			return nil
		}
		return err
	})
	if deleted {
		return fmt.Errorf("an object in %s with %v of retention could be deleted", bucket, retention)
	}
	return err
}

func (f *Fault) showsSkew(s *testproc.Status) error {
	for _, c := range s.Conditions {
		if s.Verdict != "healthy" && c.Name == "clock-skew" && slices.Contains(c.Affected, f.Victim.Name) {
			return nil
		}
	}
	return says(s)
}
