package catalog

import (
	"context"

	"github.com/cairn-storage/cairn/store"
)

// Note is something that the block service keeps of a user. Its name says what, and
// is none of a guest's.
type Note struct {
	Name  string
	Value []byte // begins with a byte of format
	gen   uint64
}

func noteOf(n store.Name) Note { return Note{n.Name, n.Attrs, n.Gen} }

// Note returns a note from this node's copy of the registry; without one, its Value
// is nil.
func (c *Catalog) Note(ctx context.Context, name string) (Note, error) {
	n, err := c.names.Lookup(ctx, store.NameBlock, name)
	if store.Is(err, store.KindNotFound) {
		return Note{Name: name}, nil
	}
	return noteOf(n), err
}

// SetNote replaces the value that a note had when it was read, or makes it. If it
// was changed since, the error is [store.KindConflict] or [store.KindExists].
func (c *Catalog) SetNote(ctx context.Context, owner string, n Note) error {
	entry := store.Name{Kind: store.NameBlock, Name: n.Name, Owner: owner, Attrs: n.Value, Gen: n.gen}
	var err error
	if n.gen == 0 {
		_, err = c.names.CreateName(ctx, entry)
	} else {
		_, err = c.names.UpdateName(ctx, entry)
	}
	return err
}

// ChangeNote gives a note the value that f makes of its present one, nil if there is no
// note. If somebody else is faster, f is asked again.
func (c *Catalog) ChangeNote(ctx context.Context, owner, name string, f func(value []byte) ([]byte, error)) error {
	for {
		entry, err := c.names.ReadName(ctx, store.NameBlock, name)
		if err != nil && !store.Is(err, store.KindNotFound) {
			return err
		}
		n := Note{Name: name, gen: entry.Gen}
		if n.Value, err = f(entry.Attrs); err != nil {
			return err
		}
		if err = c.SetNote(ctx, owner, n); !lost(err) && !store.Is(err, store.KindExists) {
			return err
		}
	}
}

// DropNote removes a note, if it is still there.
func (c *Catalog) DropNote(ctx context.Context, n Note) error {
	err := c.names.DeleteName(ctx, store.NameBlock, n.Name, n.gen)
	if store.Is(err, store.KindNotFound) {
		return nil
	}
	return err
}

// Notes returns an owner's notes ("": everyone's) whose names begin with a prefix.
func (c *Catalog) Notes(ctx context.Context, owner, prefix string) (list []Note, err error) {
	err = c.each(ctx, store.NameBlock, owner, prefix, func(n store.Name) error {
		list = append(list, noteOf(n))
		return nil
	})
	return list, err
}
