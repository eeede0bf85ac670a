package catalog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// restoreAtOnce is how many names are restored concurrently, so that they share Raft's disk writes.
const restoreAtOnce = 16

// Why a name is skipped.
const (
	reasonExists     = "the name is taken"
	reasonDirectory  = "its directory was not restored"
	reasonGone       = "it has left the trash, or its directory was removed"
	reasonExpired    = "names may be missing from it, because earlier deletions have left the trash"
	reasonEarlier    = "it was deleted shortly before, and may be part of the removal"
	reasonVersion    = "another version of it was deleted first"
	reasonDatabase   = "its database was not restored"
	reasonRecovery   = "as a SQLite recovery file, it could undo committed transactions"
	reasonForeign    = "a SQLite recovery file at its destination may be of another database"
	reasonLeftBehind = "this SQLite recovery file is still at the old path, and the database may need a copy of it"

	reasonMeanwhile    = "it was deleted after the restore began"
	reasonLostRecovery = "its SQLite recovery file was deleted after the restore began; restore it alone to get both"
)

// RestoreOptions say what [Catalog.Restore] takes out of the trash.
type RestoreOptions struct {
	Path string
	ID   string // the [Removed.ID] of the removal to undo; empty: the last one
	// At restores what was deleted at or below Path since then. Zero undoes the last removal of Path.
	At     time.Time
	To     string // a new path in an existing directory; empty: Path
	DryRun bool
}

// Restored is the result of a restore, or its plan.
type Restored struct {
	At      store.Time // from when on deletions are undone
	Names   []RestoredName
	Skipped []RestoredName
	Left    int // other deletions below the path, which stay in the trash
	// Uncertain are names that come back although they may have been deleted before the removal began,
	// because their process is unknown and a pause or a listing followed them. The oldest deletion is first.
	Uncertain []RestoredName
	// Guessed says that a deleting process is unknown, so that `rm dir/old; rm -r dir` can look like `rm -r dir`.
	Guessed bool
}

// RestoredName is a name at its destination.
type RestoredName struct {
	Path   string
	Type   machine.Type
	Bytes  uint64
	Reason string // why it was skipped
	// Source is set for a name that was skipped because it may not belong to the restore. It is the
	// path by which it can be restored alone.
	Source string
}

// Restore moves names out of the trash, with the removed directories above them. It replaces nothing: a
// destination that is taken is [store.KindExists], and other names that are taken are skipped.
//
// Each name is one command, and directories come first. So a restore that is interrupted leaves the rest
// in the trash, from where a restore with At takes it. Once begun, it goes on after ctx has ended.
func (c *Catalog) Restore(ctx context.Context, f *Filesystem, o RestoreOptions) (*Restored, error) {
	if o.ID != "" && !o.At.IsZero() {
		return nil, store.Errorf(store.KindInvalid, "restore", "give either the ID of a trash entry or a time, not both")
	}
	o.Path = path.Join("/", o.Path)
	o.To = path.Join("/", cmp.Or(o.To, o.Path))
	p, err := planRestore(ctx, f, c.Rows(f), o)
	if err != nil {
		return nil, err
	}
	if o.DryRun {
		for _, s := range p.steps {
			p.Names = append(p.Names, s.name(""))
		}
		return &p.Restored, nil
	}
	r := &restoring{restorePlan: p, last: map[machine.Ino]store.Time{}}
	for i := range p.trash {
		if x := &p.trash[i]; !x.Link {
			r.last[x.Attr.Ino] = x.Removed
		}
	}
	for n, dir := range p.paths.removed { // some were removed after the listing
		r.last[n] = dir.Removed
	}
	return &p.Restored, r.run(context.WithoutCancel(ctx))
}

// restoring carries out a plan.
type restoring struct {
	*restorePlan
	last map[machine.Ino]store.Time // when inodes lost their last name
}

// run takes the steps in waves, level by level. In each level, recovery files follow their databases,
// and the steps that set a directory's time come last.
func (r *restoring) run(ctx context.Context) error {
	waves := map[int][]*step{}
	for _, s := range r.steps {
		wave := 3 * strings.Count(s.path, "/")
		if s.mtime != 0 {
			wave += 2
		} else if s.database != "" {
			wave++
		}
		waves[wave] = append(waves[wave], s)
	}
	for _, wave := range slices.Sorted(maps.Keys(waves)) {
		err := r.wave(ctx, waves[wave])
		if err != nil && len(r.Names) > 0 {
			return &store.Error{
				Op: "restore", Kind: store.KindOf(err), Resource: r.Path, Err: fmt.Errorf("stopped after %d names: %w", len(r.Names), err),
				Hint: fmt.Sprintf("to restore the rest, run `cairn fs restore` on %q with --at %s", r.To, r.Restored.At.Std().Format(time.RFC3339Nano)),
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// wave takes steps whose directories are done.
func (r *restoring) wave(ctx context.Context, steps []*step) error {
	type outcome struct {
		tried bool
		made  machine.Ino
		err   error
	}
	outcomes := make([]outcome, len(steps))
	all, failed := errgroup.WithContext(ctx)
	all.SetLimit(restoreAtOnce)
	for i, s := range steps {
		dir := r.dirs[path.Dir(s.path)]
		if dir == 0 || r.blocked[s.database] || failed.Err() != nil {
			continue
		}
		all.Go(func() error {
			made, err := r.take(ctx, s, dir)
			outcomes[i] = outcome{true, made, err}
			if r.reasonToSkip(s, err) != "" {
				return nil
			}
			return err
		})
	}
	err := all.Wait()
	for i, s := range steps {
		switch o := outcomes[i]; {
		case !o.tried && r.blocked[s.database]:
			r.skip(s, reasonDatabase)
		case !o.tried:
			r.skip(s, reasonDirectory)
		case o.err != nil:
			r.skip(s, r.reasonToSkip(s, o.err))
		default:
			r.Names = append(r.Names, s.name(""))
			r.dirs[s.path] = o.made
		}
	}
	return err
}

// reasonToSkip describes an error that concerns one name only. It returns "" for those that end the restore.
func (r *restoring) reasonToSkip(s *step, err error) string {
	switch {
	case err == nil || s.path == r.To:
		return ""
	case store.Is(err, store.KindExists):
		return reasonExists
	case store.Is(err, store.KindNotFound):
		return reasonGone
	case store.Is(err, store.KindNoSpace), store.Is(err, store.KindTooLarge):
		return err.Error()
	}
	return ""
}

// take creates the name of a step in a directory, and returns its inode.
func (r *restoring) take(ctx context.Context, s *step, dir machine.Ino) (made machine.Ino, err error) {
	name := path.Base(s.path)
	err = machine.Insist(ctx, func() error {
		x := s.from
		if x == nil {
			a, err := r.rows.CopyDirectory(ctx, &machine.CopyDirectory{From: s.like, Dir: dir, Name: name})
			made = a.Ino
			return err
		}
		made = x.Attr.Ino
		return r.rows.RestoreName(ctx, &machine.RestoreName{TrashKey: x.Key(), Last: r.last[made], ToDir: dir, ToName: name, Mtime: s.mtime})
	})
	return made, err
}
