package manage

import (
	"time"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
)

// LifecyclePreview asks for a page of a dry run.
type LifecyclePreview struct {
	At   time.Time        `json:"at,omitzero"` // zero: now
	From lifecycle.Cursor `json:"from"`
}

const actionReadLifecycle = "s3:GetLifecycleConfiguration"

// LifecycleStatus tells how the lifecycle rules of a bucket fare.
func (h *Buckets) LifecycleStatus(c *caller.Caller, name string) (any, error) {
	b, err := h.open(c, name, actionReadLifecycle)
	if err != nil {
		return nil, err
	}
	status, err := h.Lifecycle.Status(c.Context(), b.Name)
	if err != nil || listsKeys(c, b) {
		return status, err
	}
	for _, pass := range []*lifecycle.Pass{status.Running, status.Last} {
		if pass != nil {
			pass.Cursor = lifecycle.Cursor{}
			pass.Failure = withoutKeys(pass.Failure)
		}
	}
	return status, nil
}

// RunLifecycle asks for a pass now.
func (h *Buckets) RunLifecycle(c *caller.Caller, name string) (*client.LifecycleRun, error) {
	b, err := h.open(c, name, "s3:PutLifecycleConfiguration")
	if err != nil {
		return nil, err
	}
	asked, err := h.Lifecycle.Ask(c.Context(), b.Name)
	return &client.LifecycleRun{Sequence: asked}, err
}

// PreviewLifecycle names the versions that a pass would change.
func (h *Buckets) PreviewLifecycle(c *caller.Caller, name string, q LifecyclePreview) (any, error) {
	b, err := findBucket(c, h.Nodes, name, actionReadLifecycle)
	if err == nil {
		err = authz.AuthorizeListing(c, b, authz.ListBucket, "s3:ListBucketVersions")
	}
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	return h.Lifecycle.Preview(c.Context(), b.Name, q.At, q.From)
}
