package archive

import (
	"context"
	"errors"
	"strings"

	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/store"
)

// Marks returns the folder with an empty object for each one that is known to be damaged, under the
// same name. A listing cannot tell such damage. Marks are at the target because there may be any
// number, and so that a run that replaces the objects can be interrupted.
func (a Archive) Marks() Archive {
	a.Folder += "/damaged"
	return a
}

func (a Archive) markOf(name string) string {
	return a.Marks().Folder + strings.TrimPrefix(name, a.Folder)
}

// Mark records damage, unless a run finds it by itself. The object stays as it is.
func (a Archive) Mark(ctx context.Context, d *Damage) error {
	if d.Missing || d.Unlisted || !strings.HasPrefix(d.Name, a.Folder) {
		return nil
	}
	return a.Store.Put(ctx, a.markOf(d.Name), nil)
}

// Unmark removes the mark of an object that has proved sound.
func (a Archive) Unmark(ctx context.Context, name string) error {
	return a.Store.Delete(ctx, a.markOf(name))
}

// HasMarks reports whether any object has one.
func (a Archive) HasMarks(ctx context.Context) (bool, error) {
	found := errors.New("there is a mark")
	err := a.Store.List(ctx, a.Marks().Folder+"/", func(string, int64) error { return found })
	if errors.Is(err, found) {
		return true, nil
	}
	return false, err
}

// Mending returns the archive for an upload. A marked object seems to be missing, and loses its mark
// when it has been replaced.
func (a Archive) Mending(ctx context.Context) (Archive, error) {
	if marked, err := a.HasMarks(ctx); !marked {
		return a, err
	}
	a.Store = mending{a.Store, a.markOf}
	return a, nil
}

type mending struct {
	target.Store
	markOf func(name string) string
}

func (s mending) marked(ctx context.Context, name string) (bool, error) {
	_, err := s.Store.Size(ctx, s.markOf(name))
	if store.Is(err, store.KindNotFound) {
		return false, nil
	}
	return err == nil, err
}

func (s mending) Size(ctx context.Context, name string) (int64, error) {
	size, err := s.Store.Size(ctx, name)
	if err != nil {
		return 0, err
	}
	marked, err := s.marked(ctx, name)
	if marked {
		return 0, &store.Error{Op: "find", Kind: store.KindNotFound, Resource: name}
	}
	return size, err
}

func (s mending) Put(ctx context.Context, name string, body []byte) error {
	if err := s.Store.Put(ctx, name, body); err != nil {
		return err
	}
	if marked, err := s.marked(ctx, name); !marked {
		return err
	}
	return s.Delete(ctx, s.markOf(name))
}
