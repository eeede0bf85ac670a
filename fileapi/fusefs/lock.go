package fusefs

import (
	"context"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// lock translates a lock. FUSE does not tell the locks of an open file from those of
// a process; their owners differ.
func lock(in *fuse.LkIn) machine.Lock {
	l := machine.Lock{
		Owner: in.Owner, Kind: machine.LockPOSIX, Write: in.Lk.Typ == syscall.F_WRLCK,
		Start: in.Lk.Start, End: min(in.Lk.End, machine.LockEnd), PID: in.Lk.Pid,
	}
	if in.LkFlags&fuse.LK_FLOCK != 0 {
		l.Kind = machine.LockFlock
	}
	return l
}

func (b *bridge) setLock(cancel <-chan struct{}, in *fuse.LkIn, wait bool) fuse.Status {
	x := &machine.SetLock{Ino: b.inode(in.NodeId), Lock: lock(in), Unlock: in.Lk.Typ == syscall.F_UNLCK}
	changeable := !x.Ino.Past()
	if changeable && b.open.holders.weakens(x) && !b.kernel.writePages(in.NodeId) {
		return statusRestart
	}
	if x.Unlock {
		return b.do(&in.InHeader, cancel, func(ctx context.Context) error { return b.open.holders.unlock(ctx, x) })
	}
	x.Wait = wait
	h := b.open.get(in.Fh)
	h.locks(ownerOf(&x.Lock))
	err := b.open.holders.lock(interrupt(cancel), h, x)
	if err != nil || !changeable {
		return b.status(&in.InHeader, err)
	}
	return b.refresh(cancel, &in.InHeader)
}

// SetLk takes a lock if it can be had, or gives it back.
func (b *bridge) SetLk(cancel <-chan struct{}, in *fuse.LkIn) fuse.Status {
	return b.setLock(cancel, in, false)
}

// SetLkw waits for a lock. Any signal ends that, as programs have it that bound their
// waiting with a timer.
func (b *bridge) SetLkw(cancel <-chan struct{}, in *fuse.LkIn) fuse.Status {
	return b.setLock(cancel, in, true)
}

// GetLk tells who has a lock in the way of one.
func (b *bridge) GetLk(cancel <-chan struct{}, in *fuse.LkIn, out *fuse.LkOut) fuse.Status {
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		r, err := b.locks.TestLock(ctx, b.inode(in.NodeId), lock(in))
		if err != nil {
			return err
		}
		out.Lk = in.Lk
		if out.Lk.Typ = syscall.F_UNLCK; !r.Granted {
			h := &r.Holder
			out.Lk = fuse.FileLock{Start: h.Start, End: h.End, Typ: syscall.F_RDLCK, Pid: h.PID}
			if h.Write {
				out.Lk.Typ = syscall.F_WRLCK
			}
		}
		return nil
	})
}
