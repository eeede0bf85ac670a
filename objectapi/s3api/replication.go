package s3api

import (
	"context"
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

var replicationSetting = setting[replication.Config]{
	Setting: replication.Setting, root: "ReplicationConfiguration", absent: s3err.ReplicationConfigurationNotFound, check: checkReplication,
}

// checkReplication refuses a source without versions, destinations that cannot be (RP-1), and a role
// that is not the caller's to pass.
func checkReplication(q *request, now *bucket.Bucket, c *replication.Config) error {
	if err := q.refuseInDirectory("Replication"); err != nil {
		return err
	}
	if !keepsVersions(now) {
		return invalidRequest("Versioning must be 'Enabled' on the bucket to apply a replication configuration")
	}
	err := q.passRole(q.g.replicationDeputy(now, c.Role))
	if err != nil {
		return err
	}
	c.Assumes = true
	for _, arn := range c.Destinations() {
		if err := q.checkDestination(q.ctx(), arn); err != nil {
			return err
		}
	}
	before, err := replication.Setting.Of(now)
	if c.Since = now.Gen; before != nil {
		c.Since = before.Since
	}
	return err
}

func keepsVersions(b *bucket.Bucket) bool {
	rules, err := b.Rules()
	return err == nil && rules.Versioning == machine.Enabled
}

func (q *request) checkDestination(ctx context.Context, arn string) error {
	to, _ := replication.ParseARN(arn)
	if to.Target != "" {
		_, err := replication.OpenTarget(ctx, q.g.replicator.Targets, q.b.Owner, to.Target)
		if store.Is(err, store.KindNotFound) || store.Is(err, store.KindInvalid) {
			return invalidRequest("The bucket's owner has no s3 target named %s. Add it with: cairn target add", to.Target)
		}
		return err
	}
	switch b, err := q.g.buckets.Read(ctx, to.Bucket); {
	case store.Is(err, store.KindNotFound):
		return invalidRequest("Destination bucket must exist.")
	case err != nil:
		return err
	case b.ID == q.b.ID:
		return invalidRequest("Destination bucket cannot be the same as the source bucket.")
	case !keepsVersions(b):
		return invalidRequest("Destination bucket must have versioning enabled.")
	}
	return nil
}

// deleteReplication answers DeleteBucketReplication. The job goes on until no version is pending.
func (q *request) deleteReplication() error {
	return q.changeBucket(http.StatusNoContent, func(now *bucket.Bucket, docs *bucket.Docs) error {
		if now.Has(bucket.FieldReplication) {
			docs[bucket.FieldReplication], docs[bucket.FieldUnreplicated] = nil, []byte{1}
		}
		return nil
	})
}

// getVersioning answers GetBucketVersioning, by which a source finds out that this is a Cairn.
func (q *request) getVersioning() error {
	q.set(replication.SupportHeader, "1")
	return versioningSetting.get(q)
}

// markPending gives a new object its status of replication.
func (q *request) markPending(m *machine.Meta) error {
	c, err := replication.Setting.Of(q.b)
	if c != nil && c.Wants(q.key, m) {
		m.Replication = machine.Pending
	}
	return err
}

// initiateReplication queues a version for all its destinations again. It is Cairn's own, and
// what a batch job's S3ReplicateObject does.
func (q *request) initiateReplication() error {
	c, err := replication.Setting.Of(q.b)
	if err != nil {
		return err
	}
	if c == nil {
		return s3err.New(s3err.ReplicationConfigurationNotFound)
	}
	rec, err := q.record()
	if m, ok := errors.AsType[*machine.MarkerError](err); ok {
		rec = m.Marker
	} else if err != nil {
		return err
	}
	again := c.Again(q.key, rec, store.TimeOf(q.g.now()))
	if again == nil {
		return invalidRequest("No rule of the bucket replicates this version.")
	}
	rows, err := q.g.rowsOf(q.b, machine.Cause{})
	if err == nil {
		err = rows.Dispatch(q.ctx(), q.ns, again)
	}
	if err != nil {
		return err
	}
	return q.reply(http.StatusAccepted)
}

// RetryReplication is [replication.RetryFailed] for a bucket's name.
func (g *Gateway) RetryReplication(ctx context.Context, name, after string) (*client.RetriedReplication, error) {
	b, err := g.buckets.Read(ctx, name)
	if err != nil {
		return nil, err
	}
	rows, err := g.rowsOf(b, machine.Cause{})
	if err != nil {
		return nil, err
	}
	return replication.RetryFailed(ctx, rows, b, after, store.TimeOf(g.now()))
}
