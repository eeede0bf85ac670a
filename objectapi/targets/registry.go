package targets

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/store"
)

// pageSize is how many names are listed at a time.
const pageSize = 100

// Registry keeps targets. Make one with [New].
type Registry struct {
	names store.Names
	keys  *kms.Service
	guard *egress.Guard
}

// New returns the registry of a cluster. Its targets connect through the guard.
func New(names store.Names, keys *kms.Service, guard *egress.Guard) *Registry {
	return &Registry{names, keys, guard}
}

// Add gives an owner, a canonical id, a target. With replace it takes the place of one that
// has the name. Errors: [store.KindInvalid], [store.KindTooLarge], [store.KindExists].
func (r *Registry) Add(ctx context.Context, owner string, s Spec, replace bool) (Info, error) {
	t, err := r.Draft(s)
	if err != nil {
		return Info{}, err
	}
	n := store.Name{Kind: store.NameTarget, Name: owner + "/" + s.Name, Owner: owner}
	if n.Attrs, err = r.seal(ctx, n.Name, s, t.url); err != nil {
		return Info{}, err
	}
	have, err := r.names.CreateName(ctx, n)
	if store.Is(err, store.KindExists) {
		if !replace {
			return Info{}, &store.Error{Op: "add target", Kind: store.KindExists, Resource: s.Name, Hint: "change it with --replace"}
		}
		have.Attrs = n.Attrs
		have, err = r.names.UpdateName(ctx, have)
	}
	if err != nil {
		return Info{}, err
	}
	info, _, err := decode(have)
	return info, err
}

// Draft returns the target that [Registry.Add] would store, so that it can be tried first. Error: [store.KindInvalid].
func (r *Registry) Draft(s Spec) (*Target, error) {
	u, err := s.check()
	if err != nil {
		return nil, &store.Error{Op: "add target", Kind: store.KindInvalid, Err: err}
	}
	return &Target{Info: Info{Name: s.Name, Kind: s.Kind}, url: u, secrets: s.Secrets, ca: s.CA, guard: r.guard}, nil
}

func (r *Registry) seal(ctx context.Context, name string, s Spec, u *url.URL) ([]byte, error) {
	key, err := r.keys.Resolve(kms.AsCluster(ctx), "", kms.Targets)
	if err != nil {
		return nil, err
	}
	f := forms[s.Kind]
	e := entry{Kind: s.Kind, Address: f.shown(u), Secrets: slices.Sorted(maps.Keys(s.Secrets)), CA: s.CA}
	plain, _ := json.Marshal(sealed{s.URL, s.Secrets}) // strings
	if e.Sealed, err = r.keys.Encrypt(kms.AsCluster(ctx), key, plain, e.use(name)); err != nil {
		return nil, fmt.Errorf("encrypt the URL and secrets of target %s: %w", s.Name, err)
	}
	return e.encode(), nil
}

// Open returns a target of an owner with its secrets, from this node's copy of the
// registry. A nil Registry has none. Errors: [store.KindNotFound], and those of
// [kms.Service.Decrypt].
func (r *Registry) Open(ctx context.Context, owner, name string) (*Target, error) {
	if r == nil {
		return nil, noTarget(name)
	}
	n, err := r.find(ctx, r.names.Lookup, owner, name)
	if err != nil {
		return nil, err
	}
	info, e, err := decode(n)
	if err != nil {
		return nil, err
	}
	plain, err := r.keys.Decrypt(kms.AsCluster(ctx), e.Sealed, e.use(n.Name))
	if err != nil {
		return nil, fmt.Errorf("decrypt the secrets of target %s: %w", name, err)
	}
	var s sealed
	if json.Unmarshal(plain, &s) != nil {
		return nil, corrupt(n)
	}
	u, err := url.Parse(s.URL)
	if err != nil {
		return nil, corrupt(n)
	}
	return &Target{Info: info, url: u, secrets: s.Secrets, ca: e.CA, guard: r.guard}, nil
}

// List returns the targets of an owner ("": of all), by owner and name.
func (r *Registry) List(ctx context.Context, owner string) (list []Info, err error) {
	for n, err := range namescan.All(ctx, r.names, namescan.Query{Kind: store.NameTarget, Owner: owner, Page: pageSize}) {
		if err != nil {
			return nil, err
		}
		info, _, err := decode(n)
		if err != nil {
			return nil, err
		}
		list = append(list, info)
	}
	return list, nil
}

// Remove removes a target. To configurations that still name it, it is like one that
// does not answer. Error: [store.KindNotFound].
func (r *Registry) Remove(ctx context.Context, owner, name string) error {
	n, err := r.find(ctx, r.names.ReadName, owner, name)
	if err != nil {
		return err
	}
	return r.names.DeleteName(ctx, n.Kind, n.Name, n.Gen)
}

type reader func(context.Context, store.NameKind, string) (store.Name, error)

func (r *Registry) find(ctx context.Context, read reader, owner, name string) (store.Name, error) {
	if validName.MatchString(name) {
		if n, err := read(ctx, store.NameTarget, owner+"/"+name); !store.Is(err, store.KindNotFound) {
			return n, err
		}
	}
	return store.Name{}, noTarget(name)
}

func noTarget(name string) error {
	return &store.Error{Op: "find target", Kind: store.KindNotFound, Resource: fmt.Sprintf("%.80q", name), Hint: "see: cairn target list"}
}
