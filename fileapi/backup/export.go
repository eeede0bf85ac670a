package backup

import (
	"context"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Export copies a snapshot into a new backup, which is complete when it returns without an error.
// b says which snapshot, of what and of when; the rest is filled in. p begins at zero.
func (a *Archive) Export(ctx context.Context, fs *mount.FS, b Backup, p *Progress) (*Backup, error) {
	root, err := snapshotRoot(ctx, fs, b.Snapshot)
	if err != nil {
		return nil, err
	}
	b.ID, b.State = newID(b.Taken), Incomplete
	if err := a.putManifest(ctx, b.ID+begun, &b); err != nil {
		return nil, err
	}
	g, within := errgroup.WithContext(ctx)
	g.SetLimit(1 + parallel)
	s := &segmenter{Archive: a, id: b.ID, uploads: g, next: wire.NewWriter(segmentFormat), progress: p}
	g.Go(func() error {
		err := newWalker(fs, s.add).walk(within, []string{"/"}, "", root)
		if err == nil {
			s.flush(within)
		}
		return err
	})
	if err := g.Wait(); err != nil {
		return nil, err
	}
	b.State, b.Segments, b.Bytes, b.Inodes = Complete, s.count, p.Bytes.Load(), p.Inodes.Load()
	if err := a.putManifest(ctx, b.ID+complete, &b); err != nil {
		return nil, err
	}
	if _, err = a.get(ctx, b.ID+begun); store.Is(err, store.KindNotFound) {
		err = &store.Error{Op: "export", Kind: store.KindConflict, Resource: b.ID, Hint: "the backup was deleted during the export; delete what is left of it, and export again"}
	}
	return &b, err
}

// segmenter collects records and uploads them in segments.
type segmenter struct {
	*Archive
	id       string
	uploads  *errgroup.Group
	next     *wire.Coder
	count    int // of those before next
	progress *Progress
}

func (s *segmenter) add(ctx context.Context, r *record) error {
	if len(s.next.B) >= segmentSize {
		s.flush(ctx)
	}
	r.wire(s.next)
	s.progress.count(r)
	return ctx.Err()
}

func (s *segmenter) flush(ctx context.Context) {
	name, contents := segmentName(s.id, s.count), s.next.B
	s.uploads.Go(func() error { return s.put(ctx, name, contents) })
	s.next = wire.NewWriter(segmentFormat)
	s.count++
}
