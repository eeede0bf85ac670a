package admin

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// kmsHandler serves KMS keys.
type kmsHandler struct {
	users *iam.Service
	keys  *kms.Service
}

// describeKeys looks up the name and the aliases of each owner once.
func (h kmsHandler) describeKeys(ctx context.Context, keys ...kms.Key) ([]client.KMSKey, error) {
	out, accounts, aliases := []client.KMSKey{}, map[string]string{}, map[string][]string{}
	for _, k := range keys {
		if _, known := accounts[k.Owner]; !known {
			all, err := h.keys.Aliases(ctx, k.Owner)
			if err != nil {
				return nil, err
			}
			for _, a := range all {
				aliases[a.Key] = append(aliases[a.Key], a.Name)
			}
			account, err := h.users.Find(ctx, k.Owner)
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

// describeKey answers with a key, unless err says why not.
func (h kmsHandler) describeKey(ctx context.Context, k kms.Key, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	out, err := h.describeKeys(ctx, k)
	if err != nil {
		return nil, err
	}
	return out[0], nil
}

func (h kmsHandler) masterKeys(r *http.Request) (_ any, err error) {
	var owner iam.Account
	if r.URL.Query().Get("account") != "" {
		if owner, err = accountOfQuery(r, h.users); err != nil {
			return nil, err
		}
	}
	keys, err := h.keys.Keys(r.Context(), owner.CanonicalID)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(k kms.Key) bool { return recordingOf(r).check.mayListIn(k.Owner) != nil })
	list, err := h.describeKeys(r.Context(), keys...)
	if err != nil {
		return nil, err
	}
	for i, k := range list {
		if !recordingOf(r).check.mayDescribe(&keys[i]) {
			list[i] = client.KMSKey{ID: k.ID, Account: k.Account, Aliases: k.Aliases, RootKey: k.RootKey, Hidden: true}
		}
	}
	return list, nil
}

func (h kmsHandler) createMasterKey(r *http.Request, body client.CreateKMSKeyRequest) (any, error) {
	owner, err := accountOfQuery(r, h.users)
	if err != nil {
		return nil, err
	}
	k, err := h.keys.Create(r.Context(), kms.Spec{Owner: owner.CanonicalID, Alias: body.Alias})
	return h.describeKey(r.Context(), k, err)
}

// masterKey returns the id of the key that the path names by id, alias or ARN.
func masterKey(r *http.Request, users *iam.Service, keys *kms.Service) (string, error) {
	account, err := accountOfQuery(r, users)
	if err != nil {
		return "", err
	}
	owner := account.CanonicalID
	if r.PathValue("key") == kms.Targets {
		owner = ""
	}
	return keys.Resolve(r.Context(), owner, r.PathValue("key"))
}

func (h kmsHandler) masterKeyAction(r *http.Request) (any, error) {
	ctx, keys := r.Context(), h.keys
	id, err := masterKey(r, h.users, h.keys)
	if err != nil {
		return nil, err
	}
	var k kms.Key
	switch action := r.PathValue("action"); action {
	case "enable":
		if _, err = keys.CancelDeletion(ctx, id); err == nil || store.ReasonOf(err) == kms.ReasonKeyState {
			k, err = keys.Enable(ctx, id)
		}
	case "disable":
		k, err = keys.Disable(ctx, id)
	case "rotate":
		k, err = keys.Rotate(ctx, id)
	case "reset-policy":
		k, err = keys.PutPolicy(ctx, id, nil)
	default:
		err = unknownKeyAction(action)
	}
	return h.describeKey(ctx, k, err)
}

func unknownKeyAction(action string) error {
	return store.Errorf(store.KindInvalid, "change key", "unknown action %.40q; use enable, disable, rotate or reset-policy", action)
}

func deletionDays(r *http.Request) (uint64, error) {
	days, err := strconv.ParseUint(r.URL.Query().Get("days"), 10, 16)
	if err != nil {
		return 0, store.Errorf(store.KindInvalid, "read request", "days: %w", err)
	}
	return days, nil
}

func (h kmsHandler) deleteMasterKey(r *http.Request) (any, error) {
	days, err := deletionDays(r)
	if err != nil {
		return nil, err
	}
	id, err := masterKey(r, h.users, h.keys)
	if err != nil {
		return nil, err
	}
	k, err := h.keys.Delete(r.Context(), id, time.Duration(days)*24*time.Hour)
	return h.describeKey(r.Context(), k, err)
}
