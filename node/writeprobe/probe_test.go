package writeprobe

import (
	"context"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/internal/diskfs/memfs"
)

func neverDenied() error { return nil }

// probing runs a probe of a disk that works until it is given a fault.
func probing(t *testing.T) (p *Probe, setFault func(func() error)) {
	var fault atomic.Value
	setFault = func(f func() error) { fault.Store(f) }
	setFault(func() error { return nil })
	fs := memfs.New()
	fs.Before = func(string) error { return fault.Load().(func() error)() }
	p = ForData(fs, neverDenied)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.Run(ctx)
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})
	synctest.Wait()
	return p, setFault
}

func stalled(p *Probe) bool {
	synctest.Wait()
	return p.Stalled()
}

func TestHangIsReportedInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, setFault := probing(t)
		thawed, thaw := context.WithCancel(context.Background())
		defer thaw()
		setFault(func() error { <-thawed.Done(); return nil })
		time.Sleep(12 * time.Second)
		require.True(t, stalled(p))
		thaw()
		require.False(t, stalled(p))
	})
}

func TestSlowDiskIsNotReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, setFault := probing(t)
		setFault(func() error { time.Sleep(4 * time.Second); return nil }) // to write, and again to sync
		for range 60 {
			time.Sleep(time.Second)
			require.False(t, stalled(p))
		}
	})
}

func TestErrors(t *testing.T) {
	for errno, want := range map[syscall.Errno]bool{syscall.EIO: true, syscall.EROFS: true, syscall.ENOSPC: false, syscall.EMFILE: false, syscall.ENOBUFS: false} {
		synctest.Test(t, func(t *testing.T) {
			p, setFault := probing(t)
			setFault(func() error { return errno })
			time.Sleep(time.Minute)
			require.Equal(t, want, stalled(p), errno)
			setFault(func() error { return nil })
			time.Sleep(Interval)
			require.False(t, stalled(p), errno)
		})
	}
}

func TestProbeLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	for _, p := range []*Probe{ForData(diskfs.OS(dir), neverDenied), ForMetadata(vfs.Default, dir)} {
		require.NoError(t, os.WriteFile(dir+"/"+fileName, nil, 0o600), "as after a crash")
		require.NoError(t, p.write())
		require.NoError(t, p.write())
		entries, err := os.ReadDir(dir)
		require.NoError(t, err)
		require.Empty(t, entries)
		p.closeFile()
	}
}
