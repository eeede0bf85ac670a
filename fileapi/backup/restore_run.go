package backup

import (
	"context"
	"fmt"
	"maps"
	"path"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// SetQuota sets the quota of a directory, which a mount may not do.
type SetQuota func(ctx context.Context, dir string, quota machine.Usage) error

// Run carries out the plan, durably. Like [Clone], it builds the copies in a directory .clone-… and then renames
// each missing tree into its place. What exceeds a quota is skipped. After a crash that directory may be left,
// and a new plan has the rest.
func (r *Restore) Run(ctx context.Context, p *Progress, setQuota SetQuota) error {
	if len(r.grafts) == 0 {
		return nil
	}
	if err := r.findOtherLinks(ctx); err != nil {
		return err
	}
	return staged(ctx, r.fs, r.home.Attr.Ino, r.home.Path, func(stage machine.Ino, at string) error {
		if err := r.build(ctx, stage, p); err != nil {
			return err
		}
		for i, g := range r.grafts {
			name := strconv.Itoa(i)
			if err := r.copyQuotas(ctx, g.node, path.Join(at, name), setQuota); err != nil {
				return err
			}
			if err := r.publish(ctx, stage, name, g); err != nil {
				return fmt.Errorf("restore %q: %w", g.Path, err)
			}
		}
		return nil
	})
}

// findOtherLinks adds to r.kept the files that are unchanged under a name outside the restored path.
// A copy at another path stays apart from them.
func (r *Restore) findOtherLinks(ctx context.Context) error {
	for _, x := range r.Names() {
		if !r.inPlace || !linked(x.Attr) || r.kept[x.Attr.Ino] != 0 {
			continue
		}
		present, err := r.fs.Attr(ctx, x.Attr.Ino.Present(r.root))
		switch {
		case store.ReasonOf(err) == machine.ReasonStale:
		case err != nil:
			return err
		case present.Links > 0 && present.Btime == x.Attr.Btime && unchanged(x.Attr, present):
			r.kept[x.Attr.Ino] = present.Ino
		}
	}
	return nil
}

// build copies each graft into the stage, under its index. One walker copies all, so that hard links between them hold.
func (r *Restore) build(ctx context.Context, stage machine.Ino, p *Progress) error {
	w, to := newCopier(r.fs, r.fs, stage, p)
	defer to.abandon()
	maps.Copy(to.links, r.kept)
	for i, g := range r.grafts {
		if err := r.copyOrSkip(ctx, w, to, strconv.Itoa(i), g.node); err != nil {
			return err
		}
	}
	return r.fs.Sync(ctx)
}

// copyOrSkip copies a node with its recovery files. If they exceed a quota, it removes what it has made of them.
func (r *Restore) copyOrSkip(ctx context.Context, w *walker, to *builder, name string, n *node) error {
	depth := len(to.open)
	dir := to.top().ino
	err := r.copy(ctx, w, to, name, n)
	for _, x := range n.recovery {
		if err == nil {
			err = r.copy(ctx, w, to, name+x.below(n), x)
		}
	}
	if !store.Is(err, store.KindNoSpace) {
		return err
	}
	to.abandon()
	to.open = to.open[:depth]
	n.visit(func(x *node) {
		if x.first {
			delete(to.links, x.Attr.Ino)
		}
	})
	r.skipAll(n, reasonSpace)
	for _, x := range append([]*node{n}, n.recovery...) {
		if err := discard(ctx, r.fs, dir, name+x.below(n)); err != nil {
			return err
		}
	}
	return nil
}

// below returns what the path of a node has in addition to that of its database, or of a directory above it.
func (n *node) below(top *node) string { return strings.TrimPrefix(n.Path, top.Path) }

func (r *Restore) copy(ctx context.Context, w *walker, to *builder, name string, n *node) error {
	if to.links[n.Attr.Ino] != 0 {
		return w.emit(ctx, &record{kind: kindLink, name: name, attr: *n.Attr})
	}
	n.first = true
	if err := w.inode(ctx, name, n.Attr); err != nil {
		return fmt.Errorf("restore %q: %w", n.Path, err)
	}
	for _, x := range n.entries {
		if err := r.copyOrSkip(ctx, w, to, path.Base(x.Path), x); err != nil {
			return err
		}
	}
	return w.emit(ctx, &record{kind: kindEnd})
}

// skipAll skips a node and all that depends on it.
func (r *Restore) skipAll(n *node, reason string) {
	n.visit(func(x *node) { r.skip(x.Name, reason) })
	n.skipped = true
}

// copyQuotas gives the directories of a tree, which was built at a path, the quotas that they had.
// That precedes their publication, because a new plan would not visit them again.
func (r *Restore) copyQuotas(ctx context.Context, top *node, at string, setQuota SetQuota) error {
	var dirs []*node
	top.visit(func(n *node) {
		if n.Attr.Type == machine.TypeDir && n.Attr.Ino != r.root {
			dirs = append(dirs, n)
		}
	})
	for _, n := range dirs {
		quota, err := r.fs.PastQuota(ctx, n.Attr.Ino)
		if err != nil {
			return err
		}
		if quota == (machine.Usage{}) {
			continue
		}
		if err := setQuota(ctx, at+n.below(top), quota); err != nil {
			r.skip(n.Name, "it is restored without its quota: "+err.Error())
		}
	}
	return nil
}

// publish moves a graft from the stage to its place. Recovery files follow only if their database got its name.
func (r *Restore) publish(ctx context.Context, stage machine.Ino, name string, g graft) error {
	for _, n := range append([]*node{g.node}, g.recovery...) {
		if g.skipped {
			break
		}
		_, err := r.fs.Rename(ctx, &machine.Rename{Dir: stage, Name: name + n.below(g.node), ToDir: g.dir, ToName: path.Base(n.Path), NoReplace: true})
		switch {
		case store.Is(err, store.KindNoSpace):
			r.skipAll(n, reasonSpace)
		case store.Is(err, store.KindExists):
			r.skipAll(n, reasonTaken)
		case err != nil:
			return err
		}
	}
	return nil
}
