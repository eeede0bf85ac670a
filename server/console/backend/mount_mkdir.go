package backend

import (
	"context"
	"crypto/rand"
	"path"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// MakeDirs returns a directory, and creates it and its parents if they are missing.
func (m *Mount) MakeDirs(ctx context.Context, at string) (Name, error) {
	n, err := m.Find(ctx, at)
	if store.ReasonOf(err) != machine.ReasonName {
		return n, err
	}
	above, name := path.Split(strings.TrimSuffix(at, "/"))
	parent, err := m.MakeDirs(ctx, above)
	if err != nil {
		return n, err
	}
	err = m.makeDir(ctx, parent.Attr, name)
	if err != nil && store.ReasonOf(err) != machine.ReasonExists { // another upload was faster
		return n, about(at, err)
	}
	return m.Find(ctx, at)
}

// makeDir lets root act as the parent's owner, so that no other upload sees a directory of root and
// passes that owner on.
func (m *Mount) makeDir(ctx context.Context, parent *machine.Attr, name string) error {
	caller := m.user
	if m.user.UID == 0 {
		caller = machine.Caller{UID: parent.UID, GID: parent.GID}
	}
	_, err := m.Make(ctx, newDir(caller, parent, name))
	if m.user.UID == 0 && store.ReasonOf(err) == machine.ReasonAccess {
		return m.makeDirByRename(ctx, parent, name)
	}
	return err
}

func newDir(caller machine.Caller, parent *machine.Attr, name string) *machine.Make {
	return &machine.Make{Caller: caller, Dir: parent.Ino, Name: name, Type: machine.TypeDir, Mode: 0o777, Umask: 0o022, Exclusive: true}
}

// makeDirByRename is for a parent whose owner may not write to it. Root creates the directory under a
// temporary name, which it keeps until it has that owner. A crash can leave it there, empty.
func (m *Mount) makeDirByRename(ctx context.Context, parent *machine.Attr, name string) error {
	temporary := machine.ScratchPrefix + rand.Text()
	made, err := m.Make(ctx, newDir(m.user, parent, temporary))
	if err != nil {
		return err
	}
	err = m.giveTo(ctx, &made.Attr, parent)
	if err == nil {
		_, err = m.Rename(ctx, &machine.Rename{Caller: m.user, Dir: parent.Ino, Name: temporary, ToDir: parent.Ino, ToName: name, NoReplace: true})
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), mountTime)
		defer cancel()
		remover := machine.Remover{Process: m.remover.Process, Creates: true} // no restore brings it back
		removal := &machine.Remove{Caller: m.user, Dir: parent.Ino, Name: temporary, Directory: true, Remover: remover}
		_, _ = m.Remove(ctx, removal) // the first error matters
	}
	return err
}

// giveTo gives a new inode the owner of another, so that a user's directory gets no files of root.
func (m *Mount) giveTo(ctx context.Context, a, owner *machine.Attr) error {
	if m.user.UID != 0 || owner.UID == a.UID && owner.GID == a.GID {
		return nil
	}
	_, err := m.SetAttr(ctx, &machine.SetAttr{Ino: a.Ino, Set: machine.SetUID | machine.SetGID, UID: owner.UID, GID: owner.GID})
	return err
}
