package manage

import (
	"cmp"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/control"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/usage"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// Accounts has the operations on accounts, their quotas and their credentials.
type Accounts struct {
	Nodes Nodes
	IAM   *iam.Service
	Keys  *kms.Service
	// These fail until their services have started.
	Volumes func() (*control.Service, error)
	Files   func() (*gateway.Files, error)
}

// Quota returns the quota of an account. A caller who is no operator must be able to list its buckets.
func (h *Accounts) Quota(c *caller.Caller, name string) (*iam.Quota, error) {
	a, err := findAccount(c, h.IAM, name)
	if err == nil && !c.Operator() {
		err = authz.AuthorizeBucketList(c, a.CanonicalID)
	}
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	settings, err := h.IAM.ReadSettings(c.Context(), &iam.Identity{CanonicalID: a.CanonicalID, DisplayName: a.Name})
	return &settings.Quota, err
}

// ChangeQuota has change replace some limits of a quota.
func (h *Accounts) ChangeQuota(c *caller.Caller, name string, change func(*iam.Quota) error) (*iam.Quota, error) {
	q, err := h.Quota(c, name)
	if err == nil {
		err = change(q)
	}
	if err != nil {
		return nil, err
	}
	a, err := findAccount(c, h.IAM, name)
	if err != nil {
		return nil, err
	}
	return q, h.IAM.SetQuota(c.Context(), a, *q)
}

// Usage returns what an account holds, in the shape of its quota. A caller who is no operator must be
// able to list all that.
func (h *Accounts) Usage(c *caller.Caller, name string) (*iam.Quota, error) {
	a, err := findAccount(c, h.IAM, name)
	if err == nil && !c.Operator() {
		err = cmp.Or(listing(c, store.KindBlock, a.CanonicalID), listing(c, store.KindFile, a.CanonicalID), listing(c, store.KindObject, a.CanonicalID))
	}
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	var used iam.Quota
	for _, add := range []func(context.Context, string, *iam.Quota) error{h.usedInBuckets, h.usedInVolumes, h.usedInFilesystems} {
		if err := add(c.Context(), a.CanonicalID, &used); err != nil {
			return nil, err
		}
	}
	return &used, nil
}

// overQuota reports whether an account's resources of the kind "bucket" or "filesystem" hold more than they may.
func (h *Accounts) overQuota(ctx context.Context, name, kind string) (bool, error) {
	a, err := h.IAM.Find(ctx, name)
	if err != nil {
		return false, err
	}
	settings, err := h.IAM.ReadSettings(ctx, &iam.Identity{CanonicalID: a.CanonicalID, DisplayName: a.Name})
	limit := settings.Quota
	var used iam.Quota
	if err == nil && kind == "bucket" && max(limit.Bytes, limit.Objects) > 0 {
		err = h.usedInBuckets(ctx, a.CanonicalID, &used)
	}
	if err == nil && kind == "filesystem" && limit.FileBytes > 0 {
		err = h.usedInFilesystems(ctx, a.CanonicalID, &used)
	}
	over := func(used, limit int64) bool { return limit > 0 && used > limit }
	return over(used.Bytes, limit.Bytes) || over(used.Objects, limit.Objects) || over(used.FileBytes, limit.FileBytes), err
}

func (h *Accounts) usedInBuckets(ctx context.Context, owner string, used *iam.Quota) error {
	n, err := h.Nodes.FirstReady()
	if err != nil {
		return err
	}
	buckets, err := n.Store().CountNames(ctx, store.NameBucket, owner)
	if err != nil {
		return err
	}
	used.Buckets = int64(buckets)
	meter := usage.Accounts{Buckets: bucket.NewRegistry(n.Store()), Objects: machine.NewClient(n.Store())}
	total, err := meter.Total(ctx, owner)
	used.Objects, used.Bytes = total.Objects, total.Bytes
	return err
}

func (h *Accounts) usedInVolumes(ctx context.Context, owner string, used *iam.Quota) error {
	c, err := h.Volumes()
	if err != nil {
		return err
	}
	for v, err := range c.Volumes(ctx, owner, block.VolumeActive, catalog.VolumeID{}) {
		if err != nil {
			return err
		}
		used.Volumes++
		used.VolumeBytes += int64(v.Size) << 30
	}
	return nil
}

func (h *Accounts) usedInFilesystems(ctx context.Context, owner string, used *iam.Quota) error {
	c, err := h.Files()
	if err != nil {
		return err
	}
	all, err := c.List(ctx, owner)
	if err != nil {
		return err
	}
	for _, f := range all {
		if f.Deleting {
			continue
		}
		space, err := c.Space(ctx, f, "/")
		if err != nil && !store.Is(err, store.KindNotFound) {
			return err
		}
		used.Filesystems++
		used.FileBytes += int64(space.Used.Bytes)
	}
	return nil
}

// accountNames returns the names of accounts by their canonical ids.
func accountNames(ctx context.Context, users *iam.Service) (map[string]string, error) {
	names := map[string]string{}
	accounts, err := users.Accounts(ctx)
	for _, u := range accounts {
		names[u.CanonicalID] = u.Name
	}
	return names, err
}

// findAccount returns an account that the caller reaches, by its name or an id. Without a name it is
// the caller's own. A refusal does not tell whether the account exists.
func findAccount(c *caller.Caller, users *iam.Service, name string) (iam.Account, error) {
	if c.Scope() != "" {
		if !slices.Contains([]string{"", c.Who.DisplayName, c.Who.CanonicalID, c.Who.AccountID()}, name) {
			return iam.Account{}, caller.OtherAccount("the call is about another account")
		}
		name = c.Who.DisplayName
	}
	account, err := users.Find(c.Context(), cmp.Or(name, iam.RootAccount))
	if store.Is(err, store.KindNotFound) {
		if numbered, err := users.AccountByID(c.Context(), name); err == nil {
			return numbered, nil
		}
	}
	return account, err
}

// listedAccount is [findAccount] for a list, which without a name has all that the caller reaches. It
// returns a canonical id, or "" for all, if the caller has some actions without a resource there.
func listedAccount(c *caller.Caller, users *iam.Service, name string, actions ...string) (string, error) {
	owner := c.Scope()
	if name != "" {
		account, err := findAccount(c, users, name)
		if err != nil {
			return "", err
		}
		owner = account.CanonicalID
	}
	if err := cmp.Or(inAccount(c, "", actions...), inAccount(c, owner, actions...)); err != nil {
		return "", err
	}
	return owner, c.Proceed()
}

// inAccount authorizes actions that have no resource, in the account of a canonical id.
func inAccount(c *caller.Caller, owner string, actions ...string) error {
	for _, action := range actions {
		if err := c.Authorize(iam.Request{Action: action, Resource: "*", Owner: owner}); err != nil {
			return err
		}
	}
	return nil
}
