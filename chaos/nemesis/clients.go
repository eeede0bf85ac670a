package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/retry"
)

// Resource is the name of the bucket, the volume and the filesystem of the workloads.
const Resource = "chaos"

// Clients are what nemeses use of the clients of a run.
type Clients struct {
	Probe *workload.Probe
	// Mobile are the workloads whose clients move to another node when theirs closes the connection.
	Mobile []*workload.Workload
	// Oracle is nil unless a nemesis of the run checks promises.
	Oracle *Oracle
	// Mounts is empty and SmallFiles nil on a host without FUSE.
	Mounts     []*Mount
	SmallFiles *workload.SmallFiles
}

// Mount is a mount of the filesystem, which may be replaced while clients use it.
type Mount struct {
	workload.MountPoint
	// Process is nil until Start has succeeded.
	Process *testproc.Mount
}

// Start mounts the filesystem. Clients must be kept away meanwhile.
func (m *Mount) Start(ctx context.Context, c *testproc.Cluster) (err error) {
	if err := os.MkdirAll(m.Dir, 0o700); err != nil {
		return err
	}
	m.Process, err = c.Mount(ctx, Resource, m.Dir)
	return err
}

// Stop unmounts the filesystem if it is mounted. Clients must be kept away from then on.
func (m *Mount) Stop() {
	if m.Process != nil {
		m.Process.Unmount()
		m.Process = nil
	}
}

// mountKill kills a mount just after calls have returned 0, and mounts it again later.
func (f *Fault) mountKill(ctx context.Context) error {
	i := f.Rand.IntN(len(f.Clients.Mounts))
	m := f.Clients.Mounts[i]
	f.Say("%s down for %v", m.Dir, f.Hold)
	if err := f.Clients.SmallFiles.Interrupt(ctx, i, func(string) error { m.Process.Kill(); return nil }); err != nil {
		return err
	}
	return m.Replace(func() error {
		m.Stop()
		if err := f.hold(ctx); err != nil {
			return err
		}
		return eventually(ctx, "mount again", func(ctx context.Context) error { return m.Start(ctx, f.Cluster) })
	})
}

// leaseTime is longer than a mount that is silent keeps its leases and delegations.
const leaseTime = 25 * time.Second

// mountCut takes the network from a mount while it writes, for longer than its lease. Another
// mount lists the directory meanwhile, which makes the cluster revoke the delegation.
func (f *Fault) mountCut(ctx context.Context) error {
	mounts := f.Clients.Mounts
	i := f.Rand.IntN(len(mounts))
	cut, other := mounts[i], mounts[(i+1)%len(mounts)]
	f.Say("%s has no network for %v, and %s lists its directory", cut.Dir, leaseTime+f.Hold, other.Dir)
	var dir string
	if err := f.Clients.SmallFiles.Interrupt(ctx, i, func(d string) error { dir = d; return cut.Process.Cut() }); err != nil {
		return err
	}
	began := time.Now()
	err := errors.Join(
		f.hold(ctx),
		eventually(ctx, fmt.Sprintf("list %s on the mount that has its network", dir), func(ctx context.Context) error {
			return f.Clients.Probe.List(ctx, other.Dir, dir)
		}),
		retry.Sleep(ctx, leaseTime+f.Hold-time.Since(began)),
	)
	f.Say("%s has its network again", cut.Dir)
	return errors.Join(err, cut.Process.Mend())
}
