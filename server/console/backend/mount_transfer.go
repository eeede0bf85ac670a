package backend

import (
	"cmp"
	"context"
	"io"
	"net/url"
	"path"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/store"
)

// Read calls use with the bytes of a regular file.
func (m *Mount) Read(ctx context.Context, n Name, use func(*io.SectionReader) error) error {
	if n.Type != machine.TypeFile {
		return notRegular(n.Path)
	}
	f, err := m.Open(ctx, &m.user, n.Ino, syscall.O_RDONLY)
	if err != nil {
		return about(n.Path, err)
	}
	defer f.Close()
	now, err := m.Attr(ctx, n.Ino)
	if err != nil {
		return about(n.Path, err)
	}
	return use(io.NewSectionReader(openFile{ctx, f}, 0, int64(now.Size)))
}

func notRegular(at string) error {
	return store.Errorf(store.KindInvalid, "open file", "/%s is not a regular file", at)
}

// ioTime bounds one read or write. A mount by itself would wait for the cluster forever.
const ioTime = time.Minute

type openFile struct {
	ctx  context.Context
	file mount.File
}

// ReadAt fails if the file has become shorter, so that a part cannot pass for the whole.
func (f openFile) ReadAt(p []byte, off int64) (int, error) {
	ctx, cancel := context.WithTimeout(f.ctx, ioTime)
	defer cancel()
	n, err := f.file.Read(ctx, p, off)
	if err == nil && n < len(p) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

func (f openFile) WriteAt(p []byte, off int64) (int, error) {
	ctx, cancel := context.WithTimeout(f.ctx, ioTime)
	defer cancel()
	return f.file.Write(ctx, p, off)
}

// Upload is a file that is written under a temporary name beside its path, and renamed when it is
// whole. Its requests may go to different nodes.
type Upload struct {
	Mount    *Mount
	Path, ID string
}

func (u Upload) name() string { return ".upload-" + url.PathEscape(u.ID) }

func (u Upload) find(ctx context.Context) (Name, error) {
	above, _ := path.Split(u.Path)
	return u.Mount.Find(ctx, above+u.name())
}

// Begin creates the temporary file, with the owner, permissions and user attributes of the file that it
// will replace.
func (u Upload) Begin(ctx context.Context) error {
	m := u.Mount
	above, name := path.Split(u.Path)
	old, err := m.Find(ctx, u.Path)
	replaces := err == nil
	switch {
	case name == "", replaces && old.Type != machine.TypeFile:
		return notRegular(u.Path)
	case replaces && m.user.UID != 0 && old.UID != m.user.UID: // the file would change its owner
		return about(u.Path, &store.Error{Op: "replace", Kind: store.KindDenied, Reason: machine.ReasonOwner})
	case replaces:
		err = m.Check(ctx, old, machine.MayWrite)
	case store.ReasonOf(err) == machine.ReasonName:
		err = nil
	}
	if err != nil {
		return err
	}
	dir, err := m.MakeDirs(ctx, above)
	if err != nil {
		return err
	}
	request := &machine.Make{Caller: m.user, Dir: dir.Ino, Name: u.name(), Type: machine.TypeFile, Mode: 0o666, Umask: 0o022, Exclusive: true}
	if replaces {
		request.Mode = 0o600
	}
	made, err := m.Make(ctx, request)
	switch {
	case err != nil:
	case replaces:
		err = cmp.Or(m.copyUserXattrs(ctx, made.Ino, old.Ino), m.copyPermissions(ctx, made.Ino, old.Attr))
	default:
		err = m.giveTo(ctx, made.Ino, dir.Attr)
	}
	return cmp.Or(about(u.Path, err), m.Sync(ctx))
}

func (m *Mount) copyUserXattrs(ctx context.Context, to, from machine.Ino) error {
	all, err := m.Xattrs(ctx, &m.user, from)
	if err != nil {
		return err
	}
	for _, x := range all.List {
		if !strings.HasPrefix(x.Name, "user.") {
			continue
		}
		value, err := m.Xattr(ctx, &m.user, from, x.Name)
		if err != nil {
			return err
		}
		_, err = m.SetXattr(ctx, &machine.SetXattr{Caller: m.user, Ino: to, Name: x.Name, Value: value})
		if err != nil {
			return err
		}
	}
	return nil
}

func (m *Mount) copyPermissions(ctx context.Context, ino machine.Ino, old *machine.Attr) error {
	const name = "system.posix_acl_access"
	acl, err := m.Xattr(ctx, &m.user, old.Ino, name)
	if err != nil && store.ReasonOf(err) != machine.ReasonXattr {
		return err
	}
	if err := m.giveTo(ctx, ino, old); err != nil {
		return err
	}
	_, err = m.SetXattr(ctx, &machine.SetXattr{Caller: m.user, Ino: ino, Name: name, Value: acl, Remove: len(acl) == 0})
	if err != nil {
		return err
	}
	_, err = m.SetAttr(ctx, &machine.SetAttr{Caller: m.user, Ino: ino, Set: machine.SetMode, Mode: old.Mode & 0o777})
	return err
}

// Write stores a part durably. Parts come in order, and may be repeated.
func (u Upload) Write(ctx context.Context, offset int64, part io.Reader) error {
	n, err := u.find(ctx)
	if err != nil {
		return err
	}
	if offset < 0 || uint64(offset) > n.Size {
		return errIncomplete
	}
	f, err := u.Mount.Open(ctx, &u.Mount.user, n.Ino, syscall.O_WRONLY)
	if err != nil {
		return about(u.Path, err)
	}
	_, err = io.Copy(io.NewOffsetWriter(openFile{ctx, f}, offset), part)
	if err == nil {
		err = f.Sync(ctx)
	}
	return about(u.Path, cmp.Or(err, f.Close()))
}

var errIncomplete = store.Errorf(store.KindInvalid, "upload", "a part of the file is missing; upload it again")

// Complete gives the file its name, if it has the size.
func (u Upload) Complete(ctx context.Context, size int64) error {
	n, err := u.find(ctx)
	if err != nil {
		return err
	}
	if n.Size != uint64(size) {
		return errIncomplete
	}
	_, err = u.Mount.Rename(ctx, &machine.Rename{Caller: u.Mount.user, Dir: n.Dir.Ino, Name: u.name(), ToDir: n.Dir.Ino, ToName: path.Base(u.Path)})
	return cmp.Or(about(u.Path, err), u.Mount.Sync(ctx))
}

// uploadLife is how long an upload may pause. No session lasts as long.
const uploadLife = 24 * time.Hour

var uploadName = regexp.MustCompile(`^\.upload-[A-Z2-7]{26}$`)

// RemoveExpired removes the temporary files of expired uploads from this one's directory, as far as
// the user may.
func (u Upload) RemoveExpired(ctx context.Context, now time.Time) error {
	m := u.Mount
	above, _ := path.Split(u.Path)
	dir, err := m.Find(ctx, above)
	if err != nil {
		return err
	}
	m.remover.Creates = true // no restore brings them back
	return m.List(ctx, dir, func(n Name) error {
		expired := n.Type == machine.TypeFile && uploadName.MatchString(path.Base(n.Path)) && now.Sub(time.Unix(0, n.Ctime)) > uploadLife
		if !expired || m.CheckRemoval(ctx, n) != nil {
			return nil
		}
		return m.Delete(ctx, n)
	})
}

// Abort removes the temporary file, also after ctx has ended.
func (u Upload) Abort(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mountTime)
	defer cancel()
	n, err := u.find(ctx)
	if err != nil {
		return err
	}
	u.Mount.remover.Creates = true // no restore brings it back
	return cmp.Or(u.Mount.Delete(ctx, n), u.Mount.Sync(ctx))
}
