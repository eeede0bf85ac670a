package client

import (
	"context"
	"time"
)

// PathUsage returns the space that a path in a filesystem uses, and its limits.
func (c *Client) PathUsage(ctx context.Context, fs, path string) (*PathUsage, error) {
	return fetch[PathUsage](ctx, c, newRequest("GET /v1/files/{fs}/space", fs).param("path", path))
}

// ListDirectoryUsage returns the space that each subdirectory of a path uses, largest first. It
// looks at the first 10,000 entries of the path, and at most 500 subdirectories.
func (c *Client) ListDirectoryUsage(ctx context.Context, fs, path string) (*DirectoryUsage, error) {
	return fetch[DirectoryUsage](ctx, c, newRequest("GET /v1/files/{fs}/directories", fs).param("path", path))
}

// ListUserUsage returns the space that each user's files use, and the users' limits.
func (c *Client) ListUserUsage(ctx context.Context, fs string) ([]UserUsage, error) {
	return list[UserUsage](ctx, c, newRequest("GET /v1/files/{fs}/users", fs))
}

// UpdateFileLimits changes the quota of a directory or a user.
func (c *Client) UpdateFileLimits(ctx context.Context, fs string, update FileLimitsUpdate) error {
	return c.exec(ctx, newRequest("PATCH /v1/files/{fs}/limits", fs).json(update))
}

// ListTrash returns the removed files of a filesystem that can be restored.
func (c *Client) ListTrash(ctx context.Context, fs string) ([]TrashEntry, error) {
	return list[TrashEntry](ctx, c, newRequest("GET /v1/files/{fs}/trash", fs))
}

// EmptyTrash permanently deletes the files in a filesystem's trash.
func (c *Client) EmptyTrash(ctx context.Context, fs string) error {
	return c.exec(ctx, newRequest("DELETE /v1/files/{fs}/trash", fs))
}

// RestoreFile restores a file or directory from the trash. Config.Timeout does not apply.
func (c *Client) RestoreFile(ctx context.Context, fs string, req RestoreFileRequest) (*RestoredFiles, error) {
	return fetch[RestoredFiles](ctx, c, newRequest("POST /v1/files/{fs}/restore", fs).param("partial", req.Partial).json(req).unbounded())
}

// ListFilesystemSnapshots returns the snapshots of a filesystem.
func (c *Client) ListFilesystemSnapshots(ctx context.Context, fs string) ([]FilesystemSnapshot, error) {
	return list[FilesystemSnapshot](ctx, c, newRequest("GET /v1/files/{fs}/snapshots", fs))
}

// CreateFilesystemSnapshot takes a snapshot of a filesystem.
func (c *Client) CreateFilesystemSnapshot(ctx context.Context, fs string, req CreateFilesystemSnapshotRequest) (*FilesystemSnapshot, error) {
	return fetch[FilesystemSnapshot](ctx, c, newRequest("POST /v1/files/{fs}/snapshots", fs).json(req))
}

// DeleteFilesystemSnapshot deletes a snapshot of a filesystem.
func (c *Client) DeleteFilesystemSnapshot(ctx context.Context, fs, snapshot string) error {
	return c.exec(ctx, newRequest("DELETE /v1/files/{fs}/snapshots/{snapshot}", fs, snapshot))
}

// ListFilesystemBuckets returns the directories that are exposed as S3 buckets.
func (c *Client) ListFilesystemBuckets(ctx context.Context, fs string) ([]FilesystemBucket, error) {
	return list[FilesystemBucket](ctx, c, newRequest("GET /v1/files/{fs}/buckets", fs))
}

// CreateFilesystemBucket exposes a directory as an S3 bucket.
func (c *Client) CreateFilesystemBucket(ctx context.Context, fs string, req CreateFilesystemBucketRequest) (*FilesystemBucket, error) {
	return fetch[FilesystemBucket](ctx, c, newRequest("POST /v1/files/{fs}/buckets", fs).json(req))
}

// DeleteFilesystemBucket removes the bucket of a directory and keeps its files.
func (c *Client) DeleteFilesystemBucket(ctx context.Context, fs, bucket string) error {
	return c.exec(ctx, newRequest("DELETE /v1/files/{fs}/buckets/{bucket}", fs, bucket))
}

// FileLimits is the quota of a directory or a user. Zero means no limit.
type FileLimits struct {
	MaxBytes  uint64 `json:"max_bytes,omitempty"`
	MaxInodes uint64 `json:"max_inodes,omitempty"`
}

// PathUsage is the space that a path and everything below it use.
type PathUsage struct {
	Path   string `json:"path"`
	Bytes  uint64 `json:"bytes"`
	Inodes uint64 `json:"inodes"`
	FileLimits
}

