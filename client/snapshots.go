package client

import (
	"context"
	"time"
)

// ListSnapshots returns the snapshots of a volume, or of all volumes. An empty
// volume selects all.
func (c *Client) ListSnapshots(ctx context.Context, volume string) ([]Snapshot, error) {
	return list[Snapshot](ctx, c, newRequest("GET /v1/snapshots").param("volume", volume))
}

// CreateSnapshot takes a snapshot of a volume. The server waits up to 20 seconds for
// it to complete, and otherwise returns it in state pending.
func (c *Client) CreateSnapshot(ctx context.Context, volume string, req CreateSnapshotRequest) (*Snapshot, error) {
	return fetch[Snapshot](ctx, c, newRequest("POST /v1/volumes/{volume}/snapshots", volume).json(req))
}

// DeleteSnapshot deletes a snapshot or moves it to the recycle bin.
func (c *Client) DeleteSnapshot(ctx context.Context, id string, opts DeleteSnapshotOptions) error {
	return c.exec(ctx, newRequest("DELETE /v1/snapshots/{id}", id).param("keep_days", opts.KeepDays))
}

// RestoreSnapshot takes a snapshot out of the recycle bin.
func (c *Client) RestoreSnapshot(ctx context.Context, id string) error {
	return c.exec(ctx, newRequest("POST /v1/snapshots/{id}/restore", id))
}

// ListSchedules returns the snapshot schedules.
func (c *Client) ListSchedules(ctx context.Context) ([]Schedule, error) {
	return list[Schedule](ctx, c, newRequest("GET /v1/schedules"))
}

// CreateSchedule adds a snapshot schedule.
func (c *Client) CreateSchedule(ctx context.Context, schedule Schedule) (*Schedule, error) {
	return fetch[Schedule](ctx, c, newRequest("POST /v1/schedules").json(schedule))
}

// DeleteSchedule deletes a snapshot schedule.
func (c *Client) DeleteSchedule(ctx context.Context, name string) error {
	return c.exec(ctx, newRequest("DELETE /v1/schedules/{name}", name))
}

// ListRetentionRules returns the rules of the recycle bin.
func (c *Client) ListRetentionRules(ctx context.Context) ([]RetentionRule, error) {
	return list[RetentionRule](ctx, c, newRequest("GET /v1/retentions"))
}

// CreateRetentionRule adds a rule to the recycle bin.
func (c *Client) CreateRetentionRule(ctx context.Context, rule RetentionRule) (*RetentionRule, error) {
	return fetch[RetentionRule](ctx, c, newRequest("POST /v1/retentions").json(rule))
}

// DeleteRetentionRule deletes a rule of the recycle bin.
func (c *Client) DeleteRetentionRule(ctx context.Context, name string) error {
	return c.exec(ctx, newRequest("DELETE /v1/retentions/{name}", name))
}

// Snapshot is a point-in-time copy of a volume.
type Snapshot struct {
	ID          string            `json:"id"`
	Name        string            `json:"snapshot_name,omitempty"` // its tag Name
	Volume      string            `json:"volume"`                  // the source volume's ID
	VolumeName  string            `json:"name,omitempty"`          // the source volume's name, if it has one
	Account     string            `json:"account"`
	State       string            `json:"state"`              // pending, completed, error or recoverable (in the recycle bin)
	Progress    int               `json:"progress,omitempty"` // percent copied, for a pending copy
	Problem     string            `json:"problem,omitempty"`  // the cause of state error
	SizeGiB     uint32            `json:"size_gib"`
	DataBytes   int64             `json:"data_bytes"`    // excluding zero ranges
	Key         string            `json:"key,omitempty"` // the KMS key; empty if not encrypted
	Description string            `json:"description,omitempty"`
	Created     time.Time         `json:"created"`
	Until       *time.Time        `json:"until,omitempty"` // when the recycle bin deletes it
	Tags        map[string]string `json:"tags"`
}

// CreateSnapshotRequest describes a new snapshot.
type CreateSnapshotRequest struct {
	// Name must differ from those of the volume's other snapshots. "VOLUME@NAME" then works
	// wherever a snapshot's ID does.
	Name        string            `json:"name,omitempty"`
	Description string            `json:"description,omitempty"`
	Tags        map[string]string `json:"tags,omitempty"`
}

// DeleteSnapshotOptions are the options of [Client.DeleteSnapshot].
type DeleteSnapshotOptions struct {
	KeepDays uint32 // days in the recycle bin; retention rules also apply
}

// Schedule takes periodic snapshots of all volumes with a tag and deletes old ones.
// Set either Keep or KeepForHours.
type Schedule struct {
	Name         string `json:"name"`
	TagKey       string `json:"tag_key"`
	TagValue     string `json:"tag_value"`
	EveryHours   int    `json:"every_hours"`
	Keep         int    `json:"keep,omitempty"` // snapshots to keep per volume
	KeepForHours int    `json:"keep_for_hours,omitempty"`
}

// RetentionRule keeps deleted volumes and snapshots with a tag in the recycle bin.
// A rule without TagKey applies to all of them.
type RetentionRule struct {
	Name     string `json:"name"`
	TagKey   string `json:"tag_key,omitempty"`
	TagValue string `json:"tag_value,omitempty"`
	Days     uint32 `json:"days"`
}
