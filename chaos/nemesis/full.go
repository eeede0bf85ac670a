package nemesis

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/internal/retry"
)

// fullStages are the bytes left free on each node: first too few for shards, which leave 5 %
// of a disk alone, then also too few for the metadata, which wants 64 MiB.
var fullStages = []uint64{128 << 20, 45 << 20}

// maxClaimed is the most room that status and df may show while writes are rejected.
const maxClaimed = 4 << 20

// clusterFull fills the disks of all nodes, each of which holds shards and metadata.
func (f *Fault) clusterFull(ctx context.Context) error {
	late := &Mount{MountPoint: workload.MountPoint{Dir: filepath.Join(filepath.Dir(f.Victim.Dir), "mount3")}}
	defer late.Stop()
	// A set to read and delete in each stage, and one whose writes are rejected.
	sets := make([]samples, len(fullStages)+1)
	for i := range sets {
		volume, err := f.volumeSample(ctx)
		if err != nil {
			return err
		}
		sets[i] = (samples{f.objectSample(), volume})
		if len(f.Clients.Mounts) > 0 {
			sets[i] = append(sets[i], f.fileSample(late.Dir))
		}
		if err := sets[i].write(ctx, "before the disks are full"); err != nil {
			return err
		}
	}
	fresh := sets[len(fullStages)]
	var err error
	for i, free := range fullStages {
		if ctx.Err() == nil {
			f.Say("%d MiB free on each node for %v", free>>20, f.Hold)
			err = errors.Join(err, f.keepFull(ctx, free, func() error {
				return f.checkFull(ctx, fmt.Sprintf("with %d MiB free", free>>20), sets[i], fresh, late)
			}))
		}
	}
	for _, n := range f.Cluster.Nodes() {
		err = errors.Join(err, os.Remove(ballastOf(n)))
	}
	if err != nil {
		return err
	}
	return fresh.roundTrip(ctx, "after space is back")
}

// checkFull checks a full cluster. It mounts late anew, for the file among the old samples.
func (f *Fault) checkFull(ctx context.Context, when string, old, fresh samples, late *Mount) error {
	err := together(
		func() error { return fresh.reject(ctx, "as out of space "+when, workload.IsNoSpace) },
		func() error { return f.expectStatus(ctx, "status must show a full cluster "+when, showsFull) },
		func() error { return f.expectFullMount(ctx, when) },
	)
	err = errors.Join(err, f.hold(ctx))
	if len(f.Clients.Mounts) > 0 {
		late.Stop()
		if failed := eventually(ctx, "mount "+when, func(ctx context.Context) error { return late.Start(ctx, f.Cluster) }); failed != nil {
			return errors.Join(err, failed)
		}
	}
	return errors.Join(err, old.readAndRemove(ctx, when))
}

func showsFull(s *testproc.Status) error {
	if s.Space.Usable > maxClaimed {
		return fmt.Errorf("it says that %d MiB more can be stored", s.Space.Usable>>20)
	}
	if s.Verdict == "healthy" {
		return says(s)
	}
	return nil
}

func (f *Fault) expectFullMount(ctx context.Context, when string) error {
	if len(f.Clients.Mounts) == 0 {
		return nil
	}
	return eventually(ctx, "df must show a full filesystem "+when, func(ctx context.Context) error {
		available, err := f.Clients.Probe.Available(ctx, f.Clients.Mounts[1].Dir)
		if available > maxClaimed {
			return fmt.Errorf("it shows %d MiB available", available>>20)
		}
		return err
	})
}

func ballastOf(n *testproc.Node) string { return filepath.Join(n.Dir, "ballast") }

// keepFull calls during while no node has more than free bytes. What the cluster frees
// meanwhile is taken too.
func (f *Fault) keepFull(ctx context.Context, free uint64, during func() error) error {
	take := func() (err error) {
		for _, n := range f.Cluster.Nodes() {
			err = errors.Join(err, growBallast(ballastOf(n), free))
		}
		return err
	}
	if err := take(); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return together(
		func() error { defer cancel(); return during() },
		func() (err error) {
			for err == nil && retry.Sleep(ctx, 200*time.Millisecond) == nil {
				err = take()
			}
			return err
		},
	)
}

// growBallast extends a file until at most free bytes of its filesystem are available.
func growBallast(path string, free uint64) error {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	var fs unix.Statfs_t
	var st unix.Stat_t
	if err := errors.Join(unix.Fstatfs(int(file.Fd()), &fs), unix.Fstat(int(file.Fd()), &st)); err != nil {
		return err
	}
	if available := fs.Bavail * uint64(fs.Frsize); available > free {
		if err := unix.Fallocate(int(file.Fd()), 0, st.Size, int64(available-free)); err != nil && err != unix.EINTR {
			return fmt.Errorf("fill %s: %w", path, err)
		}
	}
	return nil
}
