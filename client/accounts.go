package client

import (
	"context"
	"time"
)

// ListAccounts returns all accounts.
func (c *Client) ListAccounts(ctx context.Context) ([]Account, error) {
	return list[Account](ctx, c, newRequest("GET /v1/iam/accounts"))
}

// CreateAccount creates an account.
func (c *Client) CreateAccount(ctx context.Context, name string) (*Account, error) {
	return fetch[Account](ctx, c, newRequest("POST /v1/iam/accounts").json(map[string]string{"name": name}))
}

// DeleteAccount deletes an account.
func (c *Client) DeleteAccount(ctx context.Context, account string) error {
	return c.exec(ctx, newRequest("DELETE /v1/iam/accounts/{name}", account))
}

// GetQuota returns the quota of an account.
func (c *Client) GetQuota(ctx context.Context, account string) (*Quota, error) {
	return fetch[Quota](ctx, c, newRequest("GET /v1/iam/accounts/{name}/quota", account))
}

// UpdateQuota changes the given limits of an account and returns the new quota.
func (c *Client) UpdateQuota(ctx context.Context, account string, update QuotaUpdate) (*Quota, error) {
	return fetch[Quota](ctx, c, newRequest("PATCH /v1/iam/accounts/{name}/quota", account).json(update))
}

// AccountUsage returns what an account stores, in the fields of a quota. It reads
// the metadata of all the account's objects, so only ctx bounds the call.
func (c *Client) AccountUsage(ctx context.Context, account string) (*Quota, error) {
	return fetch[Quota](ctx, c, newRequest("GET /v1/iam/accounts/{name}/usage", account).unbounded())
}

// ListAccessKeys returns the access keys of an account, or of all accounts. An
// empty account selects all.
func (c *Client) ListAccessKeys(ctx context.Context, account string) ([]AccessKey, error) {
	return list[AccessKey](ctx, c, newRequest("GET /v1/iam/keys").param("account", account))
}

// CreateAccessKey creates an access key for an account. No other call returns the
// secret.
func (c *Client) CreateAccessKey(ctx context.Context, account string) (*AccessKey, error) {
	return fetch[AccessKey](ctx, c, newRequest("POST /v1/iam/keys").json(map[string]string{"account": account}))
}

// ImportAccessKeyRequest is an existing access key, such as one from another store.
type ImportAccessKeyRequest struct {
	Account string `json:"account"`
	ID      string `json:"access_key_id"`     // 3 to 128 printable ASCII characters, without "/", "," and space
	Secret  string `json:"secret_access_key"` // 8 to 128 bytes
}

// ImportAccessKey gives an account an access key with a chosen ID and secret.
func (c *Client) ImportAccessKey(ctx context.Context, req ImportAccessKeyRequest) (*AccessKey, error) {
	return fetch[AccessKey](ctx, c, newRequest("POST /v1/iam/keys/import").json(req))
}

// DeleteAccessKey deletes an access key.
func (c *Client) DeleteAccessKey(ctx context.Context, id string) error {
	return c.exec(ctx, newRequest("DELETE /v1/iam/keys/{id}", id))
}

// CreateMFADevice creates the virtual MFA device of an account. No other call
// returns the seed.
func (c *Client) CreateMFADevice(ctx context.Context, account string) (*MFADevice, error) {
	return fetch[MFADevice](ctx, c, newRequest("POST /v1/iam/mfa").json(map[string]string{"account": account}))
}

// DeleteMFADevice deletes the MFA device of an account.
func (c *Client) DeleteMFADevice(ctx context.Context, account string) error {
	return c.exec(ctx, newRequest("DELETE /v1/iam/mfa/{account}", account))
}

// Account is a tenant of the cluster.
type Account struct {
	Name        string    `json:"name"`
	CanonicalID string    `json:"canonical_id"`
	AccountID   string    `json:"account_id"` // the 12 digits used in policies and ARNs
	Created     time.Time `json:"created"`
	Removing    bool      `json:"removing"` // its deletion was interrupted; its requests are rejected
}

// Quota is the limits of an account. Zero means no limit.
type Quota struct {
	Bytes       int64 `json:"bytes,omitempty"`   // in all buckets, including noncurrent versions
	Objects     int64 `json:"objects,omitempty"` // in all buckets, including noncurrent versions
	Buckets     int64 `json:"buckets,omitempty"` // zero means one million
	Volumes     int64 `json:"volumes,omitempty"`
	VolumeBytes int64 `json:"volume_bytes,omitempty"` // the sum of the volumes' sizes
	Filesystems int64 `json:"filesystems,omitempty"`
	FileBytes   int64 `json:"file_bytes,omitempty"` // in all filesystems

	Users         int64 `json:"users,omitempty"`          // zero means 5,000
	AccessKeys    int64 `json:"access_keys,omitempty"`    // per user; zero means 2
	KMSKeys       int64 `json:"kms_keys,omitempty"`       // zero means 1,000
	SettingsBytes int64 `json:"settings_bytes,omitempty"` // per bucket; zero means 256 KiB

	// Each gateway enforces the rate limits separately.

	Requests    int64 `json:"requests,omitempty"`    // per second
	Bandwidth   int64 `json:"bandwidth,omitempty"`   // bytes per second, in and out combined
	Concurrency int64 `json:"concurrency,omitempty"` // concurrent requests
}

// QuotaUpdate changes a [Quota]. A nil field keeps the limit, and zero removes it.
type QuotaUpdate struct {
	Bytes       *int64 `json:"bytes,omitempty"`
	Objects     *int64 `json:"objects,omitempty"`
	Buckets     *int64 `json:"buckets,omitempty"`
	Volumes     *int64 `json:"volumes,omitempty"`
	VolumeBytes *int64 `json:"volume_bytes,omitempty"`
	Filesystems *int64 `json:"filesystems,omitempty"`
	FileBytes   *int64 `json:"file_bytes,omitempty"`

	Users         *int64 `json:"users,omitempty"`
	AccessKeys    *int64 `json:"access_keys,omitempty"`
	KMSKeys       *int64 `json:"kms_keys,omitempty"`
	SettingsBytes *int64 `json:"settings_bytes,omitempty"`

	Requests    *int64 `json:"requests,omitempty"`
	Bandwidth   *int64 `json:"bandwidth,omitempty"`
	Concurrency *int64 `json:"concurrency,omitempty"`
}

// AccessKey is a credential for the AWS-compatible APIs and for mounts.
type AccessKey struct {
	ID      string    `json:"access_key_id"`
	Account string    `json:"account"`
	Secret  string    `json:"secret_access_key,omitempty"` // set only by CreateAccessKey
	Created time.Time `json:"created"`

	// Owner is "root" for a key of the account's root, or "user/NAME".
	Owner    string `json:"owner"`
	Inactive bool   `json:"inactive,omitempty"`
	// LastUsed is zero if the key was never used. Of the uses within 15 minutes, only the first is recorded.
	LastUsed        time.Time `json:"last_used,omitzero"`
	LastUsedService string    `json:"last_used_service,omitempty"` // such as "s3"
	// LastUsedHidden says that the last use is left out, because the caller lacks iam:GetAccessKeyLastUsed.
	LastUsedHidden bool `json:"last_used_hidden,omitempty"`
}

// MFADevice is a virtual device that generates one-time passwords.
type MFADevice struct {
	Serial  string `json:"serial"`
	Account string `json:"account"`
	Seed    string `json:"seed"`
}
