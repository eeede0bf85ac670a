package admin

import (
	"context"
	"net/http"
	"time"

	"cairn/iam"
	"cairn/store"
)

// User is an account, under the name that this API has for it.
type User struct {
	Name        string    `json:"name"`
	CanonicalID string    `json:"canonical_id"`
	AccountID   string    `json:"account_id"` // as policies and S3 Control name the user
	Created     time.Time `json:"created"`
	Removing    bool      `json:"removing"` // refused; a removal was begun and not finished
}

// Key is an access key. The secret is there only in the answer that makes it.
type Key struct {
	ID      string    `json:"access_key_id"`
	User    string    `json:"user"`
	Secret  string    `json:"secret_access_key,omitempty"`
	Created time.Time `json:"created"`
}

func userOf(u iam.Account) User {
	return User{Name: u.Name, CanonicalID: u.CanonicalID, AccountID: iam.AccountID(u.CanonicalID), Created: u.Created.Std(), Removing: u.Removing}
}

func keyOf(k iam.Key) Key {
	return Key{ID: k.ID, User: k.Account, Secret: k.Secret, Created: k.Created.Std()}
}

func (s *Server) users(r *http.Request) (any, error) {
	list, err := s.cfg.IAM.Accounts(r.Context())
	out := []User{}
	for _, u := range list {
		out = append(out, userOf(u))
	}
	return out, err
}

// nameBody is the request that names an account.
type nameBody struct {
	Name string `json:"name"`
}

func (s *Server) addUser(r *http.Request) (any, error) {
	var body nameBody
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	u, err := s.cfg.IAM.CreateAccount(r.Context(), body.Name)
	return userOf(u), err
}

func (s *Server) removeUser(r *http.Request) (any, error) {
	ctx, name := r.Context(), r.PathValue("name")
	a, err := s.cfg.IAM.Find(ctx, name)
	if err == nil {
		err = s.ownsNoVolumes(ctx, a)
	}
	if err != nil {
		return nil, err
	}
	return OK{true}, s.cfg.Keys.RemoveOwner(ctx, a.CanonicalID, func() error { return s.cfg.IAM.RemoveAccount(ctx, name) })
}

// ownsNoVolumes refuses the removal of an account that owns volumes or snapshots: nobody
// but the operator could use them any more.
func (s *Server) ownsNoVolumes(ctx context.Context, a iam.Account) error {
	c, err := s.volumes()
	if err != nil {
		return err
	}
	if some, err := c.OwnsSome(ctx, a.CanonicalID); err != nil || !some {
		return err
	}
	return &store.Error{Op: "remove account", Kind: store.KindNotEmpty, Resource: a.Name, Hint: "delete the account's volumes and snapshots first"}
}

func (s *Server) keys(r *http.Request) (any, error) {
	list, err := s.cfg.IAM.Keys(r.Context(), r.URL.Query().Get("user"))
	out := []Key{}
	for _, k := range list {
		out = append(out, keyOf(k))
	}
	return out, err
}

// keyBody is the request for a new access key or MFA device.
type keyBody struct {
	User string `json:"user"`
}

func (s *Server) addKey(r *http.Request) (any, error) {
	var body keyBody
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	k, err := s.cfg.IAM.CreateKey(r.Context(), body.User)
	return keyOf(k), err
}

func (s *Server) removeKey(r *http.Request) (any, error) {
	return OK{true}, s.cfg.IAM.RemoveKey(r.Context(), r.PathValue("id"))
}

// Device is an MFA device, in the answer that makes it.
type Device struct {
	Serial string `json:"serial"`
	User   string `json:"user"`
	Seed   string `json:"seed"`
}

func (s *Server) addDevice(r *http.Request) (any, error) {
	var body keyBody
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	d, err := s.cfg.IAM.CreateDevice(r.Context(), body.User)
	return Device{Serial: d.Serial, User: d.Account, Seed: d.Seed}, err
}

func (s *Server) removeDevice(r *http.Request) (any, error) {
	return OK{true}, s.cfg.IAM.RemoveDevice(r.Context(), r.PathValue("user"))
}
