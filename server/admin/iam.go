package admin

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/iamapi"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

func accountOf(u iam.Account) client.Account {
	return client.Account{Name: u.Name, CanonicalID: u.CanonicalID, AccountID: iam.AccountID(u.CanonicalID), Created: u.Created.Std(), Removing: u.Removing}
}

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

func (h accountHandler) accounts(r *http.Request) (any, error) {
	list, err := h.users.Accounts(r.Context())
	out := []client.Account{}
	for _, u := range list {
		if inScope(r, u.CanonicalID) {
			out = append(out, accountOf(u))
		}
	}
	return out, err
}

// nameBody is the request that names an account.
type nameBody struct {
	Name string `json:"name"`
}

func (h accountHandler) addAccount(r *http.Request, body nameBody) (any, error) {
	u, err := h.users.CreateAccount(r.Context(), body.Name)
	return accountOf(u), err
}

func (h accountHandler) removeAccount(r *http.Request) (any, error) {
	ctx, name := r.Context(), r.PathValue("name")
	a, err := h.users.Find(ctx, name)
	if err == nil {
		err = h.ownsNoVolumes(ctx, a)
	}
	if err != nil {
		return nil, err
	}
	return OK{true}, h.keys.RemoveOwner(ctx, a.CanonicalID, func() error { return h.users.RemoveAccount(ctx, name) })
}

// ownsNoVolumes refuses the removal of an account that owns volumes or snapshots: nobody
// but the operator could use them any more.
func (h accountHandler) ownsNoVolumes(ctx context.Context, a iam.Account) error {
	c, err := h.volumes.get()
	if err != nil {
		return err
	}
	if some, err := c.OwnsSome(ctx, a.CanonicalID); err != nil || !some {
		return err
	}
	return &store.Error{Op: "remove account", Kind: store.KindNotEmpty, Resource: a.Name, Hint: "delete the account's volumes and snapshots first"}
}

// accessKeyHandler serves access keys and MFA devices.
type accessKeyHandler struct{ users *iam.Service }

func (h accessKeyHandler) listKeys(r *http.Request) (any, error) {
	list, err := h.users.Keys(r.Context(), r.URL.Query().Get("account"))
	if err != nil {
		return nil, err
	}
	return recordingOf(r).check.visibleKeys(viewsOf(list, keyOf))
}

// keyBody is the request for a new access key or MFA device.
type keyBody struct {
	Account string `json:"account"`
}

func (h accessKeyHandler) addKey(r *http.Request, body keyBody) (any, error) {
	k, err := h.users.CreateKey(r.Context(), body.Account)
	return keyOf(&k), err
}

func (h accessKeyHandler) importKey(r *http.Request, req client.ImportAccessKeyRequest) (any, error) {
	if req.Account == iam.RootAccount && strings.HasPrefix(req.ID, iamapi.TokenKeyPrefix) {
		return nil, &store.Error{
			Op: "import access key", Kind: store.KindInvalid,
			Hint: "IDs that begin with " + iamapi.TokenKeyPrefix + " are reserved for the nodes' admin tokens; choose another ID",
		}
	}
	k, err := h.users.AddKey(r.Context(), req.Account, req.ID, req.Secret)
	k.Secret = ""
	return keyOf(&k), err
}

func (h accessKeyHandler) removeKey(r *http.Request) (any, error) {
	return OK{true}, h.users.RemoveKey(r.Context(), r.PathValue("id"))
}

func (h accessKeyHandler) addDevice(r *http.Request, body keyBody) (any, error) {
	d, err := h.users.CreateDevice(r.Context(), body.Account)
	return client.MFADevice{Serial: d.Serial, Account: d.Account, Seed: d.Seed}, err
}

func (h accessKeyHandler) removeDevice(r *http.Request) (any, error) {
	return OK{true}, h.users.RemoveDevice(r.Context(), r.PathValue("account"))
}
