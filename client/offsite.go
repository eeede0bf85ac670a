package client

import (
	"context"
	"time"
)

// OffsiteStatus is the state of the off-site backup.
type OffsiteStatus struct {
	Target   string  `json:"target"`
	Interval Seconds `json:"interval_s"`
	// Since is when the first run to this target began.
	Since time.Time `json:"since,omitzero"`
	// Newest is the newest complete point; nil if there is none.
	Newest   *OffsitePoint        `json:"newest,omitempty"`
	Running  *OffsiteProgress     `json:"running,omitempty"`
	Error    string               `json:"error,omitempty"` // of the last run
	Verified *OffsiteVerification `json:"verified,omitempty"`
	// VerifyError says why the last verification could not finish.
	VerifyError string `json:"verify_error,omitempty"`
	// Vanished has the points that are gone although they have not expired. No space is freed
	// until they are back, or [Client.ForgetOffsitePoints] is called.
	Vanished []string `json:"vanished,omitempty"`
	// Missing counts the objects of all kept points that the target lacked at the last sweep.
	Missing int64 `json:"missing,omitempty"`
	// Excluded counts the resources that a tag left out of the last point. Dropped names the first of
	// those that were backed up before, until [Client.ForgetOffsiteExclusions] is called.
	Excluded int      `json:"excluded,omitempty"`
	Dropped  []string `json:"dropped,omitempty"`
	// KitShown reports whether anybody has asked for the recovery kit.
	KitShown bool `json:"kit_shown"`
}

// OffsitePoint is a state of the cluster that can be restored.
type OffsitePoint struct {
	ID string `json:"id"`
	// Folder is where the target has the points of one cluster and restore generation.
	Folder   string    `json:"folder"`
	Taken    time.Time `json:"taken"`
	Complete bool      `json:"complete"`
	// Bytes is the size of all objects that the point keeps, most of which it shares with others.
	Bytes     int64    `json:"bytes"`
	SentBytes int64    `json:"sent_bytes"`
	Excluded  []string `json:"excluded,omitempty"`
	// Gaps says why a point is not complete.
	Gaps []string `json:"gaps,omitempty"`
}

// OffsiteContents is a point with the names of its resources, in order.
type OffsiteContents struct {
	OffsitePoint
	Buckets     []string `json:"buckets"`
	Volumes     []string `json:"volumes"` // the IDs of those without a name
	Filesystems []string `json:"filesystems"`
	// Refused names those that the caller may not restore whole, as bucket/NAME, volume/NAME or filesystem/NAME.
	Refused []string `json:"refused,omitempty"`
}

// OffsiteProgress is how far a backup, a verification or a restore has come.
type OffsiteProgress struct {
	Step  string `json:"step"`
	Items int64  `json:"items"`
	Total int64  `json:"total,omitempty"` // of the items; 0 if it is unknown
	Bytes int64  `json:"bytes"`
}

// OffsiteVerification is the result of checking a point.
type OffsiteVerification struct {
	Point     string    `json:"point"`
	At        time.Time `json:"at"`
	Objects   int64     `json:"objects"` // that the point needs
	Read      int64     `json:"read"`    // of those
	ReadBytes int64     `json:"read_bytes"`
	// Faults counts the objects that are missing or damaged. Damaged names the first of them, and
	// Affected the data that needs those.
	Faults   int64    `json:"faults"`
	Damaged  []string `json:"damaged,omitempty"`
	Affected []string `json:"affected,omitempty"`
}

// OffsiteKit is what a restore needs besides the target's credentials. It is secret.
type OffsiteKit struct {
	Target   string `json:"target"`
	Endpoint string `json:"endpoint,omitempty"`
	Key      string `json:"cluster_key"` // in hex
	Cluster  string `json:"cluster"`     // the ID, in hex
	Region   string `json:"region"`
	// TargetRegion is the region of the target's bucket.
	TargetRegion string `json:"target_region,omitempty"`
	// BackupKeys has a key in hex for each restore that the cluster descends from, the last one last.
	BackupKeys []string `json:"backup_keys,omitempty"`
	// RootKeys names the root keys that must be kept too.
	RootKeys []string `json:"root_keys,omitempty"`
	Restore  string   `json:"restore"` // the command, for people
}

// OffsiteSelection chooses a point.
type OffsiteSelection struct {
	// Point is an ID. Empty means the newest complete point.
	Point string `json:"point,omitempty"`
	// AsOf reads a versioned bucket as it was at that time.
	AsOf time.Time `json:"as_of,omitzero"`
}

