package backend

import (
	"cmp"
	"context"
	"io"
	"net/url"
	"path"
	"strings"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
)

// Upload is a file that is written under a temporary name beside its path, and renamed when it is
// whole. Its requests may go to different nodes.
type Upload struct {
	Mount    *Mount
	Path, ID string
	Ino      machine.Ino // of the temporary file; Begin sets it
}

func (u Upload) name() string { return filebucket.TemporaryPrefix + url.PathEscape(u.ID) }

func (u Upload) find(ctx context.Context) (Name, error) {
	above, _ := path.Split(u.Path)
	return u.Mount.Find(ctx, above+u.name())
}

// target returns the file that the upload would replace now, or nil. It fails if the user may not replace it.
func (u Upload) target(ctx context.Context) (*machine.Attr, error) {
	m := u.Mount
	_, name := path.Split(u.Path)
	old, err := m.Find(ctx, u.Path)
	switch {
	case name == "", err == nil && old.Type != machine.TypeFile:
		return nil, notRegular(u.Path)
	case err != nil:
		return nil, unlessGone(err)
	case m.user.UID != 0 && old.UID != m.user.UID: // the file would change its owner
		return nil, about(u.Path, &store.Error{Op: "replace", Kind: store.KindDenied, Reason: machine.ReasonOwner})
	}
	return old.Attr, m.Check(ctx, old, machine.MayWrite)
}

// Begin creates the temporary file, with the owner and permissions of the file that it will replace.
func (u *Upload) Begin(ctx context.Context) error {
	m := u.Mount
	old, err := u.target(ctx)
	if err != nil {
		return err
	}
	above, _ := path.Split(u.Path)
	dir, err := m.MakeDirs(ctx, above)
	if err != nil {
		return err
	}
	request := &machine.Make{Caller: m.user, Dir: dir.Ino, Name: u.name(), Type: machine.TypeFile, Mode: 0o666, Umask: 0o022, Exclusive: true}
	if old != nil {
		request.Mode = 0o600
	}
	made, err := m.Make(ctx, request)
	if err != nil {
		return about(u.Path, err)
	}
	u.Ino = made.Ino
	if old != nil {
		err = m.copyPermissions(ctx, &made.Attr, old)
	} else {
		err = m.giveTo(ctx, &made.Attr, dir.Attr)
	}
	return cmp.Or(about(u.Path, err), m.Sync(ctx))
}

func (m *Mount) copyUserXattrs(ctx context.Context, to, from machine.Ino) error {
	all, err := m.Xattrs(ctx, &m.user, from)
	if err != nil {
		return err
	}
	for _, x := range all.List {
		if !strings.HasPrefix(x.Name, "user.") || filebucket.IsHeader(x.Name) { // headers describe the old bytes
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

func (m *Mount) copyPermissions(ctx context.Context, to, old *machine.Attr) error {
	const name = "system.posix_acl_access"
	acl, err := m.Xattr(ctx, &m.user, old.Ino, name)
	if err != nil && store.ReasonOf(err) != machine.ReasonXattr {
		return err
	}
	if err := m.copyOwner(ctx, to, old); err != nil {
		return err
	}
	_, err = m.SetXattr(ctx, &machine.SetXattr{Caller: m.user, Ino: to.Ino, Name: name, Value: acl, Remove: len(acl) == 0})
	if err != nil {
		return err
	}
	_, err = m.SetAttr(ctx, &machine.SetAttr{Caller: m.user, Ino: to.Ino, Set: machine.SetMode, Mode: old.Mode & 0o777})
	return err
}

// copyOwner gives a file the owner and group of the one that it replaces.
func (m *Mount) copyOwner(ctx context.Context, to, old *machine.Attr) error {
	if m.user.UID == 0 || to.GID == old.GID {
		return m.giveTo(ctx, to, old)
	}
	if !m.user.In(old.GID) {
		return store.Errorf(store.KindDenied, "replace file", "the file would lose its group %d; replacing it needs elasticfilesystem:ClientRootAccess", old.GID)
	}
	_, err := m.SetAttr(ctx, &machine.SetAttr{Caller: m.user, Ino: to.Ino, Set: machine.SetGID, GID: old.GID})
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

// Complete gives the file its name, if it has the size. It may be repeated.
func (u Upload) Complete(ctx context.Context, size int64) (err error) {
	for range attempts {
		err = u.publish(ctx, size)
		if reason := store.ReasonOf(err); reason != machine.ReasonStale && reason != machine.ReasonExists {
			break
		}
	}
	if store.ReasonOf(err) == machine.ReasonName && u.published(ctx) {
		return nil
	}
	return cmp.Or(err, u.Mount.Sync(ctx))
}

func (u Upload) published(ctx context.Context) bool {
	n, err := u.Mount.Find(ctx, u.Path)
	return err == nil && n.Ino == u.Ino
}

// publish renames the file, with the owner, permissions and user attributes that its target has now.
func (u Upload) publish(ctx context.Context, size int64) error {
	m := u.Mount
	n, err := u.find(ctx)
	if err != nil {
		return err
	}
	if n.Size != uint64(size) {
		return errIncomplete
	}
	old, err := u.target(ctx)
	if err != nil {
		return err
	}
	if old != nil {
		if err := cmp.Or(m.copyUserXattrs(ctx, n.Ino, old.Ino), m.copyPermissions(ctx, n.Attr, old)); err != nil {
			return about(u.Path, err)
		}
	}
	_, err = m.Rename(ctx, &machine.Rename{Caller: m.user, Dir: n.Dir.Ino, Name: u.name(), ToDir: n.Dir.Ino, ToName: path.Base(u.Path), NoReplace: old == nil})
	return about(u.Path, err)
}

// IsUpload reports whether it is the temporary file of an upload.
func (n Name) IsUpload() bool {
	return n.Type == machine.TypeFile && filebucket.IsTemporary(n.Path)
}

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
		expired := n.IsUpload() && now.Sub(time.Unix(0, n.Ctime)) > filebucket.TemporaryLife
		if !expired || m.CheckRemoval(ctx, n) != nil {
			return nil
		}
		return unlessGone(m.Delete(ctx, n))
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
	return cmp.Or(unlessGone(u.Mount.Delete(ctx, n)), u.Mount.Sync(ctx))
}
