package client

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"net/http"
	"time"
)

// BackupStored records that a backup has just been stored, so that [Client.Doctor] knows its age.
func (c *Client) BackupStored(ctx context.Context) error {
	return c.exec(ctx, newRequest("POST /v1/backup/stored"))
}

// Backup streams an encrypted backup of all metadata. It calls put for each object,
// and put must store the objects in that order. The backup is complete only if
// Backup returns a manifest. Only ctx bounds the call.
func (c *Client) Backup(ctx context.Context, put func(BackupObject) error) (*BackupManifest, error) {
	type line struct {
		Object   *BackupObject   `json:"object"`
		Manifest *BackupManifest `json:"manifest"`
	}
	var manifest *BackupManifest
	r := newRequest("POST /v1/backup")
	err := stream(ctx, c, r, func(l line) (done bool, err error) {
		manifest = l.Manifest
		if manifest != nil {
			return true, nil
		}
		// Callers use the name as a path, so it must not lead out of their directory.
		if l.Object == nil || !fs.ValidPath(l.Object.Name) {
			return false, c.unexpected(r, http.StatusOK, errors.New("not a backup"))
		}
		return false, put(*l.Object)
	})
	return manifest, err
}

// CheckRestore finds metadata that refers to unreadable blobs, as a restore can leave.
// If progress is not nil, it receives the results so far from time to time. Only
// ctx bounds the call.
func (c *Client) CheckRestore(ctx context.Context, progress func(RestoreCheck)) (*RestoreCheck, error) {
	sum := RestoreCheck{Dangling: []DanglingReference{}}
	err := stream(ctx, c, newRequest("POST /v1/restore/check"), func(l RestoreCheck) (done bool, err error) {
		l.Dangling = append(sum.Dangling, l.Dangling...)
		l.Impaired = append(sum.Impaired, l.Impaired...)
		sum = l
		if progress != nil {
			progress(sum)
		}
		return sum.Groups > 0 && sum.GroupsDone == sum.Groups, nil
	})
	if err != nil {
		return nil, err
	}
	return &sum, nil
}

// AcceptRestore resumes garbage collection, which a restore suspends.
func (c *Client) AcceptRestore(ctx context.Context) error {
	return c.exec(ctx, newRequest("POST /v1/restore/accept"))
}

// stream passes each line of a newline-delimited JSON response to visit, until visit
// reports the last one. A response that ends earlier was cut off.
func stream[T any](ctx context.Context, c *Client, r *request, visit func(T) (done bool, err error)) error {
	return c.send(ctx, r.unbounded(), func(resp *http.Response) error {
		for lines := json.NewDecoder(resp.Body); ; {
			var (
				raw     json.RawMessage
				line    T
				failure struct {
					Error *Error `json:"error"`
				}
			)
			if err := lines.Decode(&raw); err != nil {
				if _, malformed := errors.AsType[*json.SyntaxError](err); malformed {
					return c.unexpected(r, resp.StatusCode, err)
				}
				return c.interrupted(ctx, err)
			}
			if err := errors.Join(json.Unmarshal(raw, &failure), json.Unmarshal(raw, &line)); err != nil {
				return c.unexpected(r, resp.StatusCode, err)
			}
			if failure.Error != nil {
				failure.Error.StatusCode = resp.StatusCode
				return failure.Error
			}
			if done, err := visit(line); done || err != nil {
				return err
			}
		}
	})
}

// BackupObject is one file of a metadata backup.
type BackupObject struct {
	Name       string `json:"name"` // a relative, slash-separated path
	Data       []byte `json:"data"`
	GroupsDone int    `json:"done"` // Raft groups backed up so far
	Groups     int    `json:"groups"`
}

// BackupManifest describes a complete metadata backup.
type BackupManifest struct {
	ID      string        `json:"id"`
	Cluster string        `json:"cluster"` // the cluster's ID in hex
	Taken   time.Time     `json:"taken"`
	Groups  []BackupGroup `json:"groups"`
}

// BackupGroup is the part of a backup that holds one Raft group.
type BackupGroup struct {
	ID        uint32 `json:"id"`
	UnixMilli int64  `json:"time_ms"` // the group's clock when it was backed up
	Pages     int    `json:"pages"`
	Rows      int64  `json:"rows"` // key-value pairs
}

// RestoreCheck is the progress and result of [Client.CheckRestore].
type RestoreCheck struct {
	GroupsDone int                 `json:"groups_done"`
	Groups     int                 `json:"groups"`
	References int64               `json:"refs"` // blob references checked
	Dangling   []DanglingReference `json:"dangling"`
	// Impaired are the volumes that were opened again and may lack their last writes.
	Impaired []string `json:"impaired_volumes,omitempty"`
}

// DanglingReference is metadata that refers to a blob that cannot be read, or a volume whose
// journal cannot be. The latter has no Blob.
type DanglingReference struct {
	Container string `json:"in"`   // a bucket, a filesystem, or a volume with its snapshots and clones
	Item      string `json:"what"` // the object, file or range in the container
	Blob      string `json:"blob"` // the item's first unreadable blob
	Gone      bool   `json:"gone"` // every disk that should hold the blob responded without it
	Error     string `json:"error"`
}
