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

// startCopiers starts replication and batch jobs, the work that is done in an account's name.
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
	return d.g.iam.AssumeAsService(ctx, d.ServiceCall, d.origin(), d.role, d.session)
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

// passRole checks that the caller may have a service work as a role, and reports whether it will.
// It will not if the account's root names what is no role of the account: the work is then done
// as that root.
func (q *request) passRole(d *deputy) (assumed bool, err error) {
	if q.owner() != d.SourceOwner {
		return false, s3err.Msg(s3err.AccessDenied, "A role can be passed only within its account.")
	}
	who, from := q.Caller()
	if err = q.g.iam.PassRole(q.ctx(), who, from, d.role, d.ServiceCall); err == nil {
		_, err = d.assume(q.ctx())
	}
	switch e, _ := errors.AsType[*store.Error](err); {
	case store.Is(err, store.KindNotFound) && who.Principal == nil:
		return false, nil
	case store.Is(err, store.KindNotFound):
		return false, invalidRequest("The account has no role %.200q.", d.role)
	case store.ReasonOf(err) == iam.ReasonUnauthorized:
		return false, s3err.Msg(s3err.AccessDenied, e.Err.Error())
	}
	return true, err
}

// rootClient returns a client that acts as the root of an account.
func (g *Gateway) rootClient(ctx context.Context, canonicalID string) (s3client.Client, error) {
	a, err := g.iam.Find(ctx, canonicalID)
	if err == nil && a.CanonicalID != canonicalID { // somebody's name
		err = &store.Error{Op: "find account", Kind: store.KindNotFound, Resource: canonicalID}
	}
	return s3client.Client{Transport: g.Transport(&iam.Identity{CanonicalID: canonicalID, DisplayName: a.Name})}, err
}

// replicationClient implements [replication.Job.As]. While the role cannot be assumed, versions wait.
func (g *Gateway) replicationClient(ctx context.Context, b *bucket.Bucket, role string) (s3client.Client, error) {
	if role == "" {
		return g.rootClient(ctx, b.Owner)
	}
	return s3client.Client{Transport: g.replicationDeputy(b, role)}, nil
}

// permitReplica implements [replication.Job.Permit].
func (g *Gateway) permitReplica(ctx context.Context, b *bucket.Bucket, role, action, resource string) (bool, error) {
	d := g.replicationDeputy(b, role)
	who, err := d.assume(ctx)
	return err == nil && who.Decide(&iam.Request{Action: action, Resource: resource, Origin: d.origin()}).Allowed(), err
}

// batchClient implements [batch.As].
func (g *Gateway) batchClient(ctx context.Context, j *batch.Job) (s3client.Client, error) {
	if !j.Assumes {
		return g.rootClient(ctx, j.Creator)
	}
	d := g.batchDeputy(j.Creator, j.ID, j.Request.RoleArn)
	_, err := d.assume(ctx)
	return s3client.Client{Transport: d}, err
}
