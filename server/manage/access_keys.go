package manage

import (
	"cmp"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

func keyOf(k *iam.Key) client.AccessKey {
	owner := "root"
	if k.User != "" {
		owner = "user/" + k.User
	}
	return client.AccessKey{
		ID: k.ID, Account: k.Account, Secret: k.Secret, Created: k.Created.Std(),
		Owner: owner, Inactive: k.Inactive, LastUsed: k.LastUse.Time.Truncate(time.Second), LastUsedService: k.LastUse.Service,
	}
}

// onRootUser is the whole authorization of an action on the root user of an account. It returns the
// account's name. devices is a further action on its MFA devices, or empty.
func (h *Accounts) onRootUser(c *caller.Caller, account, action, devices string) (string, error) {
	c.Performs("iam:" + action)
	a, err := findAccount(c, h.IAM, account)
	if err == nil {
		err = cmp.Or(onIAM(c, a.CanonicalID, "root", action), onIAM(c, a.CanonicalID, "mfa/*", devices))
	}
	if err != nil {
		return "", err
	}
	return a.Name, c.Proceed()
}

// AccessKeys lists the access keys of an account, or without one of all. It leaves out the keys and the
// last uses that IAM would not show to the caller.
func (h *Accounts) AccessKeys(c *caller.Caller, account string) ([]client.AccessKey, error) {
	const list, lastUse = "iam:ListAccessKeys", "iam:GetAccessKeyLastUsed"
	name, err := h.onRootUser(c, account, "ListAccessKeys", "")
	if err != nil {
		return nil, err
	}
	if account == "" && c.Scope() == "" {
		name = ""
	}
	all, err := h.IAM.Keys(c.Context(), name)
	ofEverybody := func(action string) bool {
		return c.May(iam.Request{Action: action, Resource: "arn:aws:iam::*:*", Every: true})
	}
	if err != nil || ofEverybody(list) && ofEverybody(lastUse) {
		return viewsOf(all, keyOf), err
	}
	visible := []client.AccessKey{}
	for _, k := range viewsOf(all, keyOf) {
		holder, err := h.IAM.KeyHolder(c.Context(), k.ID)
		if store.Is(err, store.KindNotFound) { // deleted since it was listed
			continue
		}
		if err != nil {
			return nil, err
		}
		if !c.May(holder.AsResource(lastUse)) {
			k.LastUsed = time.Time{}
			k.LastUsedService = ""
			k.LastUsedHidden = true
		}
		if c.May(holder.AsResource(list)) {
			visible = append(visible, k)
		}
	}
	return visible, nil
}

// CreateAccessKey makes a key of an account's root user.
func (h *Accounts) CreateAccessKey(c *caller.Caller, account string) (*client.AccessKey, error) {
	_, err := h.onRootUser(c, account, "CreateAccessKey", "")
	if err != nil {
		return nil, err
	}
	k, err := h.IAM.CreateKey(c.Context(), account)
	return new(keyOf(&k)), err
}

// ImportAccessKey gives it an existing one.
func (h *Accounts) ImportAccessKey(c *caller.Caller, q client.ImportAccessKeyRequest) (*client.AccessKey, error) {
	name, err := h.onRootUser(c, q.Account, "CreateAccessKey", "")
	if err != nil {
		return nil, err
	}
	if name == iam.RootAccount && strings.HasPrefix(q.ID, iamapi.TokenKeyPrefix) {
		return nil, &store.Error{
			Op: "import access key", Kind: store.KindInvalid,
			Hint: "IDs that begin with " + iamapi.TokenKeyPrefix + " are reserved for the nodes' admin tokens; choose another ID",
		}
	}
	k, err := h.IAM.AddKey(c.Context(), q.Account, q.ID, q.Secret)
	k.Secret = ""
	return new(keyOf(&k)), err
}

// DeleteAccessKey deletes the key of any user.
func (h *Accounts) DeleteAccessKey(c *caller.Caller, id string) error {
	const action = "iam:DeleteAccessKey"
	c.Performs(action)
	holder, err := h.IAM.KeyHolder(c.Context(), id)
	if err == nil {
		err = c.Authorize(holder.AsResource(action))
	} else if c.Who == nil && store.Is(err, store.KindNotFound) {
		err = nil // the key may have outlived its holder
	}
	if err != nil {
		return err
	}
	if err := c.Proceed(); err != nil {
		return err
	}
	return h.IAM.RemoveKey(c.Context(), id)
}

// CreateDevice gives an account's root user an MFA device.
func (h *Accounts) CreateDevice(c *caller.Caller, account string) (*client.MFADevice, error) {
	_, err := h.onRootUser(c, account, "EnableMFADevice", "CreateVirtualMFADevice")
	if err != nil {
		return nil, err
	}
	d, err := h.IAM.CreateDevice(c.Context(), account)
	return &client.MFADevice{Serial: d.Serial, Account: d.Account, Seed: d.Seed}, err
}

// DeleteDevice takes it away.
func (h *Accounts) DeleteDevice(c *caller.Caller, account string) error {
	name, err := h.onRootUser(c, account, "DeactivateMFADevice", "DeleteVirtualMFADevice")
	if err != nil {
		return err
	}
	return h.IAM.RemoveDevice(c.Context(), name)
}
