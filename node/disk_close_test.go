package node

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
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

			ctx, giveUp := context.WithCancel(t.Context())
			var commands sync.WaitGroup
			commands.Go(func() { _, _ = n.disks.addDisk(ctx, added, true) }) // its registration may fail
			<-begun
			var lateErr error
			commands.Go(func() { _, lateErr = n.disks.addDisk(t.Context(), late, true) })
			if hangs {
				commandGrace = time.Millisecond
			}
			killed := make(chan struct{})
			go func() { n.kill(); close(killed) }()
			require.Eventually(t, n.disks.paths.closing.Load, time.Minute, time.Millisecond)
			if hangs {
				await(t, killed)
			}
			giveUp()
			close(resume)
			commands.Wait()
			await(t, killed)
			require.Equal(t, store.KindUnavailable, store.KindOf(lateErr))

			released := func() bool {
				d, err := disk.OSVolume(added.Path).Open(disk.Options{Capacity: added.Bytes})
				return err == nil && d.Close() == nil
			}
			if hangs {
				require.Eventually(t, released, time.Minute, 20*time.Millisecond)
			} else {
				require.True(t, released())
			}
		})
	}
}
