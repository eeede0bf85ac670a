package console

import (
	"cmp"
	"path"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/server/console/ui"
)

func renameFile(v *visit, s selection) (*action, error) {
	name, err := s.nameField()
	return &action{title: "Rename", fields: []ui.Field{name}, plan: func(in *input) step {
		return v.moving(s, s.renamed(in), "Renamed")
	}}, err
}

func moveFiles(v *visit, s selection) (*action, error) {
	return &action{title: "Move", intro: ui.P("If a name is taken there, nothing is moved."), fields: []ui.Field{folderField(s.folder)}, plan: func(in *input) step {
		return v.moving(s, s.moved(in), "Moved")
	}}, nil
}

func (v *visit) moving(s selection, r renaming, verb string) step {
	var steps []step
	for _, key := range s.keys() {
		x := v.fileMove(key, r.of(key))
		x.done = verb + " the selection up to " + key + "."
		steps = append(steps, x)
	}
	whole := v.placing(s, r, verb, steps...)
	permitted := whole.check
	whole.check = func() error { return v.checkMoves(s, r) }
	return whole.needing(permitted)
}

// checkMoves returns an error if the selection exceeds the quota of a directory that it enters.
func (v *visit) checkMoves(s selection, r renaming) error {
	folder, _ := splitKey(r.of(s.keys()[0]))
	room, limited, err := v.inspector().RoomForMove(v.ctx, v.part("fs"), s.folder, folder)
	if err != nil || !limited {
		return err
	}
	var need demand
	for _, key := range s.keys() {
		n, err := v.findFile(key)
		if err != nil {
			return err
		}
		if !n.IsDir() && n.Links > 1 { // it may count where another name is
			continue
		}
		used, err := v.inspector().UsageOf(v.ctx, v.part("fs"), key)
		if err != nil {
			return err
		}
		need.add(demand{Bytes: int64(used.Bytes), Items: int64(used.Inodes)})
	}
	return need.checkAgainst(room)
}

func (v *visit) fileMove(from, to string) step {
	var current backend.Name
	move := func(to string) (err error) {
		current, err = v.mounted.Move(v.ctx, current, to)
		return cmp.Or(err, v.mounted.Sync(v.ctx))
	}
	return step{
		check: func() error {
			n, err := v.findFile(from)
			if err != nil {
				return err
			}
			if n.IsDir() && path.Dir(n.Path) != path.Dir(path.Clean(to)) { // its entry .. changes
				err = v.mounted.Check(v.ctx, n, machine.MayWrite)
			}
			return cmp.Or(err, v.mounted.CheckRemoval(v.ctx, n))
		},
		run: func() (err error) {
			current, err = v.findFile(from)
			if err != nil {
				return err
			}
			return move(to)
		},
		undo: func() error { return move(from) },
	}
}
