package client

import "context"

// ListShares returns the shares of a filesystem.
func (c *Client) ListShares(ctx context.Context, fs string) ([]Share, error) {
	return list[Share](ctx, c, newRequest("GET /v1/files/{fs}/shares", fs))
}

// CreateShare creates a top-level directory with a quota and an access point. If the share exists,
// it returns it unchanged. It can be repeated after any failure. Only ctx bounds the call.
func (c *Client) CreateShare(ctx context.Context, fs string, req CreateShareRequest) (*Share, error) {
	return fetch[Share](ctx, c, newRequest("POST /v1/files/{fs}/shares", fs).json(req).unbounded())
}

// DeleteShare deletes a share with all its files, and succeeds if there is none. It can be
// repeated after any failure. Only ctx bounds the call.
func (c *Client) DeleteShare(ctx context.Context, fs, share string) error {
	return c.exec(ctx, newRequest("DELETE /v1/files/{fs}/shares/{share}", fs, share).unbounded())
}

// DeleteUnusedShare deletes a share unless it is mounted. The error is then [KindConflict].
func (c *Client) DeleteUnusedShare(ctx context.Context, fs, share string) error {
	return c.exec(ctx, newRequest("DELETE /v1/files/{fs}/shares/{share}", fs, share).param("if_unused", true).unbounded())
}

// Share is a top-level directory of a filesystem that has its own access point.
// [Client.PathUsage] and [Client.UpdateFileLimits] read and change its quota.
type Share struct {
	Name        string `json:"name"` // of the directory
	AccessPoint string `json:"access_point"`
	Origin      string `json:"origin,omitempty"`
}

// CreateShareRequest describes a new [Share].
type CreateShareRequest struct {
	Name     string `json:"name"`
	MaxBytes uint64 `json:"max_bytes,omitempty"` // its quota; 0 means none
	// From is a directory in a snapshot whose content the share starts with. Within one
	// filesystem the data is shared, and otherwise it is copied.
	From *SnapshotPath `json:"from,omitempty"`
	// Origin is any text of up to 256 bytes, by which a caller recognizes its own request.
	Origin string `json:"origin,omitempty"`
}

// SnapshotPath is a path in a snapshot of a filesystem.
type SnapshotPath struct {
	Filesystem string `json:"filesystem"`
	Snapshot   string `json:"snapshot"`
	Path       string `json:"path"`
}
