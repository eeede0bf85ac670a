package node

import (
	"context"
	"slices"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestNodeStopsDuringADiskCommand(t *testing.T) {
	for name, hangs := range map[string]bool{"slow": false, "hung": true} {
		t.Run(name, func(t *testing.T) {
			original := commandGrace
			t.Cleanup(func() { commandGrace = original })
			commandGrace = time.Minute
			c := startOnDrives(t, 2, "a1")
			c.stops[0]()
			added := config.Disk{Path: t.TempDir(), Bytes: 1 << 30, Class: "ssd"}
			late := config.Disk{Path: t.TempDir(), Bytes: 1 << 30, Class: "ssd"}
			begun, resume := make(chan struct{}), make(chan struct{})
			pause := sync.OnceFunc(func() { close(begun); <-resume })
			n, err := openAloneOn(t, c.cfgs[0], func(path string) disk.Volume {
				if path == added.Path {
					pause()
				}
				return disk.OSVolume(path)
			})
			require.NoError(t, err)
			await(t, n.Registered())

			var commands sync.WaitGroup
			commands.Go(func() { _, _ = n.disks.addDisk(t.Context(), added, true) }) // its registration may fail
			await(t, begun)
			var lateErr error
			commands.Go(func() { _, lateErr = n.disks.addDisk(t.Context(), late, true) })
			if hangs {
				commandGrace = time.Millisecond
			}
			killed := make(chan struct{})
			go func() { n.kill(); close(killed) }()
			await(t, n.disks.paths.life.Done())
			if hangs {
				await(t, killed)
			} else {
				require.Never(t, func() bool { return isClosed(killed) }, time.Second, 20*time.Millisecond)
			}
			close(resume)
			commands.Wait()
			await(t, killed)
			require.Equal(t, store.KindUnavailable, store.KindOf(lateErr))
			_, err = identifyAt(late.Path)
			require.Equal(t, store.KindNotFound, store.KindOf(err), "the queued command formats nothing")
			require.ErrorIs(t, n.disks.paths.lockCommand(t.Context()), errStopping, "a command that arrives after the stop")

			for _, d := range append(slices.Clone(c.cfgs[0].Disks), added) {
				require.Eventually(t, func() bool {
					opened, err := disk.OSVolume(d.Path).Open(disk.Options{Capacity: d.Bytes})
					return err == nil && opened.Close() == nil
				}, time.Minute, 100*time.Millisecond, "the node has released %s", d.Path)
			}
		})
	}
}

func TestStopCancelsADiskCommandWithoutAQuorum(t *testing.T) {
	c := startOnDrives(t, 1, "a1", "b1", "c1")
	n := c.nodes[0]
	await(t, n.Registered())
	c.stops[1]()
	c.stops[2]()
	added := config.Disk{Path: t.TempDir(), Bytes: 1 << 30, Class: "ssd"}
	failed := make(chan error, 1)
	go func() {
		_, err := n.disks.addDisk(t.Context(), added, true)
		failed <- err
	}()
	require.Eventually(t, func() bool { return len(n.Data().Disks()) == 2 }, time.Minute, 20*time.Millisecond)

	c.stops[0]() // fails the test if Close fails
	require.ErrorIs(t, <-failed, errStopping)
}

func TestStopCancelsTheVerificationOfAReopenedDisk(t *testing.T) {
	c := startOnDrives(t, 1, "a1")
	n, path := c.nodes[0], c.cfgs[0].Disks[0].Path
	await(t, n.Registered())
	require.Error(t, n.Data().Disks()[0].Fail(syscall.EIO))

	// The stop begins after the disk is open and registered.
	type commandKey struct{}
	register := n.disks.register
	require.NoError(t, n.disks.paths.lock(t.Context()))
	n.disks.register = func(ctx context.Context) (*pb.RegisterReply, error) {
		reply, err := register(ctx)
		if ctx.Value(commandKey{}) != nil {
			n.disks.paths.end()
			select {
			case <-ctx.Done():
			case <-time.After(10 * time.Second):
			}
		}
		return reply, err
	}
	n.disks.paths.unlock()

	command := context.WithValue(t.Context(), commandKey{}, true)
	_, err := n.disks.serveReopenDisk(command, fabric.Peer{}, &pb.ReplaceDiskRequest{Path: path})
	require.ErrorIs(t, err, errStopping)
	marked, err := disk.IsMarked(path)
	require.NoError(t, err)
	require.True(t, marked, "the disk is not verified")
}

func TestStoppingNodeOpensNoFurtherDisk(t *testing.T) {
	c := startOnDrives(t, 3, "a1")
	n := c.nodes[0]
	await(t, n.Registered())
	s := n.disks
	require.NoError(t, s.paths.lock(t.Context()))
	defer s.paths.unlock()
	for _, p := range s.paths.all {
		s.detach(p)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	opened := 0
	admit := s.admit
	s.admit = func(path string, uuid [16]byte) error {
		opened++
		stop()
		return admit(path, uuid)
	}

	require.ErrorIs(t, s.checkPaths(ctx), context.Canceled)
	require.Equal(t, 1, opened)
}
