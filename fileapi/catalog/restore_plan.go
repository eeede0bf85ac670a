package catalog

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// step creates one name.
type step struct {
	path string
	// from is the name in the trash. If it is nil, a directory like the existing one in like is made.
	from  *machine.Removal
	like  machine.Ino
	mtime int64 // that the step's directory gets; 0: the current time
	// database is the destination of the database of a recovery file, which is not restored without it.
	database string
}

func (s *step) name(reason string) RestoredName {
	if s.from == nil {
		return RestoredName{Path: s.path, Type: machine.TypeDir, Reason: reason}
	}
	return RestoredName{Path: s.path, Type: s.from.Attr.Type, Bytes: s.from.Attr.Mapped, Reason: reason}
}

// restorePlan is what a restore will do.
type restorePlan struct {
	RestoreOptions
	Restored
	*trashListing
	fs   *Filesystem
	rows *machine.Client

	byName    map[place][]*Removed       // the deletions of regular files, in their order
	byDir     map[machine.Ino][]*Removed // all deletions, in their order
	selected  map[*Removed]bool          // what the options select, before the rules for versions and recovery files
	databases map[string]*machine.Attr   // the planned regular files, by source; any of them may be one
	doubtful  []doubt
	uncertain []*Removed // see [Restored.Uncertain]

	steps   []*step                // directories before what is in them
	dirs    map[string]machine.Ino // by destination; 0: a step creates it
	blocked map[string]bool        // destinations that cannot be restored
	planned map[string]bool        // destinations of the steps
}

// doubt is a deletion that stays in the trash and is listed, because it may or may not belong to the restore.
type doubt struct {
	*Removed
	reason string
}

// planRestore reads the filesystem and changes nothing.
func planRestore(ctx context.Context, f *Filesystem, rows *machine.Client, o RestoreOptions) (*restorePlan, error) {
	p := &restorePlan{
		RestoreOptions: o, fs: f, rows: rows,
		dirs: map[string]machine.Ino{"/": machine.Root}, blocked: map[string]bool{}, planned: map[string]bool{},
	}
	// The lookups recall delegations, so that the trash has what mounts have acknowledged as removed.
	present, err := p.find(ctx, o.Path)
	if err == nil && present != nil && present.Type == machine.TypeDir && p.sinceTime() {
		err = rows.Flush(ctx, present.Ino)
	}
	if err != nil {
		return nil, err
	}
	p.trashListing, err = listWholeTrees(ctx, rows)
	if err != nil {
		return nil, err
	}
	if err := p.resolveID(ctx); err != nil {
		return nil, err
	}
	choose := p.lastRemoval
	if p.sinceTime() {
		choose = p.deletedSince
	}
	chosen, err := choose(ctx)
	if err != nil {
		return nil, err
	}
	if len(chosen)+p.Left == 0 {
		return nil, p.nothingFound(present)
	}
	if err := p.checkDestination(ctx, present); err != nil {
		return nil, err
	}
	if p.sinceTime() && p.Restored.At < p.cutoff && p.wasDirectory(present, chosen) {
		p.warnOfExpiry()
	}
	if err := p.place(ctx, chosen); err != nil {
		return nil, err
	}
	return p, nil
}

// resolveID takes the path from the entry with the ID, because JSON replaces bytes that are not UTF-8.
func (p *restorePlan) resolveID(ctx context.Context) error {
	if p.ID == "" {
		return nil
	}
	i := slices.IndexFunc(p.trash, func(x Removed) bool { return x.ID() == p.ID })
	if i < 0 {
		return p.nothingFound(nil)
	}
	x := &p.trash[i]
	if err := p.paths.fill(ctx, x); err != nil {
		return err
	}
	if !slices.Equal([]rune(x.Path), []rune(p.Path)) {
		return p.nothingFound(nil)
	}
	if p.To == p.Path {
		p.To = x.Path
	}
	p.Path = x.Path
	return nil
}

// wasDirectory reports whether the path was a directory at the trash's cutoff.
func (p *restorePlan) wasDirectory(present *machine.Attr, chosen []*Removed) bool {
	was := func(a *machine.Attr) bool { return a != nil && a.Type == machine.TypeDir && !bornAfter(a, p.cutoff) }
	return was(present) || slices.ContainsFunc(chosen, func(x *Removed) bool { return x.Path == p.Path && was(&x.Attr) })
}

