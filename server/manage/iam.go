package manage

import (
	"context"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

func accountOf(u iam.Account) client.Account {
	return client.Account{Name: u.Name, CanonicalID: u.CanonicalID, AccountID: iam.AccountID(u.CanonicalID), Created: u.Created.Std(), Removing: u.Removing}
}

// List returns the accounts.
func (h *Accounts) List(c *caller.Caller) ([]client.Account, error) {
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	list, err := h.IAM.Accounts(c.Context())
	list = slices.DeleteFunc(list, func(a iam.Account) bool { return !c.Reaches(a.CanonicalID) })
	return viewsOf(list, func(a *iam.Account) client.Account { return accountOf(*a) }), err
}

// Create makes an account.
func (h *Accounts) Create(c *caller.Caller, name string) (*client.Account, error) {
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	a, err := h.IAM.CreateAccount(c.Context(), name)
	return new(accountOf(a)), err
}

// onIAM authorizes actions of IAM, separated by spaces, on one resource of an account, such as "root",
// or on all under a prefix, such as "user/*".
func onIAM(c *caller.Caller, owner, resource, actions string) error {
	arn := "arn:aws:iam::" + iam.AccountID(owner) + ":" + resource
	for action := range strings.FieldsSeq(actions) {
		if err := c.Authorize(iam.Request{Action: "iam:" + action, Resource: arn, Owner: owner, Every: strings.HasSuffix(resource, "*")}); err != nil {
			return err
		}
	}
	return nil
}

// removalActions are what the removal of an account does, by resource.
var removalActions = [][2]string{
	{"root", "DeleteAccessKey DeactivateMFADevice"},
	{"user/*", "DeleteUser DeleteUserPolicy DeleteAccessKey DeactivateMFADevice"},
	{"group/*", "DeleteGroup DeleteGroupPolicy"},
	{"role/*", "DeleteRole DeleteRolePolicy"},
	{"policy/*", "DeletePolicy"},
	{"instance-profile/*", "DeleteInstanceProfile"},
	{"mfa/*", "DeleteVirtualMFADevice"},
	{"oidc-provider/*", "DeleteOpenIDConnectProvider"},
	{"saml-provider/*", "DeleteSAMLProvider"},
}

// Remove removes an account with its users, roles and keys.
func (h *Accounts) Remove(c *caller.Caller, name string) error {
	a, err := findAccount(c, h.IAM, name)
	if err != nil {
		return err
	}
	for _, entity := range removalActions {
		if err := onIAM(c, a.CanonicalID, entity[0], entity[1]); err != nil {
			return err
		}
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	ctx := kms.AsCluster(c.Context())
	if err := h.ownsNoVolumes(ctx, a); err != nil {
		return err
	}
	return h.Keys.RemoveOwner(ctx, a.CanonicalID, func() error { return h.IAM.RemoveAccount(ctx, a.Name) })
}

// ownsNoVolumes refuses the removal of an account that owns volumes or snapshots: nobody
// but the operator could use them any more.
func (h *Accounts) ownsNoVolumes(ctx context.Context, a iam.Account) error {
	c, err := h.Volumes()
	if err != nil {
		return err
	}
	if some, err := c.OwnsSome(ctx, a.CanonicalID); err != nil || !some {
		return err
	}
	return &store.Error{Op: "remove account", Kind: store.KindNotEmpty, Resource: a.Name, Hint: "delete the account's volumes and snapshots first"}
}
