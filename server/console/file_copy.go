package console

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"path"

	"github.com/cairn-storage/cairn/fileapi/backup"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func copyFiles(v *visit, s selection) (*action, error) {
	_, folder := inSnapshot(s.folder)
	intro := ui.P("Copies keep their owners and permissions, and share the data of the originals. If a name is taken there, nothing is copied.")
	return &action{title: "Copy", intro: intro, fields: []ui.Field{folderField(folder)}, plan: func(in *input) step {
		r := s.moved(in)
		clone := step{run: func() error { return v.cloneInto(s, r.to) }}
		return v.placing(s, r, "Copied", clone).needing(func() error { return v.checkCopies(s, r.to) })
	}}, nil
}

// cloneInto copies the selection into a folder.
func (v *visit) cloneInto(s selection, folder string) error {
	var sources []backup.Source
	for _, key := range s.keys() {
		n, err := v.findFile(key)
		if err != nil {
			return err
		}
		sources = append(sources, backup.Source{Ino: n.Ino, Name: path.Base(key)})
	}
	appeared, err := backup.CloneAll(v.ctx, v.mounted.FS, sources, folder, &backup.Progress{})
	switch {
	case appeared > 0:
		return after("Copied the selection up to "+s.keys()[appeared-1], err)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return conflict("Nothing was copied, because a file became shorter meanwhile. Try again, or copy from a snapshot.")
	}
	return err
}

// clonable returns the names at and below the selection, if the user can copy them.
func (v *visit) clonable(s selection) ([]backend.Name, error) {
	m, err := v.mount()
	if err != nil {
		return nil, err
	}
	if m.Squash || m.ReadOnly {
		return nil, &refusal{http.StatusForbidden, "Copies keep their owners, so they need " + efs + "ClientWrite and " + efs + "ClientRootAccess."}
	}
	return v.walkFiles(s.keys(), maxNames, errTooManyNames)
}

// checkCopies returns an error unless the user can copy the selection, and it fits into a folder.
func (v *visit) checkCopies(s selection, folder string) error {
	names, err := v.clonable(s)
	if err != nil {
		return err
	}
	need := demand{BriefItems: 1} // the directory in which a copy is built
	counted := map[machine.Ino]bool{}
	for _, n := range names {
		if !counted[n.Ino] {
			need.add(demand{Bytes: int64(n.Mapped), Items: 1})
		}
		counted[n.Ino] = true
	}
	room, err := v.inspector().RoomInDirectory(v.ctx, v.part("fs"), machine.Root, folder)
	return cmp.Or(err, need.checkAgainst(room))
}
