package guard

import (
	"context"
	"strings"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Enter lets a caller mount a filesystem, by its name or id, through an access point if one is
// named. What is not there and what another account keeps from the caller are [store.KindDenied]
// alike; the filesystem is returned if there is one, also with a refusal. The mount's Client is for
// the caller to fill in.
func (g *Guard) Enter(ctx context.Context, who *iam.Identity, from *iam.Origin, filesystem, accessPoint string) (*catalog.Filesystem, *Mount, error) {
	f, err := g.files.Find(ctx, filesystem)
	if err != nil && !store.Is(err, store.KindNotFound) {
		return nil, nil, err
	}
	if err != nil || f.Deleting {
		return nil, nil, hidden(filesystem)
	}
	m := &Mount{FS: f.NS, Filesystem: f.Name, AccessPoint: accessPoint, Who: who.Reference()}
	p, err := g.decide(ctx, m, f, who, from)
	if store.ReasonOf(err) == iam.ReasonUnauthorized && who.CanonicalID != f.Owner {
		err = hidden(filesystem)
	}
	if err == nil && p != nil {
		m.Root, err = g.directory(ctx, f, p)
	}
	if err != nil {
		return f, nil, err
	}
	if m.Root == machine.Root {
		m.Root = 0
	}
	return f, m, nil
}

func hidden(filesystem string) error {
	return &store.Error{
		Op: "mount filesystem", Kind: store.KindDenied, Resource: filesystem,
		Hint: "the filesystem does not exist, or belongs to another account; in that case both its policy and yours must allow " + ActionMount,
	}
}

// Review decides anew for a mount that was let in, by this node's copy of the registry. Of its grant
// only the directory stays. A mount that would not be let in any more is [store.KindDenied].
func (g *Guard) Review(ctx context.Context, m *Mount, from *iam.Origin) error {
	who, err := g.users.Resolve(ctx, m.Who, from.Time)
	if store.Is(err, store.KindNotFound) {
		err = denied("use mount", "its access key, user or role no longer exists")
	}
	if err != nil {
		return err
	}
	f, err := g.files.Find(ctx, m.Filesystem)
	if store.Is(err, store.KindNotFound) || err == nil && f.NS != m.FS {
		g.resources.Delete(m.FS)
		return &store.Error{Op: "use mount", Kind: store.KindNotFound, Reason: machine.ReasonDeleted, Resource: m.Filesystem, Hint: "it was deleted; unmount it"}
	}
	if err == nil {
		_, err = g.decide(ctx, m, f, who, from)
	}
	return err
}

// decide gives a mount what the policies allow now, and returns its access point, if it has one.
func (g *Guard) decide(ctx context.Context, m *Mount, f *catalog.Filesystem, who *iam.Identity, from *iam.Origin) (*catalog.AccessPoint, error) {
	r, err := g.resource(f)
	if err != nil {
		return nil, err
	}
	q, err := r.Request(who, ActionMount, m.AccessPoint)
	if q.Origin = from; err == nil {
		err = who.Authorize(&q)
	}
	if err != nil {
		return nil, err
	}
	may := func(action string) bool {
		q.Action = action
		return who.Decide(&q).Allowed()
	}
	m.ReadOnly, m.Squash = !may(ActionWrite), !may(ActionRoot)
	m.Owner, m.Limit = f.Owner, g.quota.Limit(ctx, f.Owner)
	if m.Limit == 0 {
		g.unlimited.put(f.Owner, quotaGrace)
	}
	if m.AccessPoint == "" {
		return nil, nil
	}
	p := r.settings.AccessPoint(m.AccessPoint)
	if p == nil {
		return nil, &store.Error{Op: "mount filesystem", Kind: store.KindDenied, Resource: m.AccessPoint, Hint: "the filesystem has no such access point: see `aws efs describe-access-points`"}
	}
	m.User = p.User
	return p, nil
}

// resource is [ResourceOf], once for each version of a filesystem's settings.
func (g *Guard) resource(f *catalog.Filesystem) (*Resource, error) {
	if v, ok := g.resources.Load(f.NS); ok && v.(*Resource).Version() == f.Version() {
		return v.(*Resource), nil
	}
	r, err := ResourceOf(f, g.region)
	if err == nil {
		g.resources.Store(f.NS, r)
	}
	return r, err
}

// directory returns the directory of an access point. It is made if it is not there and the
// access point says how. Symbolic links are not followed.
func (g *Guard) directory(ctx context.Context, f *catalog.Filesystem, p *catalog.AccessPoint) (machine.Ino, error) {
	rows, at := g.files.Rows(f), machine.Root
	for name := range strings.SplitSeq(p.Path, "/") {
		if name == "" {
			continue
		}
		a, err := rows.Lookup(ctx, &machine.Caller{}, at, name)
		if store.ReasonOf(err) == machine.ReasonName && p.Create != nil {
			a, err = makeDirectory(ctx, rows, at, name, p.Create)
		}
		if err == nil && a.Type != machine.TypeDir {
			err = store.Errorf(store.KindInvalid, "look up "+name, "it is not a directory")
		}
		if err != nil {
			return 0, &store.Error{
				Op: "mount access point", Kind: store.KindOf(err), Resource: p.ID + " at " + p.Path, Err: err,
				Hint: "create the directory, or use an access point with CreationInfo",
			}
		}
		at = a.Ino
	}
	return at, nil
}

// creationLease is the lease of makeDirectory's session, in milliseconds. It outlasts the lease
// of a dead mount, which the session may have to wait for.
const creationLease = 30_000

// makeDirectory makes a directory that belongs to an owner, unless somebody is faster.
// It waits for other mounts to return the leases that are in its way.
func makeDirectory(ctx context.Context, rows *machine.Client, dir machine.Ino, name string, o *catalog.Owner) (*machine.Attr, error) {
	s, err := rows.OpenSession(ctx, &machine.OpenSession{Host: "access point", Lease: creationLease})
	if err != nil {
		return nil, err
	}
	defer func() { _ = rows.CloseSession(ctx, &machine.CloseSession{Session: s.Session}) }() // or it ends by itself
	super := machine.Caller{Session: s.Session}
	var m *machine.Made
	err = machine.Insist(ctx, func() (err error) {
		m, err = rows.Make(ctx, &machine.Make{Caller: super, Dir: dir, Name: name, Type: machine.TypeDir, Exclusive: true})
		return err
	})
	if store.ReasonOf(err) == machine.ReasonExists {
		return rows.Lookup(ctx, &super, dir, name)
	}
	if err != nil {
		return nil, err
	}
	var a *machine.Attr
	err = machine.Insist(ctx, func() (err error) {
		a, err = rows.SetAttr(ctx, &machine.SetAttr{
			Caller: super, Ino: m.Ino, Set: machine.SetUID | machine.SetGID | machine.SetMode, UID: o.UID, GID: o.GID, Mode: o.Mode,
		})
		return err
	})
	return a, err
}