func (p *restorePlan) warnOfExpiry() {
	p.Skipped = append(p.Skipped, RestoredName{Path: p.To, Type: machine.TypeDir, Reason: reasonExpired})
}

func (p *restorePlan) destination(x *Removed) string {
	if p.Path == "/" {
		return path.Join(p.To, x.Path)
	}
	return p.To + strings.TrimPrefix(x.Path, p.Path) // which may be the suffix of a recovery file
}

// covers reports whether a source is at or below the path.
func (p *restorePlan) covers(source string) bool {
	return source == p.Path || strings.HasPrefix(source, strings.TrimSuffix(p.Path, "/")+"/")
}

func (p *restorePlan) sinceTime() bool { return !p.RestoreOptions.At.IsZero() }

// find returns what is at a path now, or nil.
func (p *restorePlan) find(ctx context.Context, at string) (*machine.Attr, error) {
	a, err := locate(ctx, p.rows, at)
	if store.Is(err, store.KindNotFound) || store.ReasonOf(err) == machine.ReasonNotDir {
		return nil, nil
	}
	return a, err
}

func (p *restorePlan) nothingFound(present *machine.Attr) error {
	hint := "`cairn fs trash " + p.fs.Name + "` lists what can be restored"
	if present != nil && present.Type == machine.TypeDir && !p.sinceTime() {
		hint = "the directory still exists, so give --at TIME to restore what was deleted from it; " + hint
	}
	return &store.Error{Op: "restore", Kind: store.KindNotFound, Resource: p.Path, Hint: hint}
}

// checkDestination rejects a destination that is taken, unless a restore by time fills it in place.
// The path counts as taken if something was present before the listing, which may lack its removal.
func (p *restorePlan) checkDestination(ctx context.Context, present *machine.Attr) error {
	if p.To == p.Path && p.sinceTime() {
		return nil
	}
	if p.To != p.Path && p.To == "/.snapshots" {
		return &store.Error{Op: "restore to", Kind: store.KindInvalid, Resource: p.To, Hint: "mounts show the snapshots under that name; give --to with another path"}
	}
	taken, err := p.find(ctx, p.To)
	if err != nil {
		return err
	}
	if taken != nil || p.To == p.Path && present != nil {
		return &store.Error{Op: "restore to", Kind: store.KindExists, Resource: fmt.Sprintf("%q", p.To), Hint: "rename what has the name now, or give --to with a path that does not exist"}
	}
	if p.To == p.Path {
		return nil
	}
	parent, err := p.find(ctx, path.Dir(p.To))
	if err == nil && (parent == nil || parent.Type != machine.TypeDir) {
		return &store.Error{Op: "find directory", Kind: store.KindNotFound, Resource: fmt.Sprintf("%q", path.Dir(p.To)), Hint: "give --to with a path in an existing directory"}
	}
	return err
}

// lastRemoval chooses the deletions that make up the most recent removal of the path, or the one with the ID.
func (p *restorePlan) lastRemoval(ctx context.Context) ([]*Removed, error) {
	var top *Removed
	children := map[machine.Ino][]*Removed{}
	for i := range p.trash {
		x := &p.trash[i]
		children[x.Dir] = append(children[x.Dir], x)
		if x.late || x.Name != path.Base(p.Path) || p.ID != "" && x.ID() != p.ID {
			continue
		}
		if err := p.paths.fill(ctx, x); err != nil {
			return nil, err
		}
		if x.Path == p.Path && (top == nil || compareRemovals(x, top) >= 0) {
			top = x
		}
	}
	if top == nil {
		return nil, nil
	}
	tree := []*Removed{top}
	for i := 0; i < len(tree); i++ {
		dir := tree[i]
		for _, x := range children[dir.Attr.Ino] {
			x.Path = path.Join(dir.Path, x.Name)
			tree = append(tree, x)
		}
		delete(children, dir.Attr.Ino) // a listing of a busy trash can have a directory twice
	}
	r := removalOf(top, tree)
	p.Restored.At = r.began
	p.uncertain = r.uncertain
	p.Guessed = len(r.undone) > 1 && slices.ContainsFunc(r.undone, func(x *Removed) bool { return !identified(x) })
	p.Left = countListed(tree) - countListed(r.undone)
	for _, x := range r.doubtful {
		p.doubtful = append(p.doubtful, doubt{x, reasonEarlier})
	}
	if r.earliest < p.cutoff && p.wasDirectory(&top.Attr, nil) {
		p.warnOfExpiry()
	}
	return r.undone, nil
}

