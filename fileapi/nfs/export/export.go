// Package export decides which NFS clients reach which filesystems, and makes their filehandles.
//
// A filesystem is closed unless its NFS switch is on and its policy allows the anonymous client, usually
// by address. [Update] changes both. Of the rules that match a client, those of the most specific network
// limit what the policy allows. A filehandle grants nothing by itself: [Table.Open] decides for each
// request, and remembers a positive decision for one second.
package export

import (
	"context"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/store"
)

// reviewEvery is how long a decision counts.
const reviewEvery = time.Second

// Export is an export with the rights of one client address. It is immutable.
type Export struct {
	Key      Key
	Mount    *guard.Mount
	Resource *guard.Resource
}

// Config is what a [Table] needs.
type Config struct {
	Files  *catalog.Catalog
	Guard  *guard.Guard
	Audit  audit.Recorder // may be nil
	Region string
	Clock  func() time.Time
	Logger *slog.Logger
}

// Table finds exports. Its methods may be called concurrently.
type Table struct {
	cfg      Config
	index    index
	rules    ruleCache
	granted  periodic[use, *Export]
	mounts   periodic[use, bool]
	refusals periodic[string, bool]
}

type use struct {
	key     Key
	address netip.Addr
}

// NewTable returns the exports of a catalog.
func NewTable(cfg Config) *Table {
	t := &Table{cfg: cfg, index: index{files: cfg.Files, guard: cfg.Guard, listing: semaphore.NewWeighted(1)}}
	t.granted.period = reviewEvery
	t.mounts.period = mountTime
	t.refusals.period = refusalEvery
	return t
}

// Open returns the export that a filehandle names. One that no longer exists is [nfserr.Stale].
func (t *Table) Open(ctx context.Context, key Key, from netip.Addr) (*Export, error) {
	granted := t.granted.current()
	if e, ok := granted.get(use{key, from}); ok {
		return e, nil
	}
	r, err := t.index.byID(ctx, key.FS)
	if err != nil {
		return nil, err
	}
	e, err := t.grant(ctx, r, key, from)
	if err == nil {
		granted.put(use{key, from}, e)
	}
	return e, err
}

// grant decides by a filesystem's cached entry, which may be nil. It refuses only by the current one, because
// a refusal fails the client's programs.
func (t *Table) grant(ctx context.Context, r *guard.Resource, key Key, from netip.Addr) (*Export, error) {
	if e, err := t.decide(ctx, r, key, from); err == nil {
		return e, nil
	}
	r, err := t.index.current(ctx, key.FS)
	if err != nil {
		return nil, err
	}
	e, err := t.decide(ctx, r, key, from)
	if err != nil {
		return nil, t.refuse(ctx, r, key.AccessPoint, from, err)
	}
	return e, nil
}

// Lookup returns an export by the id of an access point, or the name or id of a filesystem. A client cannot
// tell one that does not exist from one that it may not mount.
func (t *Table) Lookup(ctx context.Context, name string, from netip.Addr) (*Export, error) {
	r, accessPoint, err := t.index.byPath(ctx, name)
	if err != nil {
		return nil, err
	}
	if r == nil {
		return nil, t.refuse(ctx, nil, "", from, store.Errorf(store.KindDenied, "mount", "there is no export %.80q", name))
	}
	e, err := t.grant(ctx, r, Key{FS: r.NS, AccessPoint: accessPoint}, from)
	if err != nil {
		return nil, err
	}
	root, err := t.cfg.Guard.Root(ctx, e.Resource, e.Mount)
	if store.Is(err, store.KindNotFound) {
		return nil, nfserr.NoEnt
	}
	if err != nil {
		return nil, err
	}
	e.Key.Root, e.Mount.Root = root, root
	t.RecordMount(ctx, e, from)
	return e, nil
}

// List returns the filesystems that a client may mount whole, the oldest first.
func (t *Table) List(ctx context.Context, from netip.Addr) (allowed []*Export, _ error) {
	l, err := t.index.list(ctx)
	if err != nil {
		return nil, err
	}
	for _, r := range l.exported {
		if e, err := t.decide(ctx, r, Key{FS: r.NS, Root: machine.Root}, from); err == nil {
			allowed = append(allowed, e)
		}
	}
	return allowed, nil
}

// Admit refuses a client that may mount nothing at all, so that it gets no state in the cluster.
func (t *Table) Admit(ctx context.Context, from netip.Addr) error {
	r, err := t.index.find(ctx, func(r *guard.Resource) bool {
		allows := func(p catalog.AccessPoint) bool {
			_, err := t.decide(ctx, r, Key{FS: r.NS, AccessPoint: p.ID}, from)
			return err == nil
		}
		return allows(catalog.AccessPoint{}) || slices.ContainsFunc(r.Decoded().AccessPoints, allows)
	})
	if err != nil || r != nil {
		return err
	}
	return t.refuse(ctx, nil, "", from, &store.Error{
		Op: "mount", Kind: store.KindDenied, Hint: fmt.Sprintf("no export allows this client; run `cairn fs nfs create NAME --network %s`", from),
	})
}

func (t *Table) decide(ctx context.Context, r *guard.Resource, key Key, from netip.Addr) (*Export, error) {
	if r == nil || key.AccessPoint != "" && r.Decoded().AccessPoint(key.AccessPoint) == nil {
		return nil, nfserr.Stale
	}
	origin := &iam.Origin{Time: t.cfg.Clock(), Address: from.String(), Region: t.cfg.Region}
	m, err := t.cfg.Guard.Anonymous(ctx, r, origin, key.AccessPoint)
	if err != nil {
		return nil, err
	}
	rules, err := t.rules.of(r, t.cfg.Region)
	if err != nil {
		return nil, err
	}
	if err := limit(m, mostSpecific(rules, from)); err != nil {
		return nil, err
	}
	m.Root = key.Root
	return &Export{key, m, r}, nil
}
