package fusefs

import (
	"context"
	"os"
	"slices"
	"strconv"

	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// GetXAttr returns an extended attribute, ACLs too.
func (b *bridge) GetXAttr(cancel <-chan struct{}, in *fuse.InHeader, name string, p []byte) (uint32, fuse.Status) {
	if b.pages.shrinking(in.Pid) != nil { // its chown would remove the file's capabilities
		return 0, fuse.ENOATTR
	}
	if name == processXattr && in.NodeId == fuse.FUSE_ROOT_ID {
		return answer(p, strconv.AppendInt(nil, int64(os.Getpid()), 10), fuse.OK)
	}
	if (name == lostXattr || name == drainXattr) && in.NodeId == fuse.FUSE_ROOT_ID {
		return b.drain(cancel, in, name, p)
	}
	var v []byte
	status := b.do(in, cancel, func(ctx context.Context) (err error) {
		v, err = b.fs.Xattr(ctx, b.vetted(in), b.inode(in.NodeId), name)
		return err
	})
	return answer(p, v, status)
}

// ListXAttr returns the names of the extended attributes. Some only the superuser sees.
func (b *bridge) ListXAttr(cancel <-chan struct{}, in *fuse.InHeader, p []byte) (uint32, fuse.Status) {
	var names []byte
	status := b.do(in, cancel, func(ctx context.Context) error {
		l, err := b.fs.Xattrs(ctx, &machine.Caller{UID: in.Uid, GID: in.Gid}, b.inode(in.NodeId))
		if err != nil {
			return err
		}
		for _, x := range l.List {
			names = append(append(names, x.Name...), 0)
		}
		return nil
	})
	return answer(p, names, status)
}

// answer puts a value where the caller wants it. One who has no room is told how much
// it takes.
func answer(p, v []byte, status fuse.Status) (uint32, fuse.Status) {
	if status.Ok() && len(v) > len(p) {
		status = fuse.ERANGE
	}
	copy(p, v)
	return uint32(len(v)), status
}

// SetXAttr sets an extended attribute.
func (b *bridge) SetXAttr(cancel <-chan struct{}, in *fuse.SetXAttrIn, name string, v []byte) fuse.Status {
	return b.setXattr(cancel, &in.InHeader, &machine.SetXattr{
		Name: name, Value: slices.Clone(v), Create: in.Flags&unix.XATTR_CREATE != 0, Replace: in.Flags&unix.XATTR_REPLACE != 0,
	})
}

// programCapabilities is the attribute that has those of a program. The kernel lets only the superuser remove it, and
// does so itself, in the name of whoever changes the program.
const programCapabilities = "security.capability"

// RemoveXAttr removes an extended attribute.
func (b *bridge) RemoveXAttr(cancel <-chan struct{}, in *fuse.InHeader, name string) fuse.Status {
	if name == programCapabilities {
		super := *in
		super.Uid = 0
		in = &super
	}
	return b.setXattr(cancel, in, &machine.SetXattr{Name: name, Remove: true})
}

func (b *bridge) setXattr(cancel <-chan struct{}, in *fuse.InHeader, x *machine.SetXattr) fuse.Status {
	x.Caller, x.Ino = b.caller(in), b.inode(in.NodeId)
	return b.do(in, cancel, func(ctx context.Context) error {
		_, err := b.fs.SetXattr(ctx, x)
		return err
	})
}
