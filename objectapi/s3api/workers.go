package s3api

import (
	"context"
	"errors"
	"net/http"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/authz"
	"github.com/cairn-storage/cairn/objectapi/batch"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// ReplicationMetrics returns those of the replication that this gateway runs.
func (g *Gateway) ReplicationMetrics() *replication.Metrics { return g.observer.replicas }

// startCopiers starts replication and batch jobs, the work that runs as a role.
func (g *Gateway) startCopiers(cfg *Config) {
	g.replicator = &replication.Job{
		Buckets: g.buckets, Objects: g.objects, RowsOf: g.rowsOf, Targets: cfg.Targets, Metrics: g.observer.replicas,
		As: g.replicationClient, Permit: g.permitReplica,
	}
	g.jobs.Add(jobs.Job{
		Name: replication.JobName, Wants: replication.Wants, Run: g.replicator.Run,
		Watches: machine.ReplicationCols, Pending: g.objects.HasUnreplicated,
	})
	g.batch = batch.NewWorker(batch.Jobs{Names: g.store, Now: cfg.Now}, g.batchClient, g.observer.tasks)
	g.jobs.Scheduler.Add(g.batch.ControlJob(), g.batch.TaskJob())
}

// deputy is a service that works as a role. As a transport it assumes the role for each request.
type deputy struct {
	g *Gateway
	iam.ServiceCall
	role, session string
}

func (g *Gateway) replicationDeputy(b *bucket.Bucket, role string) *deputy {
	return &deputy{g, iam.ServiceCall{Principal: iam.S3Service, SourceARN: b.ARN(), SourceOwner: b.Owner}, role, "s3-replication"}
}

func (g *Gateway) batchDeputy(owner, id, role string) *deputy {
	call := iam.ServiceCall{Principal: iam.BatchService, SourceARN: authz.JobARN(g.region, owner, id), SourceOwner: owner}
	return &deputy{g, call, role, "s3-batch-operations_" + id}
}

func (d *deputy) origin() *iam.Origin {
	return &iam.Origin{Time: d.g.now(), Region: d.g.region, Secure: true}
}

func (d *deputy) assume(ctx context.Context) (*iam.Identity, error) {
	who, err := d.g.iam.AssumeAsService(ctx, d.ServiceCall, d.origin(), d.role, d.session)
	if store.Is(err, store.KindNotFound) {
		err = &store.Error{Op: "assume role", Kind: store.KindNotFound, Resource: d.role, Hint: "create the role in this account, or name another"}
	}
	return who, err
}

// RoundTrip implements http.RoundTripper.
func (d *deputy) RoundTrip(r *http.Request) (*http.Response, error) {
	who, err := d.assume(r.Context())
	if err != nil {
		if r.Body != nil {
			_ = r.Body.Close() // nothing was read
		}
		return nil, err
	}
	return (&transport{g: d.g, who: who, replicates: d.Principal == iam.S3Service}).RoundTrip(r)
}

// passRole checks that the caller may have a service work as a role, and that the service can assume it.
func (q *request) passRole(d *deputy) error {
	if q.owner() != d.SourceOwner {
		return s3err.Msg(s3err.AccessDenied, "A role can be passed only within its account.")
	}
	who, from := q.Caller()
	err := q.g.iam.PassRole(q.ctx(), who, from, d.role, d.ServiceCall)
	if err == nil {
		_, err = d.assume(q.ctx())
	}
	switch e, _ := errors.AsType[*store.Error](err); {
	case store.Is(err, store.KindNotFound):
		return invalidRequest("The account %s has no role %.200q. Create one that trusts %s with `aws iam create-role`, and name its ARN.",
			iam.AccountID(d.SourceOwner), d.role, d.Principal)
	case store.ReasonOf(err) == iam.ReasonUnauthorized:
		return s3err.Msg(s3err.AccessDenied, e.Err.Error())
	}
	return err
}

// replicationClient implements [replication.Job.As]. While the role cannot be assumed, versions wait.
func (g *Gateway) replicationClient(b *bucket.Bucket, role string) s3client.Client {
	return s3client.Client{Transport: g.replicationDeputy(b, role)}
}

// permitReplica implements [replication.Job.Permit].
func (g *Gateway) permitReplica(ctx context.Context, b *bucket.Bucket, role, action, resource string) (bool, error) {
	d := g.replicationDeputy(b, role)
	who, err := d.assume(ctx)
	return err == nil && who.Decide(&iam.Request{Action: action, Resource: resource, Origin: d.origin()}).Allowed(), err
}

// batchClient implements [batch.As].
func (g *Gateway) batchClient(ctx context.Context, j *batch.Job) (s3client.Client, error) {
	d := g.batchDeputy(j.Creator, j.ID, j.Request.RoleArn)
	_, err := d.assume(ctx)
	return s3client.Client{Transport: d}, err
}
