package fusefs

import (
	"context"
	"math"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// GetAttr is stat.
func (b *bridge) GetAttr(cancel <-chan struct{}, in *fuse.GetAttrIn, out *fuse.AttrOut) fuse.Status {
	if s := b.pages.shrinking(in.Pid); s != nil {
		return b.answerShrink(cancel, &in.InHeader, s, out)
	}
	if in.Flags()&fuse.FUSE_GETATTR_FH != 0 { // read(2) begins so
		b.pages.holdReader(b.inode(in.NodeId), in.Pid)
		defer b.pages.held.Delete(in.Pid)
	}
	paused := false
	status := b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		fresh := b.fs.Fresh(b.inode(in.NodeId), in.Pid)
		if b.node(b.inode(in.NodeId)) != in.NodeId {
			fresh = 0 // notices do not reach an alias
		}
		began := b.pages.begin(in.Pid)
		a, err := b.fs.Attr(ctx, b.inode(in.NodeId))
		if err == nil {
			paused = !b.pages.show(a, began)
			fill(&out.Attr, a)
			out.SetTimeout(max(fresh, time.Duration(valid(a))))
		}
		return err
	})
	if paused { // the reply would raise the size over pages that are not dropped yet
		return statusRestart
	}
	if status.Ok() {
		b.pages.admit(b.inode(in.NodeId), &in.InHeader)
	}
	return status
}

// Statx is stat for who wants to know when a file was made.
func (b *bridge) Statx(cancel <-chan struct{}, in *fuse.StatxIn, out *fuse.StatxOut) fuse.Status {
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		began := b.pages.begin(in.Pid)
		a, err := b.fs.Attr(ctx, b.inode(in.NodeId))
		if err != nil {
			return err
		}
		b.pages.show(a, began)
		out.Statx = fuse.Statx{
			Mask: unix.STATX_BASIC_STATS | unix.STATX_BTIME,
			Ino:  uint64(a.Ino), Mode: uint16(types[a.Type]) | a.Mode, Nlink: a.Links, Uid: a.UID, Gid: a.GID,
			Size: a.Size, Blocks: blocks(a),
			RdevMajor: unix.Major(uint64(a.Device)), RdevMinor: unix.Minor(uint64(a.Device)),
		}
		out.Atime.Sec, out.Atime.Nsec = seconds(a.Atime)
		out.Mtime.Sec, out.Mtime.Nsec = seconds(a.Mtime)
		out.Ctime.Sec, out.Ctime.Nsec = seconds(a.Ctime)
		out.Btime.Sec, out.Btime.Nsec = seconds(a.Btime)
		return nil
	})
}

// SetAttr is chmod, chown, truncate and utimens.
func (b *bridge) SetAttr(cancel <-chan struct{}, in *fuse.SetAttrIn, out *fuse.AttrOut) fuse.Status {
	if s := b.pages.shrinking(in.Pid); s != nil {
		return b.answerShrink(cancel, &in.InHeader, s, out)
	}
	x := &machine.SetAttr{
		Caller: b.caller(&in.InHeader), Ino: b.inode(in.NodeId), Set: settings(in.Valid),
		Mode: uint16(in.Mode & machine.ModeAll), UID: in.Uid, GID: in.Gid,
		Size: in.Size, Opened: in.Valid&fuse.FATTR_FH != 0,
		Atime: nanoseconds(in.Atime, in.Atimensec), Mtime: nanoseconds(in.Mtime, in.Mtimensec),
	}
	return b.do(&in.InHeader, cancel, func(ctx context.Context) error {
		began := b.pages.begin(in.Pid)
		a, err := b.fs.SetAttr(ctx, x)
		if err != nil {
			return err
		}
		if x.Set&machine.SetSize != 0 {
			b.pages.truncated(a.Ino, a.Size)
		} else {
			b.pages.show(a, began)
		}
		fill(&out.Attr, a)
		return nil
	})
}

// settings translates which attributes are set. What is set to now is marked as set
// to a time as well, which is that of this machine's clock.
func settings(valid uint32) (s machine.Set) {
	if valid&fuse.FATTR_ATIME_NOW != 0 {
		valid &^= fuse.FATTR_ATIME
	}
	if valid&fuse.FATTR_MTIME_NOW != 0 {
		valid &^= fuse.FATTR_MTIME
	}
	for _, x := range [...]struct {
		bit uint32
		set machine.Set
	}{
		{fuse.FATTR_MODE, machine.SetMode}, {fuse.FATTR_UID, machine.SetUID}, {fuse.FATTR_GID, machine.SetGID},
		{fuse.FATTR_SIZE, machine.SetSize}, {fuse.FATTR_ATIME, machine.SetAtime}, {fuse.FATTR_MTIME, machine.SetMtime},
		{fuse.FATTR_ATIME_NOW, machine.SetAtimeNow}, {fuse.FATTR_MTIME_NOW, machine.SetMtimeNow},
	} {
		if valid&x.bit != 0 {
			s |= x.set
		}
	}
	return s
}

// nanoseconds makes a time one number. What is out of its range, before 1678 and
// after 2262, becomes the nearest.
func nanoseconds(sec uint64, nsec uint32) int64 {
	switch s := int64(sec); {
	case s >= math.MaxInt64/int64(time.Second):
		return math.MaxInt64
	case s <= math.MinInt64/int64(time.Second):
		return math.MinInt64
	default:
		return s*int64(time.Second) + int64(nsec)
	}
}

var types = [...]uint32{
	machine.TypeFile: syscall.S_IFREG, machine.TypeDir: syscall.S_IFDIR, machine.TypeSymlink: syscall.S_IFLNK,
	machine.TypeFIFO: syscall.S_IFIFO, machine.TypeSocket: syscall.S_IFSOCK,
	machine.TypeChar: syscall.S_IFCHR, machine.TypeBlock: syscall.S_IFBLK,
}

// valid returns for how many nanoseconds the kernel may trust attributes. Of a directory
// that is the least there is, which becomes a tick or two of its clock: enough to walk a path
// with one request for each name, as the kernel has just asked for the name when it wants to
// know who may pass. A file's would be too old for who has locked it since.
func valid(a *machine.Attr) uint32 {
	if a.Type == machine.TypeDir {
		return 1
	}
	return 0
}

// fill translates attributes.
func fill(out *fuse.Attr, a *machine.Attr) {
	*out = fuse.Attr{
		Ino: uint64(a.Ino), Mode: types[a.Type] | uint32(a.Mode), Nlink: a.Links, Rdev: a.Device,
		Size: a.Size, Blocks: blocks(a), Owner: fuse.Owner{Uid: a.UID, Gid: a.GID},
	}
	out.Atime, out.Atimensec = seconds(a.Atime)
	out.Mtime, out.Mtimensec = seconds(a.Mtime)
	out.Ctime, out.Ctimensec = seconds(a.Ctime)
}

// blocks are of 512 bytes, whatever the filesystem's are.
func blocks(a *machine.Attr) uint64 { return (a.Mapped + 511) / 512 }

func seconds(ns int64) (uint64, uint32) {
	t := time.Unix(0, ns)
	return uint64(t.Unix()), uint32(t.Nanosecond())
}

// enter translates an entry; began is for [pages.show]. A number is never used twice, so there are no
// generations.
func (b *bridge) enter(out *fuse.EntryOut, a *machine.Attr, began ticket) {
	b.pages.show(a, began)
	*out = fuse.EntryOut{NodeId: b.node(a.Ino), AttrValidNsec: valid(a)}
	fill(&out.Attr, a)
}
