package guard

import (
	"context"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

// Forbids refuses a caller who comes to a filesystem's files by another way than a mount, and who is
// explicitly denied one of a mount's actions. It needs no Allow.
func (g *Guard) Forbids(ctx context.Context, fs store.NS, who *iam.Identity, from *iam.Origin, actions ...string) error {
	r, err := g.resourceOf(ctx, fs)
	if err != nil {
		return err
	}
	for _, action := range actions {
		q, err := r.Request(who, action, "")
		q.Origin = from
		if err != nil {
			return err
		}
		if who.Decide(&q).Decision == policy.Deny {
			return who.Authorize(&q)
		}
	}
	return nil
}

// resourceOf looks a filesystem up by its name if it has seen it before. An id takes a scan of all.
func (g *Guard) resourceOf(ctx context.Context, fs store.NS) (*Resource, error) {
	if known, ok := g.resources.Load(fs); ok {
		f, err := g.files.Find(ctx, known.(*Resource).Name)
		if err == nil && f.NS == fs {
			return g.resource(f)
		}
		g.resources.Delete(fs)
	}
	f, err := g.files.Find(ctx, (&catalog.Filesystem{NS: fs}).ID())
	if err != nil {
		return nil, err
	}
	return g.resource(f)
}
