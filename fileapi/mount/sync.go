package mount

import (
	"cmp"
	"context"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// drainTime is how long write-behind stays off after [FS.Drain]: long enough to unmount.
const drainTime = 10 * time.Second

// Sync makes durable what was done to names and attributes. Once write-behind has lost an
// operation, every call fails.
func (fs *FS) Sync(ctx context.Context) error {
	if err := fs.behind.settle(ctx); err != nil {
		return goesOn(err)
	}
	return fs.behind.lost()
}

// SyncDir is fsync(2) of a directory. It is Sync, and also fails while a file is open whose
// creation in the directory has failed.
func (fs *FS) SyncDir(ctx context.Context, dir machine.Ino) error {
	if err := fs.Sync(ctx); err != nil {
		return err
	}
	return fs.inodes.uncreatedIn(dir)
}

// Drain prepares an unmount. It commits everything, and has operations wait for their commit for
// the next seconds. The error is that of ctx; see [FS.Lost] for the outcome.
func (fs *FS) Drain(ctx context.Context) error {
	fs.behind.suspend(drainTime)
	if err := fs.inodes.sync(ctx); err != nil {
		return err
	}
	err := fs.behind.settle(ctx)
	fs.behind.suspend(drainTime)
	return err
}

// Lost returns an error if the mount has lost something without failing the call that did it:
// operations under write-behind, or written bytes whose error no close(2) or fsync(2) has picked
// up, such as those of a mapping that outlived its descriptor.
func (fs *FS) Lost() error { return cmp.Or(fs.behind.lost(), fs.inodes.unreported()) }

// goesOn wraps the error of an interrupted wait for a commit. The caller is to wait again as long
// as its process lives: programs take a close(2) that fails with EINTR for a success.
func goesOn(err error) error {
	if !store.Is(err, store.KindCanceled) {
		return err
	}
	return &store.Error{Op: "commit", Kind: store.KindCanceled, Reason: ReasonGoesOn, Err: err}
}

// uncreatedIn returns the error of an open file whose creation in a directory has failed.
func (t *inodes) uncreatedIn(dir machine.Ino) error {
	t.Lock()
	defer t.Unlock()
	for _, n := range t.all {
		if n.opens > 0 && n.dir == dir {
			if err := n.uncreated(); err != nil {
				return err
			}
		}
	}
	return nil
}

// unreported returns an error of dropped bytes that no program was told.
func (t *inodes) unreported() error {
	t.Lock()
	defer t.Unlock()
	err := t.dropped
	for _, n := range t.all {
		err = cmp.Or(err, n.unreported())
	}
	return err
}

func (n *inode) unreported() error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.mu.errs <= n.mu.reported {
		return nil
	}
	return notKept("bytes written to "+n.no.String()+" are lost", n.mu.err, "no application received this error; write the file again")
}
