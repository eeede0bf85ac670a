package client

import (
	"context"
	"strconv"
	"time"
)

// ListKMSKeys returns the KMS keys of an account, or of all accounts. An empty
// account selects all.
func (c *Client) ListKMSKeys(ctx context.Context, account string) ([]KMSKey, error) {
	return list[KMSKey](ctx, c, newRequest("GET /v1/keys").param("account", account))
}

// CreateKMSKey creates a KMS key. An empty account means the root account.
func (c *Client) CreateKMSKey(ctx context.Context, account string, req CreateKMSKeyRequest) (*KMSKey, error) {
	return fetch[KMSKey](ctx, c, newRequest("POST /v1/keys").param("account", account).json(req))
}

// EnableKMSKey enables a key and cancels its scheduled deletion. Here and in the
// other calls on KMS keys, key is an ID, an ARN or an alias in the account, and an
// empty account means the root account.
func (c *Client) EnableKMSKey(ctx context.Context, account, key string) (*KMSKey, error) {
	return fetch[KMSKey](ctx, c, newRequest("POST /v1/keys/{key}/enable", key).param("account", account))
}

// DisableKMSKey disables a key.
func (c *Client) DisableKMSKey(ctx context.Context, account, key string) (*KMSKey, error) {
	return fetch[KMSKey](ctx, c, newRequest("POST /v1/keys/{key}/disable", key).param("account", account))
}

// RotateKMSKey adds a new version of a key's material.
func (c *Client) RotateKMSKey(ctx context.Context, account, key string) (*KMSKey, error) {
	return fetch[KMSKey](ctx, c, newRequest("POST /v1/keys/{key}/rotate", key).param("account", account))
}

// ResetKMSKeyPolicy restores the default policy of a key.
func (c *Client) ResetKMSKeyPolicy(ctx context.Context, account, key string) (*KMSKey, error) {
	return fetch[KMSKey](ctx, c, newRequest("POST /v1/keys/{key}/reset-policy", key).param("account", account))
}

// DeleteKMSKey schedules the deletion of a key after a number of days. Data that is
// encrypted under the key is unreadable afterwards.
func (c *Client) DeleteKMSKey(ctx context.Context, account, key string, days int) (*KMSKey, error) {
	return fetch[KMSKey](ctx, c, newRequest("DELETE /v1/keys/{key}", key).param("account", account).param("days", strconv.Itoa(days)))
}

// KMSKey is a key that wraps data keys.
type KMSKey struct {
	ID string `json:"id"`
	// Account is the owner's name, or its ID if the account was deleted. It is empty
	// for the cluster's own key.
	Account  string     `json:"account,omitempty"`
	Aliases  []string   `json:"aliases"`
	State    string     `json:"state"`    // enabled, disabled or "pending deletion"
	Versions int        `json:"versions"` // the number of rotations plus one
	Version  uint32     `json:"version"`  // the number of the newest version
	RootKey  string     `json:"root_key"` // the root key that encrypts its material
	Created  time.Time  `json:"created"`
	Deletion *time.Time `json:"deletion,omitempty"` // when it will be deleted
	// Hidden says that the caller may not describe the key. Only ID, Account, Aliases and RootKey are set.
	Hidden bool `json:"hidden,omitempty"`
}

// CreateKMSKeyRequest describes a new KMS key.
type CreateKMSKeyRequest struct {
	Alias string `json:"alias,omitempty"`
}
