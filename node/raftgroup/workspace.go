package raftgroup

import (
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const workspaceName = "RESERVE.compaction"

// workspace holds back the disk space that a compaction needs on a full disk: it writes the rows that
// stay before it removes the tables that they were in. Its owner serializes the calls.
type workspace struct {
	fs   vfs.FS
	path string

	want uint64
	held uint64 // allocated to the file
	lent uint64 // given up for compactions; it is not free for new rows
}

// workspaceFor returns the space to hold back for tables of a total size. A compaction of level 0 may
// rewrite all of a small store. Any other takes about eleven tables, which grow with the store.
// The first 32 MiB come out of [Options.MinFree].
func workspaceFor(tables uint64) uint64 {
	const included, step = 32 << 20, 8 << 20
	need := max(min(tables/2, 128<<20), min(tables/16, 1<<30), included)
	return (need - included) / step * step
}

func openWorkspace(fs vfs.FS, dir string) workspace {
	w := workspace{fs: fs, path: fs.PathJoin(dir, workspaceName)}
	info, err := fs.Stat(w.path)
	if err != nil {
		return w
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	if ok {
		w.held = uint64(stat.Blocks) * 512
		w.want = w.held
	}
	return w
}

// lend gives the space to the file system.
func (w *workspace) lend() {
	if w.held > 0 && w.fs.Remove(w.path) == nil {
		w.held, w.lent = 0, w.lent+w.held
	}
}

// fit brings the file to the wanted size, as far as the available bytes allow. It takes back what was
// lent down to minFree, and grows only down to twice that.
func (w *workspace) fit(available, minFree uint64) {
	if w.held > w.want+w.want/4 {
		available += w.held
		w.lend()
	}
	w.lent = min(w.lent, less(w.want, w.held))
	regained := min(w.lent, less(available, minFree))
	size := min(w.want, w.held+max(regained, less(available, 2*minFree)))
	if size <= w.held {
		return
	}
	f, err := w.fs.OpenReadWrite(w.path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return // without the file the margin is smaller, which is no error
	}
	defer f.Close()
	if f.Preallocate(0, int64(size)) == nil {
		w.held, w.lent = size, less(w.lent, size-w.held)
	}
}

// less returns a − b, or 0 if b is larger.
func less(a, b uint64) uint64 { return a - min(a, b) }
