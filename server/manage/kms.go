package manage

import (
	"context"
	"slices"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/keyops"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// Keys has the operations on KMS keys.
type Keys struct {
	IAM  *iam.Service
	Keys *kms.Service
	Ops  *keyops.Service
}

// describeKeys looks up the name and the aliases of each owner once.
func (h *Keys) describeKeys(ctx context.Context, keys ...kms.Key) ([]client.KMSKey, error) {
	out, accounts, aliases := []client.KMSKey{}, map[string]string{}, map[string][]string{}
	for _, k := range keys {
		if _, known := accounts[k.Owner]; !known {
			all, err := h.Keys.Aliases(ctx, k.Owner)
			if err != nil {
				return nil, err
			}
			for _, a := range all {
				aliases[a.Key] = append(aliases[a.Key], a.Name)
			}
			account, err := h.IAM.Find(ctx, k.Owner)
			if accounts[k.Owner] = account.Name; err != nil && k.Owner != "" {
				accounts[k.Owner] = iam.AccountID(k.Owner)
			}
		}
		x := client.KMSKey{
			ID: k.ID, Account: accounts[k.Owner], Aliases: append([]string{}, aliases[k.ID]...), State: k.State.String(),
			Versions: len(k.Rotations) + 1, Version: k.Version, RootKey: k.RootKey, Created: k.Created.Std(),
		}
		if k.State == kms.Deleting {
			x.Deletion = new(k.Deletion.Std())
		}
		out = append(out, x)
	}
	return out, nil
}

// describeKey returns a key that the caller has changed.
func (h *Keys) describeKey(c *caller.Caller, k kms.Key, whole bool) (*client.KMSKey, error) {
	out, err := h.describeKeys(c.Context(), k)
	if err != nil {
		return nil, err
	}
	x := &out[0]
	if whole {
		return x, nil
	}
	return &client.KMSKey{ID: x.ID, Aliases: []string{}, State: x.State, Versions: x.Versions, Version: x.Version, Deletion: x.Deletion}, nil
}

// List returns the keys of an account, or without one of all. Of those that KMS would not describe to
// the caller it has only the names.
func (h *Keys) List(c *caller.Caller, account string) ([]client.KMSKey, error) {
	actions := []string{"kms:ListKeys", "kms:ListAliases"}
	c.Performs(actions[0])
	owner, err := listedAccount(c, h.IAM, account, actions...)
	if err != nil {
		return nil, err
	}
	keys, err := h.Keys.Keys(c.Context(), owner)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(k kms.Key) bool { return inAccount(c.Viewer(), k.Owner, actions...) != nil })
	list, err := h.describeKeys(c.Context(), keys...)
	for i, k := range list {
		if !h.Ops.Shows(c, &keys[i], "kms:DescribeKey", "kms:ListKeyRotations") {
			list[i] = client.KMSKey{ID: k.ID, Account: k.Account, Aliases: k.Aliases, RootKey: k.RootKey, Hidden: true}
		}
	}
	return list, err
}

// Create makes a key of an account.
func (h *Keys) Create(c *caller.Caller, account string, q client.CreateKMSKeyRequest) (*client.KMSKey, error) {
	owner, err := findAccount(c, h.IAM, account)
	if err != nil {
		return nil, err
	}
	k, err := h.Ops.Create(c, kms.Spec{Owner: owner.CanonicalID, Alias: q.Alias}, nil, nil)
	if err != nil {
		return nil, err
	}
	return h.describeKey(c, k, true)
}

// change runs an operation on the key that has an id, an ARN, or an alias in an account.
func (h *Keys) change(c *caller.Caller, account, name string, operation func(*caller.Caller, *kms.Key) (kms.Key, error)) (*client.KMSKey, error) {
	owner, err := findAccount(c, h.IAM, account)
	if err != nil {
		return nil, err
	}
	if name == kms.Targets {
		owner = iam.Account{}
	}
	id, err := h.Keys.Resolve(kms.AsCluster(c.Context()), owner.CanonicalID, name) // the alias is the owner's, not the caller's
	if err != nil {
		return nil, err
	}
	k, err := h.Keys.Get(c.Context(), id)
	if err == nil {
		k, err = operation(c, &k)
	}
	if err != nil {
		return nil, err
	}
	return h.describeKey(c, k, h.Ops.Shows(c, &k, "kms:DescribeKey"))
}

// Change enables, disables or rotates a key, or resets its policy.
func (h *Keys) Change(c *caller.Caller, account, name, verb string) (*client.KMSKey, error) {
	operation := map[string]func(*caller.Caller, *kms.Key) (kms.Key, error){
		"enable": h.enable, "disable": h.Ops.Disable, "rotate": h.Ops.Rotate, "reset-policy": h.Ops.ResetPolicy,
	}[verb]
	if operation == nil {
		return nil, store.Errorf(store.KindInvalid, "change key", "unknown action %.40q; use enable, disable, rotate or reset-policy", verb)
	}
	return h.change(c, account, name, operation)
}

func (h *Keys) enable(c *caller.Caller, k *kms.Key) (kms.Key, error) {
	if k.State == kms.Deleting {
		return h.Ops.Revive(c, k)
	}
	return h.Ops.Enable(c, k)
}

// Delete schedules the deletion of a key.
func (h *Keys) Delete(c *caller.Caller, account, name string, days int) (*client.KMSKey, error) {
	return h.change(c, account, name, func(c *caller.Caller, k *kms.Key) (kms.Key, error) { return h.Ops.Delete(c, k, days) })
}
