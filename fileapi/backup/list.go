package backup

import (
	"context"
	"crypto/rand"
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/store"
)

// Backup describes a snapshot in an archive. Its JSON is stored.
type Backup struct {
	ID         string    `json:"id"`
	State      string    `json:"state"`
	Filesystem string    `json:"filesystem"`
	Snapshot   string    `json:"snapshot"`
	Taken      time.Time `json:"taken"`
	Encrypted  bool      `json:"encrypted"` // the filesystem was, at rest
	Bytes      uint64    `json:"bytes"`     // of data, before compression; holes do not count
	Inodes     uint64    `json:"inodes"`
	Segments   int       `json:"segments"`
}

// The states of a backup. They are those of its manifests: [Archive.Verify] looks at its data.
const (
	Complete   = "complete"
	Incomplete = "incomplete" // its export or its deletion runs, or was broken off
	Damaged    = "damaged"
)

// newID returns an id that sorts by a moment.
func newID(taken time.Time) string {
	return "backup-" + taken.UTC().Format("20060102T150405.000Z-") + strings.ToLower(rand.Text()[:10])
}

var validID = regexp.MustCompile(`^backup-\d{8}T\d{6}\.\d{3}Z-[a-z0-9]+$`)

// IsID reports whether a name has the form of a backup's id.
func IsID(name string) bool { return validID.MatchString(name) }

// ids returns the ids of which there is any object, the oldest first.
func (a *Archive) ids(ctx context.Context) (all []string, err error) {
	for o, err := range a.bucket.Children(ctx, a.root) {
		if err != nil {
			return nil, err
		}
		if id, ok := strings.CutSuffix(o.Key, "/"); ok && IsID(id) {
			all = append(all, id)
		}
	}
	slices.Sort(all)
	return all, nil
}

// List returns what is in the archive, the oldest first.
func (a *Archive) List(ctx context.Context) ([]Backup, error) {
	ids, err := a.ids(ctx)
	if err != nil {
		return nil, err
	}
	all := make([]Backup, len(ids))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	for i, id := range ids {
		g.Go(func() error { return a.look(ctx, id, &all[i]) })
	}
	return all, g.Wait()
}

// look fills in what the manifests of a backup say.
func (a *Archive) look(ctx context.Context, id string, b *Backup) error {
	err := a.getManifest(ctx, id+begun, b)
	if err == nil {
		err = a.getManifest(ctx, id+complete, b)
	}
	switch b.ID = id; {
	case err == nil:
		b.State = Complete
	case store.Is(err, store.KindNotFound):
		b.State = Incomplete
	case store.Is(err, store.KindCorrupt):
		b.State = Damaged
	default:
		return err
	}
	return nil
}

// Find returns a complete backup. An empty id means the newest, if all are of one filesystem; one
// that is damaged is not passed over.
func (a *Archive) Find(ctx context.Context, id string) (*Backup, error) {
	all, err := a.List(ctx)
	if err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(b Backup) bool { return b.ID != id && (id != "" || b.State == Incomplete) })
	if len(all) == 0 {
		return nil, a.none(id)
	}
	b := &all[len(all)-1]
	e := &store.Error{Op: "find backup", Hint: "append the name of a complete backup to the prefix, as `cairn fs exports list` shows them"}
	switch {
	case b.State != Complete:
		e.Kind, e.Resource, e.Err = store.KindConflict, b.ID, errors.New("it is "+b.State)
	case slices.ContainsFunc(all, func(x Backup) bool { return x.State == Complete && x.Filesystem != b.Filesystem }):
		e.Kind, e.Resource, e.Err = store.KindInvalid, a.bucket.Where(a.root), errors.New("there are several filesystems")
	default:
		return b, nil
	}
	return nil, e
}

func (a *Archive) none(id string) error {
	return &store.Error{
		Op: "find backup", Kind: store.KindNotFound, Resource: a.bucket.Where(a.root + id),
		Hint: "see `cairn fs exports list`, with the --key-file of the export",
	}
}

// Delete removes a backup in any state. Broken off, it can be repeated. An export that still writes
// the backup fails.
func (a *Archive) Delete(ctx context.Context, id string) error {
	ids, err := a.ids(ctx)
	if err != nil {
		return err
	}
	if !slices.Contains(ids, id) {
		return a.none(id)
	}
	if err := a.bucket.Delete(ctx, a.root+id+begun); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	for o, err := range a.bucket.List(ctx, a.root+id+"/") {
		g.Go(func() error {
			if err != nil {
				return err
			}
			return a.bucket.Delete(ctx, a.root+id+"/"+o.Key)
		})
	}
	return g.Wait()
}
