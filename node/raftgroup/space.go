package raftgroup

import (
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// space watches the free space of the metadata disk. Pebble does not survive a
// full disk, so the host stops taking commands, but for those that free space,
// while there is still room to work in. A reserve file holds a quarter of that
// room; it is given back when even the freeing commands run low.
type space struct {
	fs      vfs.FS
	dir     string
	minFree uint64

	checking sync.Mutex
	// Guarded by checking:
	reserved   bool // this process has allocated the reserve
	workspace  workspace
	compacting bool // the workspace is in use
	recovering bool // the disk has been full, and short ever since

	deletions atomic.Int64 // of rows, since their space was last reclaimed

	full    atomic.Bool
	short   atomic.Bool   // see Host.Short
	written atomic.Int64  // bytes since the last check
	kick    chan struct{} // asks for a check
}

const (
	reserveName = "RESERVE"

	// checkEvery bounds the bytes written between two checks.
	checkEvery = 16 << 20
)

func newSpace(o Options) *space {
	s := &space{fs: o.FS, dir: o.Dir, minFree: o.MinFree, kick: make(chan struct{}, 1)}
	s.workspace = openWorkspace(o.FS, o.Dir)
	s.deletions.Store(1) // an earlier process may have left some
	s.check()
	return s
}

// wrote counts n bytes towards the next check.
func (s *space) wrote(n int) {
	if s.written.Add(int64(n)) > checkEvery {
		select {
		case s.kick <- struct{}{}:
		default:
		}
	}
}

// check looks at the disk. A file system that cannot tell counts as roomy.
func (s *space) check() {
	s.checking.Lock()
	defer s.checking.Unlock()
	s.written.Store(0)
	use, err := s.fs.GetDiskUsage(s.dir)
	if err != nil {
		return
	}
	free := less(use.AvailBytes, s.workspace.lent)
	s.full.Store(free < s.minFree)
	s.short.Store(free < max(4*s.minFree, min(use.TotalBytes/10, 8<<30)))
	s.recovering = s.full.Load() || s.recovering && s.short.Load()
	if s.compacting || use.AvailBytes < s.minFree/2 {
		s.workspace.lend()
	} else {
		s.workspace.fit(use.AvailBytes, s.minFree)
	}
	switch reserve := s.fs.PathJoin(s.dir, reserveName); {
	case use.AvailBytes < s.minFree/2:
		_ = s.fs.Remove(reserve) // it may be gone already
	case free > 2*s.minFree:
		s.keepReserve(reserve)
	}
}

// setTables tells how many bytes the tables take. The next check acts on it.
func (s *space) setTables(size uint64) {
	s.checking.Lock()
	defer s.checking.Unlock()
	s.workspace.want = workspaceFor(size)
	s.workspace.lent = min(s.workspace.lent, s.workspace.want)
}

// setCompacting lends the workspace out, or takes it back.
func (s *space) setCompacting(compacting bool) {
	s.checking.Lock()
	s.compacting = compacting
	s.checking.Unlock()
	s.check()
}

// reclaimDue reports whether deleted rows take space that is needed.
func (s *space) reclaimDue() bool {
	s.checking.Lock()
	defer s.checking.Unlock()
	deletions := s.deletions.Load()
	return s.full.Load() && deletions > 0 || s.recovering && deletions >= manyDeletions
}

// keepReserve makes the reserve file if it is missing, and allocates one that it finds:
// a copy of the file holds no space. Without one the margin is smaller, which is no error.
func (s *space) keepReserve(path string) {
	if _, err := s.fs.Stat(path); err == nil && s.reserved {
		return
	}
	f, err := s.fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return
	}
	s.reserved = f.Preallocate(0, int64(s.minFree/4)) == nil
	_ = f.Close()
}

// MinFree returns the free bytes below which the metadata disk counts as full.
func (h *Host) MinFree() uint64 { return h.opts.MinFree }

// Short reports whether the metadata disk is filling up: less than a tenth of it, and less than
// 8 GiB, is free.
func (h *Host) Short() bool { return h.space.short.Load() }

// CheckFull is [Host.Full] after a new look at the disk.
func (h *Host) CheckFull() bool {
	h.space.check()
	return h.Full()
}