// countListed counts the entries that a listing of the trash shows.
func countListed(entries []*Removed) (n int) {
	for _, x := range entries {
		if !x.IsScratch() {
			n++
		}
	}
	return n
}

// deletedSince chooses the deletions at and below the path since the time, except those of temporary files.
func (p *restorePlan) deletedSince(ctx context.Context) (chosen []*Removed, err error) {
	since := store.Time(max(p.RestoreOptions.At.UnixMilli(), 0))
	p.Restored.At = since
	kept := map[machine.Ino]bool{} // removed directories with more than temporary files below them
	for i := range p.trash {
		if temporary(&p.trash[i], since) {
			continue
		}
		for dir := p.paths.removed[p.trash[i].Dir]; dir != nil && !kept[dir.Attr.Ino]; dir = p.paths.removed[dir.Dir] {
			kept[dir.Attr.Ino] = true
		}
	}
	var below []*Removed
	wanted := map[string]bool{p.Path: true} // paths that had more than temporary files
	for i := range p.trash {
		x := &p.trash[i]
		if x.late || x.When() < since {
			continue
		}
		if err := p.paths.fill(ctx, x); err != nil {
			return nil, err
		}
		if !p.covers(x.Path) {
			continue
		}
		below = append(below, x)
		if !temporary(x, since) || kept[x.Attr.Ino] {
			wanted[x.Path] = true
		}
	}
	for _, x := range below {
		if wanted[x.Path] {
			chosen = append(chosen, x)
		}
	}
	p.Left = countListed(below) - countListed(chosen)
	return chosen, nil
}

// place makes the steps for one version of each path.
func (p *restorePlan) place(ctx context.Context, chosen []*Removed) error {
	p.indexFiles()
	p.selected = map[*Removed]bool{}
	p.databases = map[string]*machine.Attr{}
	byPath := map[string][]*Removed{}
	for _, x := range chosen {
		p.selected[x] = true
		byPath[x.Path] = append(byPath[x.Path], x)
	}
	p.Left += len(chosen)
	passedOver := map[machine.Ino]bool{} // other versions of directories, and those below them
	for _, from := range slices.Sorted(maps.Keys(byPath)) {
		all := byPath[from]
		versions := slices.DeleteFunc(slices.Clone(all), func(x *Removed) bool { return passedOver[x.Dir] })
		for _, x := range all {
			passedOver[x.Attr.Ino] = true
		}
		if len(versions) == 0 {
			continue
		}
		slices.SortStableFunc(versions, compareRemovals)
		withheld, err := p.withholdRecoveryFile(ctx, versions)
		if err != nil {
			return err
		}
		if withheld {
			continue
		}
		x := p.pickVersion(versions)
		delete(passedOver, x.Attr.Ino)
		p.Left--
		if err := p.addWithRecoveryFiles(ctx, x); err != nil {
			return err
		}
	}
	if err := p.checkLaterDeletions(ctx); err != nil {
		return err
	}
	p.keepMtimes(chosen)
	p.listUncertain()
	return p.listDoubtful(ctx)
}

// pickVersion picks one of the deletions of a path, which are in their order. A restore by time takes the
// first that was more than an edit or a temporary file, so that a later time selects a later one.
func (p *restorePlan) pickVersion(versions []*Removed) *Removed {
	newest := versions[len(versions)-1]
	deleted := slices.DeleteFunc(slices.Clone(versions), func(x *Removed) bool { return x.Replaced || temporary(x, p.Restored.At) })
	if !p.sinceTime() || len(deleted) == 0 {
		return newest
	}
	if len(deleted) > 1 {
		p.doubtful = append(p.doubtful, doubt{deleted[len(deleted)-1], reasonVersion})
	}
	return deleted[0]
}

