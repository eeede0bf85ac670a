package trail

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cairn-storage/cairn/store"
)

// indexName lists the accounts that have had a trail, so that a gateway finds all trails in its own
// copy of the registry.
const indexName = "accounts"

// format is that of all JSON that this package stores.
const format = 1

type stored[T any] struct {
	Format int `json:"format"`
	Value  T   `json:"value"`
}

func encode[T any](v T) []byte {
	b, err := json.Marshal(stored[T]{format, v})
	if err != nil {
		panic("trail: " + err.Error()) // only for a type that no JSON can be made of
	}
	return b
}

// decode returns the zero value for no bytes.
func decode[T any](b []byte) (T, error) {
	var s stored[T]
	if len(b) == 0 {
		return s.Value, nil
	}
	switch err := json.Unmarshal(b, &s); {
	case s.Format != format && (err == nil || s.Format != 0):
		return s.Value, store.Errorf(store.KindUnknownFormat, "read trail", "format %d", s.Format)
	case err != nil:
		return s.Value, store.Errorf(store.KindCorrupt, "read trail", "%w", err)
	}
	return s.Value, nil
}

// Registry keeps the trails of all accounts, and a copy of them for those who record. Its methods may
// be called concurrently.
type Registry struct {
	names store.Names
	view  atomic.Pointer[view]

	refreshing sync.Mutex
}

// view never changes.
type view struct {
	gens    map[string]uint64  // by account
	trails  map[string][]Trail // by account
	watched map[string]bool    // canonical ids of those who take data events
}

// NewRegistry returns a registry whose copy is empty until [Registry.Refresh].
func NewRegistry(names store.Names) *Registry {
	r := &Registry{names: names}
	r.view.Store(&view{})
	return r
}

// Of returns an account's trails from the copy, deleted ones too. They must not be changed.
func (r *Registry) Of(account string) []Trail { return r.view.Load().trails[account] }

// Watches reports from the copy whether the account of a canonical id takes data events.
func (r *Registry) Watches(canonicalID string) bool { return r.view.Load().watched[canonicalID] }

// Refresh brings the copy up to date with the node's. It asks the root only the first time in a
// cluster's life.
func (r *Registry) Refresh(ctx context.Context) error {
	r.refreshing.Lock()
	defer r.refreshing.Unlock()
	index, err := r.ensure(ctx, r.names.Lookup, store.NameAudit, indexName)
	if err != nil {
		return err
	}
	accounts, err := decode[[]string](index.Attrs)
	old, v := r.view.Load(), &view{map[string]uint64{}, map[string][]Trail{}, map[string]bool{}}
	for _, account := range accounts {
		n, failed := r.names.Lookup(ctx, store.NameTrails, account)
		trails := old.trails[account]
		if failed == nil && n.Gen != old.gens[account] {
			trails, failed = decode[[]Trail](n.Attrs)
		}
		if failed != nil {
			n.Gen, trails, err = old.gens[account], old.trails[account], errors.Join(err, failed)
		}
		v.gens[account], v.trails[account] = n.Gen, trails
		for i := range trails {
			if trails[i].takesData() {
				v.watched[trails[i].Owner] = true
			}
		}
	}
	r.view.Store(v)
	return err
}

type reader func(context.Context, store.NameKind, string) (store.Name, error)

// ensure returns a name, which it makes empty if there is none.
func (r *Registry) ensure(ctx context.Context, read reader, kind store.NameKind, name string) (store.Name, error) {
	n, err := read(ctx, kind, name)
	if store.Is(err, store.KindNotFound) {
		if n, err = r.names.CreateName(ctx, store.Name{Kind: kind, Name: name}); store.Is(err, store.KindExists) {
			err = nil
		}
	}
	return n, err
}

// Read returns an account's trails linearizably, without the deleted ones.
func (r *Registry) Read(ctx context.Context, account string) ([]Trail, error) {
	n, err := r.names.ReadName(ctx, store.NameTrails, account)
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, err
	}
	trails, err := decode[[]Trail](n.Attrs)
	return slices.DeleteFunc(trails, func(t Trail) bool { return !t.Deleted.IsZero() }), err
}

// Change replaces an account's trails, deleted ones included, with what f makes of them, unless f
// fails. f may be called several times. The change is durable and in the copy when Change returns.
func (r *Registry) Change(ctx context.Context, account string, f func([]Trail) ([]Trail, error)) error {
	// The row before the index, and both before the first trail: what the index names exists, and no
	// trail is left out of it.
	_, err := r.ensure(ctx, r.names.Lookup, store.NameTrails, account)
	if err == nil {
		err = change(ctx, r, store.NameAudit, indexName, func(all []string) ([]string, error) {
			if !slices.Contains(all, account) {
				all = append(all, account)
			}
			return all, nil
		})
	}
	if err == nil {
		err = change(ctx, r, store.NameTrails, account, f)
	}
	if err == nil {
		_ = r.Refresh(ctx) // the change is made; who refreshes in rounds reports what is wrong
	}
	return err
}

// change reads, changes and writes a name until nobody has come in between.
func change[T any](ctx context.Context, r *Registry, kind store.NameKind, name string, f func(T) (T, error)) error {
	for {
		n, err := r.ensure(ctx, r.names.ReadName, kind, name)
		if err != nil {
			return err
		}
		v, err := decode[T](n.Attrs)
		if err == nil {
			v, err = f(v)
		}
		attrs := encode(v)
		if err != nil || slices.Equal(attrs, n.Attrs) {
			return err
		}
		n.Attrs = attrs
		if _, err = r.names.UpdateName(ctx, n); !store.Is(err, store.KindConflict) {
			return err
		}
	}
}

// Generations returns for each account in the copy a number that grows when its trails change. The
// map must not be changed.
func (r *Registry) Generations() map[string]uint64 { return r.view.Load().gens }
