package client

import (
	"context"
	"time"
)

// LifecycleStatus returns the running and the last lifecycle pass of a bucket.
func (c *Client) LifecycleStatus(ctx context.Context, bucket string) (*LifecycleStatus, error) {
	return fetch[LifecycleStatus](ctx, c, newRequest("GET /v1/buckets/{bucket}/lifecycle", bucket))
}

// RunLifecycle requests a lifecycle pass over a bucket without waiting for it.
func (c *Client) RunLifecycle(ctx context.Context, bucket string) (*LifecycleRun, error) {
	return fetch[LifecycleRun](ctx, c, newRequest("POST /v1/buckets/{bucket}/lifecycle/run", bucket))
}

// PreviewLifecycle returns a page of the actions that a lifecycle pass would take.
// Pass each page's Next as From until Next.Done is true.
func (c *Client) PreviewLifecycle(ctx context.Context, bucket string, req LifecyclePreviewRequest) (*LifecyclePreview, error) {
	return fetch[LifecyclePreview](ctx, c, newRequest("POST /v1/buckets/{bucket}/lifecycle/preview", bucket).json(req))
}

// LifecycleStatus is the state of a bucket's lifecycle processing.
type LifecycleStatus struct {
	Bucket  string         `json:"bucket"`
	Rules   int            `json:"rules"`         // enabled rules
	Tiered  bool           `json:"tiered"`        // passes also move objects in INTELLIGENT_TIERING
	Active  bool           `json:"active"`        // passes are scheduled
	Next    time.Time      `json:"next,omitzero"` // the start of the next scheduled pass
	Running *LifecyclePass `json:"running,omitempty"`
	Last    *LifecyclePass `json:"last,omitempty"`
	Paused  bool           `json:"paused,omitempty"` // the running pass continues at Next
	Digest  uint32         `json:"digest,omitempty"` // a checksum of the configuration that it last used
}

// LifecyclePass is one scan of a bucket that applies its lifecycle rules.
type LifecyclePass struct {
	Started     time.Time                 `json:"began"`
	Ended       time.Time                 `json:"ended,omitzero"`
	Sequence    uint64                    `json:"asked"` // the latest LifecycleRun when it started
	Cursor      LifecycleCursor           `json:"cursor,omitzero"`
	Examined    int64                     `json:"examined"`
	Actions     map[string]LifecycleCount `json:"actions,omitempty"` // by LifecycleAction.Action
	Failed      int64                     `json:"failed"`            // actions that the next pass retries
	LastFailure string                    `json:"failure,omitempty"`
}

// LifecycleCount is a number of actions and the size of the affected versions.
type LifecycleCount struct {
	Count int64 `json:"count"`
	Bytes int64 `json:"bytes"`
}

// LifecycleRun identifies a requested pass. The request is fulfilled when a pass
// with this Sequence or a higher one has ended.
type LifecycleRun struct {
	Sequence uint64 `json:"asked"`
}

// LifecycleCursor is a position in the scan of a bucket. The zero value is the
// beginning. Done and Key show progress; pass the rest back unchanged.
type LifecycleCursor struct {
	Uploads bool     `json:"uploads,omitempty"`
	Done    bool     `json:"done,omitempty"` // the scan is complete
	Prefix  string   `json:"prefix,omitempty"`
	Key     string   `json:"key,omitempty"` // the last key examined
	Version [12]byte `json:"version,omitzero"`
	Upload  [16]byte `json:"upload,omitzero"`
	Since   int64    `json:"since,omitempty"`
	Newer   int      `json:"newer,omitempty"`
}

// LifecyclePreviewRequest selects a page of a dry run.
type LifecyclePreviewRequest struct {
	At   time.Time       `json:"at,omitzero"` // the time to evaluate the rules for; zero means now
	From LifecycleCursor `json:"from"`
}

// LifecyclePreview is a page of a dry run.
type LifecyclePreview struct {
	Examined int               `json:"examined"` // versions and uploads
	Actions  []LifecycleAction `json:"actions"`
	Next     LifecycleCursor   `json:"next"`
}

// LifecycleAction is an action that is due for an object version or an upload.
type LifecycleAction struct {
	Action string `json:"action"` // expire, add-marker, remove-marker, transition, tier or abort
	Key    string `json:"key"`
	ID     string `json:"id"` // of the version or upload
	Bytes  int64  `json:"bytes"`
	To     string `json:"to,omitempty"`   // the destination class or tier
	Rule   string `json:"rule,omitempty"` // the rule's ID
}