// OffsiteVerifyRequest is the argument of [Client.VerifyOffsite].
type OffsiteVerifyRequest struct {
	OffsiteSelection
	All bool `json:"all,omitempty"` // read every object, not a sample
}

// OffsiteRestoreRequest is the argument of [Client.RestoreOffsite].
type OffsiteRestoreRequest struct {
	OffsiteSelection
	Kind string `json:"kind"` // bucket, volume or filesystem
	Name string `json:"name"` // in the point
	// Path selects a prefix of a bucket, a path of a filesystem, or a snapshot of a volume.
	Path    string `json:"path,omitempty"`
	NewName string `json:"new_name"`
	Zone    string `json:"zone,omitempty"` // of a new volume; empty: none
}

// OffsiteRestored is the result of a restore.
type OffsiteRestored struct {
	Point string `json:"point"`
	// Account owns the copy of one resource.
	Account string `json:"account,omitempty"`
	Items   int64  `json:"items"`
	Bytes   int64  `json:"bytes"`
	// Faults counts the items that could not be restored, and Damaged names the first of them.
	Faults  int64    `json:"faults"`
	Damaged []string `json:"damaged,omitempty"`
	// Notes says how access to the copy of one resource differs from that to the original, and
	// whether its account is now over a quota.
	Notes []string `json:"notes,omitempty"`
}

// RunOffsite takes a point now, after any run that is in progress. progress may be nil. Only ctx
// bounds the call.
func (c *Client) RunOffsite(ctx context.Context, progress func(OffsiteProgress)) (*OffsitePoint, error) {
	return followOffsite[OffsitePoint](ctx, c, newRequest("POST /v1/offsite/run"), progress)
}

// OffsitePoints lists the points at the target, oldest first.
func (c *Client) OffsitePoints(ctx context.Context) ([]OffsitePoint, error) {
	return list[OffsitePoint](ctx, c, newRequest("GET /v1/offsite/points").unbounded())
}

// OffsiteContents returns the resources of a point.
func (c *Client) OffsiteContents(ctx context.Context, point string) (*OffsiteContents, error) {
	return fetch[OffsiteContents](ctx, c, newRequest("GET /v1/offsite/points/{point}", point).unbounded())
}

// ForgetOffsitePoints accepts the loss of the points in [OffsiteStatus.Vanished].
func (c *Client) ForgetOffsitePoints(ctx context.Context) error {
	return c.exec(ctx, newRequest("POST /v1/offsite/forget"))
}

// ForgetOffsiteExclusions accepts that tags have ended the backup of some resources.
func (c *Client) ForgetOffsiteExclusions(ctx context.Context) error {
	return c.exec(ctx, newRequest("POST /v1/offsite/forget-excluded"))
}

// OffsiteKit returns the recovery kit.
func (c *Client) OffsiteKit(ctx context.Context) (*OffsiteKit, error) {
	return fetch[OffsiteKit](ctx, c, newRequest("POST /v1/offsite/kit"))
}

// VerifyOffsite checks a point. Damage is in the result, and no error. Only ctx bounds the call.
func (c *Client) VerifyOffsite(ctx context.Context, x OffsiteVerifyRequest, progress func(OffsiteProgress)) (*OffsiteVerification, error) {
	return followOffsite[OffsiteVerification](ctx, c, newRequest("POST /v1/offsite/verify").json(x), progress)
}

// RestoreOffsite copies a bucket, volume or filesystem of a point into a new one. Only ctx bounds the call.
func (c *Client) RestoreOffsite(ctx context.Context, x OffsiteRestoreRequest, progress func(OffsiteProgress)) (*OffsiteRestored, error) {
	return followOffsite[OffsiteRestored](ctx, c, newRequest("POST /v1/offsite/restore").json(x), progress)
}

func followOffsite[T any](ctx context.Context, c *Client, r *request, progress func(OffsiteProgress)) (result *T, err error) {
	type line struct {
		Progress *OffsiteProgress `json:"progress"`
		Result   *T               `json:"result"`
	}
	err = stream(ctx, c, r, func(l line) (done bool, err error) {
		if l.Progress != nil && progress != nil {
			progress(*l.Progress)
		}
		result = l.Result
		return result != nil, nil
	})
	return result, err
}