// listDoubtful lists each doubtful path once, and nothing below it.
func (p *restorePlan) listDoubtful(ctx context.Context) error {
	slices.SortStableFunc(p.doubtful, func(a, b doubt) int { return strings.Compare(a.Path, b.Path) })
	listed := map[string]bool{}
	for _, d := range p.doubtful {
		to := p.destination(d.Removed)
		if d.reason == reasonEarlier {
			database, err := p.databaseOf(ctx, d.Removed)
			if err != nil {
				return err
			}
			if p.planned[to] || database != nil { // it was superseded, or has a rule of its own
				continue
			}
		}
		if !listed[d.Path] && !listed[path.Dir(d.Path)] {
			p.Skipped = append(p.Skipped, RestoredName{Path: to, Type: d.Attr.Type, Bytes: d.Attr.Mapped, Reason: d.reason, Source: d.Path})
		}
		listed[d.Path] = true
	}
	return nil
}

// add plans a step after those for its missing directories, or skips it.
func (p *restorePlan) add(ctx context.Context, s *step) error {
	dir := path.Dir(s.path)
	if err := p.addDirectoryOf(ctx, s); err != nil {
		return err
	}
	if p.blocked[dir] {
		p.skip(s, reasonDirectory)
		return nil
	}
	isDir := s.name("").Type == machine.TypeDir
	taken, err := p.lookup(ctx, s.path)
	switch {
	case err != nil:
		return err
	case taken == nil:
		p.steps = append(p.steps, s)
		p.planned[s.path] = true
		if isDir {
			p.dirs[s.path] = 0
		}
	case isDir && taken.Type == machine.TypeDir: // its contents go into the one that exists
		p.dirs[s.path] = taken.Ino
	case s.from == nil || taken.Ino != s.from.Attr.Ino:
		p.skip(s, reasonExists)
	}
	return nil
}

// addDirectoryOf finds or plans the directory into which a step goes.
func (p *restorePlan) addDirectoryOf(ctx context.Context, s *step) error {
	dir := path.Dir(s.path)
	if _, known := p.dirs[dir]; known || p.blocked[dir] {
		return nil
	}
	present, err := p.find(ctx, dir)
	if err != nil {
		return err
	}
	if present != nil && present.Type == machine.TypeDir {
		p.dirs[dir] = present.Ino
		return nil
	}
	var original machine.Ino
	if s.from != nil {
		original = s.from.Dir
	} else {
		original, err = p.paths.parentOf(ctx, s.like)
		if err != nil {
			return err
		}
	}
	return p.add(ctx, &step{path: dir, from: p.paths.removed[original], like: original})
}

// lookup returns what is at a path whose directory is in p.dirs, or nil.
func (p *restorePlan) lookup(ctx context.Context, at string) (*machine.Attr, error) {
	dir := p.dirs[path.Dir(at)]
	if dir == 0 {
		return nil, nil
	}
	a, err := p.rows.Lookup(ctx, &machine.Caller{}, dir, path.Base(at))
	if store.Is(err, store.KindNotFound) {
		return nil, nil
	}
	return a, err
}

func (p *restorePlan) skip(s *step, reason string) {
	p.Skipped = append(p.Skipped, s.name(reason))
	p.blocked[s.path] = true
}

// keepMtimes has the last step in each restored directory set the time that it had before its first deletion.
func (p *restorePlan) keepMtimes(chosen []*Removed) {
	first := map[machine.Ino]*Removed{}
	for _, x := range chosen {
		other := first[x.Dir]
		if other == nil || cmp.Or(compareRemovals(x, other), cmp.Compare(x.DirMtime, other.DirMtime)) < 0 {
			first[x.Dir] = x
		}
	}
	done := map[string]bool{}
	for _, s := range slices.Backward(p.steps) {
		dir := path.Dir(s.path)
		if s.from == nil || first[s.from.Dir] == nil || p.dirs[dir] != 0 || done[dir] {
			continue
		}
		s.mtime = first[s.from.Dir].DirMtime
		done[dir] = true
	}
}
