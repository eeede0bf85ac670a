package admin

import (
	"cmp"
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

// describeKeys looks up the name and the aliases of each owner once.
func (s *Server) describeKeys(ctx context.Context, keys ...kms.Key) ([]client.KMSKey, error) {
	out, accounts, aliases := []client.KMSKey{}, map[string]string{}, map[string][]string{}
	for _, k := range keys {
		if _, known := accounts[k.Owner]; !known {
			all, err := s.cfg.Keys.Aliases(ctx, k.Owner)
			if err != nil {
				return nil, err
			}
			for _, a := range all {
				aliases[a.Key] = append(aliases[a.Key], a.Name)
			}
			account, err := s.cfg.IAM.Find(ctx, k.Owner)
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
func (s *Server) describeKey(ctx context.Context, k kms.Key, err error) (any, error) {
	if err != nil {
		return nil, err
	}
	out, err := s.describeKeys(ctx, k)
	if err != nil {
		return nil, err
	}
	return out[0], nil
}

// keyOwner returns the canonical id of the account that the query names; of none, root's.
func (s *Server) keyOwner(r *http.Request) (string, error) {
	account, err := s.cfg.IAM.Find(r.Context(), cmp.Or(r.URL.Query().Get("account"), iam.RootAccount))
	return account.CanonicalID, err
}

func (s *Server) masterKeys(r *http.Request) (_ any, err error) {
	owner := ""
	if r.URL.Query().Get("account") != "" {
		if owner, err = s.keyOwner(r); err != nil {
			return nil, err
		}
	}
	keys, err := s.cfg.Keys.Keys(r.Context(), owner)
	if err != nil {
		return nil, err
	}
	keys = slices.DeleteFunc(keys, func(k kms.Key) bool { return recordingOf(r).check.mayListIn(k.Owner) != nil })
	list, err := s.describeKeys(r.Context(), keys...)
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

func (s *Server) createMasterKey(r *http.Request) (any, error) {
	var body client.CreateKMSKeyRequest
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	owner, err := s.keyOwner(r)
	if err != nil {
		return nil, err
	}
	k, err := s.cfg.Keys.Create(r.Context(), kms.Spec{Owner: owner, Alias: body.Alias})
	return s.describeKey(r.Context(), k, err)
}

// masterKey returns the id of the key that the path names by id, alias or ARN.
func (s *Server) masterKey(r *http.Request) (string, error) {
	owner, err := s.keyOwner(r)
	if err != nil {
		return "", err
	}
	if r.PathValue("key") == kms.Targets {
		owner = ""
	}
	return s.cfg.Keys.Resolve(r.Context(), owner, r.PathValue("key"))
}

func (s *Server) masterKeyAction(r *http.Request) (any, error) {
	ctx, keys := r.Context(), s.cfg.Keys
	id, err := s.masterKey(r)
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
	return s.describeKey(ctx, k, err)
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

func (s *Server) deleteMasterKey(r *http.Request) (any, error) {
	days, err := deletionDays(r)
	if err != nil {
		return nil, err
	}
	id, err := s.masterKey(r)
	if err != nil {
		return nil, err
	}
	k, err := s.cfg.Keys.Delete(r.Context(), id, time.Duration(days)*24*time.Hour)
	return s.describeKey(r.Context(), k, err)
}
