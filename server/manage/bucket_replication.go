package manage

import (
	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/replication"
)

// Replication returns the state of a bucket's replication.
func (h *Buckets) Replication(c *caller.Caller, name string) (any, error) {
	n, err := h.Nodes.FirstReady()
	if err != nil {
		return nil, err
	}
	b, err := h.open(c, name, "s3:GetReplicationConfiguration")
	if err != nil {
		return nil, err
	}
	status, err := replication.StatusOf(c.Context(), machine.NewClient(n.Store()), b, clustertime.Now())
	if err != nil || listsKeys(c, b) {
		return status, err
	}
	for i := range status.Destinations {
		d := &status.Destinations[i]
		d.RetryError = withoutKeys(d.RetryError)
		d.LastFailure = withoutKeys(d.LastFailure)
	}
	return status, nil
}

// RetryReplication queues failed versions again. Its cursor is a key.
func (h *Buckets) RetryReplication(c *caller.Caller, name, after string) (*client.RetriedReplication, error) {
	b, err := h.open(c.Reader(), name, "s3:PutReplicationConfiguration")
	if err != nil {
		return nil, err
	}
	return h.S3.RetryReplication(c.Context(), b.Name, after)
}