// DirectoryUsage is the result of [Client.ListDirectoryUsage].
type DirectoryUsage struct {
	Directories []PathUsage `json:"directories"`
	Truncated   bool        `json:"truncated"` // there may be more
}

// UserUsage is the space that the files of one owner use.
type UserUsage struct {
	UID    uint32 `json:"uid"`
	Bytes  uint64 `json:"bytes"`
	Inodes uint64 `json:"inodes"`
	FileLimits
}

// FileLimitsUpdate changes the limits of the directory Path or of the user UID, but
// not both. A nil limit is not changed, and zero removes a limit.
type FileLimitsUpdate struct {
	Path      string  `json:"path,omitempty"`
	UID       *uint32 `json:"uid,omitempty"`
	MaxBytes  *uint64 `json:"max_bytes,omitempty"`
	MaxInodes *uint64 `json:"max_inodes,omitempty"`
}

// TrashEntry is a removed file or directory that can be restored.
type TrashEntry struct {
	ID      string    `json:"id,omitempty"` // for [RestoreFileRequest.ID]
	Path    string    `json:"path"`
	Type    string    `json:"type"`
	Bytes   uint64    `json:"bytes"`
	Removed time.Time `json:"removed"`
}

// RestoreFileRequest selects what to restore from the trash.
type RestoreFileRequest struct {
	Path string `json:"path"`
	// ID selects one [TrashEntry] of Path instead of the most recent. It cannot be combined with At.
	ID string `json:"id,omitempty"`
	// At restores everything that was deleted at or below Path since that time. Zero
	// undoes the most recent removal of Path itself.
	At     time.Time `json:"at,omitzero"`
	To     string    `json:"to,omitempty"`      // a new path to restore to; empty means Path
	DryRun bool      `json:"dry_run,omitempty"` // return the plan and change nothing
	// Authorize only checks that the caller may restore. A restore from a snapshot
	// asks so before it clones the files itself.
	Authorize bool `json:"authorize,omitempty"`
	// Partial reports names that cannot be restored in [RestoredFiles.Skipped]. Without
	// it they fail the call, after all others were restored.
	Partial bool `json:"-"`
}

// RestoredFiles is the result of a restore.
type RestoredFiles struct {
	Inodes  int            `json:"inodes"`            // names that were restored, or would be
	At      time.Time      `json:"at,omitzero"`       // deletions from this time on were undone
	Plan    []RestoredName `json:"plan,omitempty"`    // of a dry run: the names to restore
	Skipped []RestoredName `json:"skipped,omitempty"` // names that cannot be restored
	// Left counts other deletions below the path, which stay in the trash: earlier ones,
	// other versions of a name, and temporary files.
	Left int `json:"left,omitempty"`
	// Uncertain lists names that are restored although they may have been deleted before the
	// removal began: their process is unknown, and a pause or a listing followed them. They
	// never fail the call.
	Uncertain []RestoredName `json:"uncertain,omitempty"`
	// Guessed is set if a deleting process is unknown. Names that were deleted right before
	// the removal may then be restored without being listed.
	Guessed bool `json:"guessed,omitempty"`
}

// RestoredName is a name that a restore brings back or skips.
type RestoredName struct {
	Path   string `json:"path"`
	Type   string `json:"type"`
	Bytes  uint64 `json:"bytes"`
	Reason string `json:"reason,omitempty"` // why it is skipped, or when an uncertain one was deleted
	// Source is set for a name that stays in the trash because it may not belong to the
	// restore. A restore of this path to a new one fetches it.
	Source string `json:"source,omitempty"`
}

// FilesystemSnapshot is a point-in-time copy of a filesystem. Bytes and Inodes are
// the filesystem's at that time; the snapshot shares unchanged data with it.
type FilesystemSnapshot struct {
	Name    string    `json:"name"` // of its directory in .snapshots
	Created time.Time `json:"created"`
	Bytes   uint64    `json:"bytes"`
	Inodes  uint64    `json:"inodes"`
}

// CreateFilesystemSnapshotRequest describes a new snapshot of a filesystem.
type CreateFilesystemSnapshotRequest struct {
	Name string `json:"name,omitempty"` // empty means the current time
}

// FilesystemBucket is a directory that is exposed as an S3 bucket. S3 requests act
// on the files as UID and GID.
type FilesystemBucket struct {
	Bucket  string    `json:"bucket"`
	Path    string    `json:"path"` // empty if the directory was removed
	UID     uint32    `json:"uid"`
	GID     uint32    `json:"gid"`
	Created time.Time `json:"created"`
}

// CreateFilesystemBucketRequest describes a new [FilesystemBucket]. Set both UID and
// GID, or neither to use those of the directory.
type CreateFilesystemBucketRequest struct {
	Bucket string  `json:"bucket"`
	Path   string  `json:"path"`
	UID    *uint32 `json:"uid,omitempty"`
	GID    *uint32 `json:"gid,omitempty"`
}
