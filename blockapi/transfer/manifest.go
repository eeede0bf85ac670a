package transfer

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/store"
)

// Snapshot says which snapshot it is, and of what.
type Snapshot struct {
	ID          string    `json:"id"`
	Volume      string    `json:"volume"`         // its id
	Name        string    `json:"name,omitempty"` // the volume's
	Taken       time.Time `json:"taken"`
	SizeGiB     uint32    `json:"size_gib"`
	Encrypted   bool      `json:"encrypted,omitempty"` // at rest, in its cluster
	Description string    `json:"description,omitempty"`
}

// Same reports whether two are one and the same. Ids alone are not enough: each cluster
// begins at 1.
func (s *Snapshot) Same(t *Snapshot) bool { return s.key() == t.key() }

// key is what a snapshot is called in an archive: its id and the moment.
func (s *Snapshot) key() string { return s.ID + "-" + s.Taken.UTC().Format("20060102T150405.000Z") }

// manifest names all that a snapshot has: for each GiB the map, which names for each
// chunk the data. What is zeroes has no name.
type manifest struct {
	Snapshot Snapshot `json:"snapshot"`
	Maps     []ref    `json:"maps"`
	Data     int64    `json:"data_bytes"` // of the chunks that have data
	// Base, of a running export, is the manifest that it takes over what has not changed
	// from.
	Base ref `json:"base,omitempty"`
}

// Entry is a snapshot in an archive.
type Entry struct {
	Snapshot
	Export string `json:"export"`     // what it is called here
	State  string `json:"state"`      // complete, incomplete or damaged
	Data   int64  `json:"data_bytes"` // of chunks of 4 MiB that are not zeroes, before compression
	Done   int    `json:"done_gib"`   // how much of the volume an export has gone through

	pointer string // its key, without the root
	at      ref
}

// The states of an entry.
const (
	Complete   = "complete"
	Incomplete = "incomplete" // an export runs or was broken off
	Damaged    = "damaged"
)

// List returns what is in the archive, the oldest first. Of several attempts to export the
// same it has the one that got farthest.
func (a *Archive) List(ctx context.Context) ([]Entry, error) {
	all := []Entry{}
	for _, kind := range []string{running, complete} {
		for o, err := range a.bucket.List(ctx, a.root+kind) {
			if err != nil {
				return nil, err
			}
			all = append(all, Entry{pointer: kind + o.Key})
		}
	}
	g, within := errgroup.WithContext(ctx)
	g.SetLimit(parallel)
	for i := range all {
		g.Go(func() error { return a.look(within, &all[i]) })
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(e Entry) bool { return e.at == "" })
	slices.SortFunc(all, func(x, y Entry) int {
		return cmp.Or(x.Taken.Compare(y.Taken), cmp.Compare(x.Export, y.Export), cmp.Compare(y.Done, x.Done), cmp.Compare(x.State, y.State))
	})
	return slices.CompactFunc(all, func(x, y Entry) bool { return x.Export == y.Export }), nil
}

// look fills an entry in. One that is gone meanwhile stays empty.
func (a *Archive) look(ctx context.Context, e *Entry) (err error) {
	if e.at, err = a.pointer(ctx, e.pointer); err != nil || e.at == "" {
		return err
	}
	var m *manifest
	e.State = Complete
	name, ok := strings.CutPrefix(e.pointer, complete)
	if !ok {
		e.State = Incomplete
		name, _, _ = strings.Cut(strings.TrimPrefix(e.pointer, running), "/")
	}
	e.Export = name
	if m, err = a.manifest(ctx, e.pointer, e.at); store.Is(err, store.KindCorrupt) {
		e.State = Damaged
		return nil
	} else if err != nil {
		return err
	}
	e.Snapshot, e.Data, e.Done = m.Snapshot, m.Data, len(m.Maps)
	return nil
}

// manifest reads what a pointer names, and checks that it belongs there.
func (a *Archive) manifest(ctx context.Context, pointer string, at ref) (*manifest, error) {
	m := &manifest{}
	if err := a.getDocument(ctx, at, asManifest, m); err != nil {
		return nil, err
	}
	key := m.Snapshot.key()
	if pointer == complete+key && len(m.Maps) == int(m.Snapshot.SizeGiB) || strings.HasPrefix(pointer, running+key+"/") && len(m.Maps) <= int(m.Snapshot.SizeGiB) {
		return m, nil
	}
	return nil, a.damaged(at, errors.New("it is not the manifest of "+pointer))
}

// Find returns a complete snapshot by its key or id. An empty name means the newest, if
// all are of one volume.
func (a *Archive) Find(ctx context.Context, name string) (*Entry, error) {
	all, err := a.List(ctx)
	if err != nil {
		return nil, err
	}
	var found *Entry
	for i, e := range all {
		switch {
		case name == "" && e.State != Complete, name != "" && e.Export != name && !strings.HasPrefix(e.Export, name+"-"):
		case e.State != Complete:
			err = &store.Error{Op: "find export", Kind: store.KindConflict, Resource: e.Export, Err: errors.New("it is " + e.State), Hint: "export it again; the export resumes and replaces what is missing"}
		case found != nil && (name != "" && found.Export != e.Export || name == "" && (found.Volume != e.Volume || found.Name != e.Name)):
			return nil, &store.Error{Op: "find export", Kind: store.KindInvalid, Resource: a.bucket.Where(a.prefix), Err: errors.New("several match"), Hint: "add /SNAPSHOT, as `cairn volume exports list` shows them"}
		default:
			found = &all[i]
		}
	}
	if found != nil {
		return found, nil
	}
	if err == nil {
		err = a.none(ctx, name)
	}
	return nil, err
}

// none says that nothing was found, and whether there is something under another key.
func (a *Archive) none(ctx context.Context, name string) error {
	e := &store.Error{Op: "find export", Kind: store.KindNotFound, Resource: a.bucket.Where(a.prefix + name), Hint: "see `cairn volume exports list`"}
	for o, err := range a.bucket.List(ctx, a.prefix+"cairn-") {
		if err != nil {
			return err
		}
		if !strings.HasPrefix(a.prefix+"cairn-"+o.Key, a.root) {
			e.Hint = "the existing exports were written with a different key, or without one: see --key-file"
		}
		break // the first one tells
	}
	return e
}
