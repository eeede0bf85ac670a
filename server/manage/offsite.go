package manage

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/server/offsite"
	"github.com/cairn-storage/cairn/server/offsite/single"
	"github.com/cairn-storage/cairn/store"
)

// Offsite has the operations on the resources in off-site points.
type Offsite struct {
	Service  *offsite.Service
	Restores *single.Cluster
	Accounts *Accounts
}

// Contents lists the resources of a point that the caller could list if they were in the cluster.
func (h *Offsite) Contents(c *caller.Caller, id string) (*client.OffsiteContents, error) {
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	point, err := h.Service.Find(kms.AsCluster(c.Context()), client.OffsiteSelection{Point: id})
	if err != nil {
		return nil, err
	}
	viewer := c.Viewer()
	list, err := single.Contents(c.Context(), point, h.Restores.Machines, func(kind store.Kind, owner string) bool {
		return viewer.Reaches(owner) && listing(viewer, kind, owner) == nil
	})
	if err == nil && c.Who != nil {
		list.Refused, err = h.Restores.Refused(c, point, list)
	}
	return list, err
}

// Restore is [single.Cluster.Restore].
func (h *Offsite) Restore(c *caller.Caller, x client.OffsiteRestoreRequest, meter *record.Meter) (*client.OffsiteRestored, error) {
	c = c.Reader()
	ctx := kms.AsCluster(c.Context())
	point, err := h.Service.Find(ctx, x.OffsiteSelection)
	if err != nil {
		return nil, err
	}
	defer h.Service.Keep(ctx, point)()
	result, damaged, err := h.Restores.Restore(c, point, x, meter)
	if x.AsOf.IsZero() {
		_ = h.Service.NoteDamage(ctx, point, damaged) // the result names them too
	}
	if err == nil {
		result.Notes = append(result.Notes, h.quotaNotes(ctx, result.Account, x.Kind)...)
	}
	return result, err
}

// quotaNotes warns if a copy has taken its account over a quota of objects or bytes, which stops no restore.
func (h *Offsite) quotaNotes(ctx context.Context, account, kind string) []string {
	switch over, err := h.Accounts.overQuota(ctx, account, kind); {
	case err != nil:
		return []string{fmt.Sprintf("the quota of account %s could not be checked: %v", account, err)}
	case over:
		return []string{fmt.Sprintf("account %s is now over its quota, and cannot write to any %s; delete data, or raise it with `cairn account quota %[1]s`", account, kind)}
	}
	return nil
}
