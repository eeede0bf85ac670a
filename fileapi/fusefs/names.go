package fusefs

import (
	"context"
	"syscall"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// entry runs a request that answers with the entry of a name.
func (b *bridge) entry(h *fuse.InHeader, cancel <-chan struct{}, name string, out *fuse.EntryOut, f func(context.Context) (*machine.Attr, error)) fuse.Status {
	return b.do(h, cancel, func(ctx context.Context) error {
		began := b.pages.begin(h.Pid)
		a, err := f(ctx)
		if err != nil {
			return err
		}
		b.enter(out, a, began)
		switch {
		case b.dirs == nil:
		case !b.movable(a):
			b.dirs.vacate(place{h.NodeId, name})
		case name == ".":
			out.NodeId = b.dirs.again(h.NodeId)
		case name == "..":
			out.NodeId = b.dirs.again(b.dirs.latest(a.Ino))
		default:
			out.NodeId = b.dirs.found(a.Ino, place{h.NodeId, name}, h.Pid)
		}
		return nil
	})
}

// snapshots is the name by which the root of a mount leads to what it was. No listing has it,
// and a file of that name comes first.
const snapshots = ".snapshots"

// handled finds what somebody has a handle of, as NFS servers do, or the directory above it. What has
// no name is there for who has it open only.
func (b *bridge) handled(ctx context.Context, n machine.Ino, above bool) (*machine.Attr, error) {
	a, err := b.fs.Attr(ctx, n)
	if err == nil && above {
		a, err = b.fs.Attr(ctx, a.Parent)
	}
	if err == nil && a.Links == 0 {
		err = store.Errorf(store.KindNotFound, "use handle", "%v has no name", a.Ino)
	}
	return a, err
}

// Lookup finds the inode that has a name. For "." and ".." the kernel asks when it has forgotten what
// a handle is of.
func (b *bridge) Lookup(cancel <-chan struct{}, in *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	if _, own := b.pages.openers.Load(in.Pid); own { // the kernel has forgotten the file, and a reply would wait for its caller
		return fuse.Status(syscall.ESTALE)
	}
	if b.dirs != nil {
		b.dirs.await(in.Pid)
	}
	return b.entry(in, cancel, name, out, func(ctx context.Context) (*machine.Attr, error) {
		if name == "." || name == ".." {
			return b.handled(ctx, b.inode(in.NodeId), name == "..")
		}
		a, err := b.fs.Lookup(ctx, b.vetted(in), b.inode(in.NodeId), name)
		if name == snapshots && in.NodeId == fuse.FUSE_ROOT_ID && store.ReasonOf(err) == machine.ReasonName {
			s, none := b.fs.Attr(ctx, machine.SnapshotsOf(b.root))
			if store.ReasonOf(none) != machine.ReasonStale { // else it has no snapshots at all
				return s, none
			}
		}
		return a, err
	})
}

func (b *bridge) make(in *fuse.InHeader, cancel <-chan struct{}, x *machine.Make, out *fuse.EntryOut) fuse.Status {
	x.Caller, x.Dir, x.Exclusive = b.caller(in), b.inode(in.NodeId), true
	return b.entry(in, cancel, x.Name, out, func(ctx context.Context) (*machine.Attr, error) {
		m, err := b.fs.Make(ctx, x)
		if err != nil {
			return nil, err
		}
		return &m.Attr, nil
	})
}

// Mknod makes a file without opening it, or a FIFO, a socket or a device.
func (b *bridge) Mknod(cancel <-chan struct{}, in *fuse.MknodIn, name string, out *fuse.EntryOut) fuse.Status {
	x := &machine.Make{Name: name, Mode: uint16(in.Mode & machine.ModeAll), Umask: umask(in.Umask), Device: in.Rdev}
	for t, m := range types {
		if m != 0 && m == in.Mode&unix.S_IFMT {
			x.Type = machine.Type(t)
		}
	}
	return b.make(&in.InHeader, cancel, x, out)
}

// Mkdir makes a directory.
func (b *bridge) Mkdir(cancel <-chan struct{}, in *fuse.MkdirIn, name string, out *fuse.EntryOut) fuse.Status {
	x := &machine.Make{Name: name, Type: machine.TypeDir, Mode: uint16(in.Mode & machine.ModeAll), Umask: umask(in.Umask)}
	return b.make(&in.InHeader, cancel, x, out)
}

// Symlink makes a symbolic link.
func (b *bridge) Symlink(cancel <-chan struct{}, in *fuse.InHeader, target, name string, out *fuse.EntryOut) fuse.Status {
	return b.make(in, cancel, &machine.Make{Name: name, Type: machine.TypeSymlink, Target: target}, out)
}

// Readlink returns the target of a symbolic link.
func (b *bridge) Readlink(cancel <-chan struct{}, in *fuse.InHeader) (target []byte, _ fuse.Status) {
	return target, b.do(in, cancel, func(ctx context.Context) error {
		s, err := b.fs.ReadLink(ctx, b.inode(in.NodeId))
		target = []byte(s)
		return err
	})
}

// Link gives an inode a further name.
func (b *bridge) Link(cancel <-chan struct{}, in *fuse.LinkIn, name string, out *fuse.EntryOut) fuse.Status {
	x := &machine.Link{Caller: b.caller(&in.InHeader), Ino: b.inode(in.Oldnodeid), Dir: b.inode(in.NodeId), Name: name}
	status := b.writeMapped(&in.InHeader, cancel, func(_ context.Context, fs Mappable, write func(machine.Ino)) error {
		return fs.BeforeLink(x.Ino, write)
	})
	if !status.Ok() {
		return status
	}
	return b.entry(&in.InHeader, cancel, name, out, func(ctx context.Context) (*machine.Attr, error) { return b.fs.Link(ctx, x) })
}

func (b *bridge) remove(cancel <-chan struct{}, in *fuse.InHeader, name string, directory bool) fuse.Status {
	x := &machine.Remove{Caller: b.caller(in), Dir: b.inode(in.NodeId), Name: name, Directory: directory}
	x.Remover = b.removers.remove(threadGroup(in.Pid), x.Dir)
	return b.do(in, cancel, func(ctx context.Context) error {
		r, err := b.fs.Remove(ctx, x)
		if err == nil && directory && b.dirs != nil {
			b.dirs.removed(r.Ino)
		}
		return err
	})
}

// Unlink removes the name of what is no directory.
func (b *bridge) Unlink(cancel <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return b.remove(cancel, in, name, false)
}

// Rmdir removes an empty directory.
func (b *bridge) Rmdir(cancel <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	return b.remove(cancel, in, name, true)
}

// Rename moves a name, or exchanges two.
func (b *bridge) Rename(cancel <-chan struct{}, in *fuse.RenameIn, name, to string) fuse.Status {
	if in.Flags&^(unix.RENAME_NOREPLACE|unix.RENAME_EXCHANGE) != 0 {
		return fuse.EINVAL
	}
	x := &machine.Rename{
		Caller: b.caller(&in.InHeader), Dir: b.inode(in.NodeId), Name: name, ToDir: b.inode(in.Newdir), ToName: to,
		NoReplace: in.Flags&unix.RENAME_NOREPLACE != 0, Exchange: in.Flags&unix.RENAME_EXCHANGE != 0,
	}
	status := b.writeMapped(&in.InHeader, cancel, func(ctx context.Context, fs Mappable, write func(machine.Ino)) error {
		return fs.BeforeRename(ctx, x, write)
	})
	if !status.Ok() {
		return status
	}
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		r, err := b.fs.Rename(ctx, x)
		if b.dirs != nil {
			b.dirs.renames.renamed(in.Pid)
		}
		if err != nil || b.dirs == nil {
			return err
		}
		b.dirs.renamed(place{in.NodeId, name}, place{in.Newdir, to}, x.Exchange, r)
		if !x.Exchange && r.Other.Ino != r.Moved {
			b.dirs.removed(r.Other.Ino)
		}
		return nil
	})
}

// umask returns the bits that the caller does not want to give. The kernel leaves it to
// us to take them away, because a directory's default ACL comes first.
func umask(u uint32) uint16 { return uint16(u & machine.ModePerm) }
