package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// private is the mode of what is being built.
const private = 0o700

// builder makes the tree that records describe. An inode gets its attributes at its end: until then
// nobody else can enter it, it passes on no group and no ACL, and its times still change.
type builder struct {
	fs    *mount.FS
	open  []*unfinished               // from the directory that is built in down
	links map[machine.Ino]machine.Ino // from the numbers in records to those here
}

// unfinished is an inode between its begin and its end.
type unfinished struct {
	*record
	ino  machine.Ino
	file mount.File // nil: it is none
	size uint64     // so far
}

// newBuilder returns a builder in a directory, which an end would give the attributes of r.
func newBuilder(fs *mount.FS, dir machine.Ino, r *record) *builder {
	return &builder{fs: fs, open: []*unfinished{{record: r, ino: dir}}, links: map[machine.Ino]machine.Ino{}}
}

func (b *builder) top() *unfinished { return b.open[len(b.open)-1] }

func malformed(what string) error {
	return &store.Error{Op: "import", Kind: store.KindCorrupt, Resource: what, Hint: "the backup is not valid; use another backup"}
}

func (b *builder) apply(ctx context.Context, r *record) (err error) {
	if len(b.open) == 0 {
		return malformed("records after the end")
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	switch in := b.top(); {
	case r.kind == kindEnd:
		err = b.end(ctx, in)
	case r.kind == kindData && in.file != nil:
		_, err = in.file.Write(ctx, r.data, r.off)
		in.size = uint64(r.off) + uint64(len(r.data))
	case r.kind == kindBegin && in.attr.Type == machine.TypeDir:
		err = b.begin(ctx, in.ino, r)
	case r.kind == kindLink && b.links[r.attr.Ino] != 0:
		_, err = b.fs.Link(ctx, &machine.Link{Ino: b.links[r.attr.Ino], Dir: in.ino, Name: r.name})
	default:
		err = malformed("a record out of place")
	}
	if err != nil {
		return fmt.Errorf("write %q: %w", b.path(r.name), err)
	}
	return nil
}

func (b *builder) path(name string) string {
	var s strings.Builder
	for _, n := range b.open {
		s.WriteString(n.name + "/")
	}
	return strings.TrimSuffix(s.String()+name, "/")
}

func (b *builder) begin(ctx context.Context, dir machine.Ino, r *record) (err error) {
	a, n := &r.attr, &unfinished{record: r}
	x := &machine.Make{Dir: dir, Name: r.name, Type: a.Type, Mode: private, Device: a.Device, Target: a.Target, Exclusive: true}
	var made *machine.Made
	if a.Type == machine.TypeFile {
		made, n.file, err = b.fs.Create(ctx, x, unix.O_WRONLY)
	} else {
		made, err = b.fs.Make(ctx, x)
	}
	if err != nil {
		return err
	}
	if n.ino = made.Ino; linked(a) {
		b.links[a.Ino] = n.ino
	}
	b.open = append(b.open, n)
	return nil
}

func (b *builder) end(ctx context.Context, n *unfinished) error {
	x := attributes(n.ino, &n.attr)
	if n.file != nil && n.size != n.attr.Size {
		x.Set, x.Size = x.Set|machine.SetSize, n.attr.Size
	}
	if _, err := b.fs.SetAttr(ctx, x); err != nil {
		return err
	}
	slices.SortFunc(n.xattrs, func(x, y machine.Xattr) int { return turn(x) - turn(y) })
	for _, xattr := range n.xattrs {
		if _, err := b.fs.SetXattr(ctx, &machine.SetXattr{Ino: n.ino, Name: xattr.Name, Value: xattr.Value}); err != nil {
			return err
		}
	}
	if b.open = b.open[:len(b.open)-1]; n.file == nil {
		return nil
	}
	return n.file.Close()
}

// turn orders extended attributes so that all fit which fitted once. The machine takes an ACL however
// full the inode is, and counts some bytes less of the one that is being set, most of the longest.
func turn(x machine.Xattr) int {
	if strings.HasPrefix(x.Name, "system.") {
		return machine.MaxXattr + 1
	}
	return len(x.Value)
}

// attributes returns the command that gives an inode the owner, mode and times of another.
func attributes(n machine.Ino, a *machine.Attr) *machine.SetAttr {
	return &machine.SetAttr{
		Ino: n, Set: machine.SetUID | machine.SetGID | machine.SetMode | machine.SetAtime | machine.SetMtime,
		UID: a.UID, GID: a.GID, Mode: a.Mode, Atime: a.Atime, Mtime: a.Mtime,
	}
}

// abandon closes the file that an error has left open.
func (b *builder) abandon() {
	if len(b.open) > 0 && b.top().file != nil {
		_ = b.top().file.Close() // it is incomplete either way
	}
}
