package client

import (
	"context"
	"io"
	"net/http"
	"time"
)

// ImportIAM makes an account's users, groups and policies below a path equal to those of the
// request. It can be repeated. Only ctx bounds the call.
func (c *Client) ImportIAM(ctx context.Context, req ImportIAMRequest) (*IAMImport, error) {
	return fetch[IAMImport](ctx, c, newRequest("POST /v1/iam/import").json(req).unbounded())
}

// SendS3 sends an S3 request as the root user of an account. It returns S3's response whatever
// its status, and the caller closes the body. Only ctx bounds the call.
func (c *Client) SendS3(ctx context.Context, req S3Request) (*http.Response, error) {
	r := newRequest("POST /v1/s3").param("account", req.Account).param("method", req.Method).param("target", req.Target)
	if req.Header != nil {
		r.header = req.Header
	}
	out, err := c.build(ctx, r)
	if err != nil {
		return nil, err
	}
	if req.Size > 0 {
		out.Body = io.NopCloser(req.Body)
		out.GetBody = nil
		out.ContentLength = req.Size
	}
	resp, err := c.http.Do(out)
	if err != nil {
		return nil, c.interrupted(ctx, err)
	}
	if resp.Header.Get("X-Amz-Request-Id") == "" {
		defer resp.Body.Close()
		return nil, c.refusal(ctx, r, resp)
	}
	return resp, nil
}

// S3Request is an unsigned S3 request that addresses its bucket by path.
type S3Request struct {
	Account string // empty: root
	Method  string
	Target  string // the encoded path and query, such as "/photos/a%20b?tagging"
	Header  http.Header
	Body    io.Reader
	Size    int64 // of Body
}

// ImportIAMRequest has the users, groups and policies of another store.
type ImportIAMRequest struct {
	Account string `json:"account"` // empty: root
	// Path is the IAM path of all entities, such as "/migrated/minio:9000/". Users below it that
	// are not in the request lose their access keys.
	Path   string `json:"path"`
	DryRun bool   `json:"dry_run"`
	// KeepEdits leaves the entities alone that were changed after their import, and deleted users deleted.
	KeepEdits bool `json:"keep_edits,omitempty"`
	// ListChanges asks for [IAMImport.Changed].
	ListChanges bool `json:"list_changes,omitempty"`
	// ListHolders names one of Policies, and asks for [IAMImport.Holders].
	ListHolders string `json:"list_holders,omitempty"`
	// NoDelete keeps the access keys that only an earlier import had.
	NoDelete bool             `json:"no_delete,omitempty"`
	Policies []ImportedPolicy `json:"policies"`
	Groups   []ImportedGroup  `json:"groups"`
	Users    []ImportedUser   `json:"users"`
}

// ImportedPolicy is a managed policy.
type ImportedPolicy struct {
	Name     string `json:"name"`
	Document string `json:"document"`
}

// ImportedGroup is a group with the names of its policies.
type ImportedGroup struct {
	Name     string   `json:"name"`
	Policies []string `json:"policies"`
}

// ImportedUser is a user with the names of its policies and groups.
type ImportedUser struct {
	Name     string        `json:"name"`
	Policies []string      `json:"policies"`
	Groups   []string      `json:"groups"`
	Keys     []ImportedKey `json:"keys"`
}

// ImportedKey is an access key of a user.
type ImportedKey struct {
	ID       string    `json:"id"`
	Secret   string    `json:"secret"`
	Inactive bool      `json:"inactive"`
	Expires  time.Time `json:"expires,omitzero"`
	// Policy, if set, is a document that must allow a request in addition to the user's policies.
	Policy string `json:"policy,omitempty"`
}

// IAMImport counts what [Client.ImportIAM] imported, and lists what it left out.
type IAMImport struct {
	Users    int             `json:"users"`
	Groups   int             `json:"groups"`
	Policies int             `json:"policies"`
	Revoked  int             `json:"revoked"` // users of an earlier import that lost their keys
	Skipped  []SkippedEntity `json:"skipped"`

	// Earlier is how many users of earlier imports had keys.
	Earlier int `json:"earlier,omitempty"`
	// Kept is how many keys stay because of [ImportIAMRequest.NoDelete].
	Kept int `json:"kept,omitempty"`
	// Renamed are the entities whose names IAM does not allow.
	Renamed []RenamedEntity `json:"renamed,omitempty"`
	// Edited are the entities, such as "user ann", that stay as somebody changed them after an earlier import.
	Edited []string `json:"edited,omitempty"`
	// Changed are the entities that the import adds or changes, if the request asks for them.
	Changed []string `json:"changed,omitempty"`
	// Holders says for each user below the path that has keys whether [ImportIAMRequest.ListHolders] is attached to it.
	Holders map[string]bool `json:"holders,omitempty"`
}

// RenamedEntity is a user, group or policy that was imported under another name.
type RenamedEntity struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	As   string `json:"as"`
}

// SkippedEntity is a user, group or policy that was not imported.
type SkippedEntity struct {
	Kind   string `json:"kind"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
}
