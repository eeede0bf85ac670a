package catalog

import (
	"context"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/store"
)

// Catalog is the registry's part about volumes. Its methods may be called
// concurrently, in any number of processes.
type Catalog struct {
	names    store.Names
	families *machine.Client
}

// New returns the catalogue of a store.
func New(s store.Store) *Catalog {
	return &Catalog{names: s, families: machine.NewClient(s)}
}

// pageSize is how many entries are asked for at a time.
const pageSize = 1000

// each calls f for the entries of a kind that an owner has ("": anyone), and whose names
// continue a prefix.
func (c *Catalog) each(ctx context.Context, kind store.NameKind, owner, prefix string, f func(store.Name) error) error {
	return namescan.Each(ctx, c.names, namescan.Query{Kind: kind, Owner: owner, After: prefix, While: prefix, Page: pageSize}, f)
}

// lost reports whether an entry that was to be changed is not what it was any
// more, so that somebody else has the say.
func lost(err error) bool {
	return store.Is(err, store.KindConflict) || store.Is(err, store.KindNotFound)
}
