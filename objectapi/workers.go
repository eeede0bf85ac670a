package objectapi

import (
	"context"

	"cairn/iam"
	"cairn/objectapi/batch"
	"cairn/objectapi/jobs"
	"cairn/objectapi/replication"
	"cairn/objectapi/s3client"
	"cairn/store"
)

// startCopiers starts replication and batch jobs, the work that is done in a user's name.
func (g *Gateway) startCopiers(ctx context.Context, cfg *Config) {
	as := func(ctx context.Context, canonicalID string) (s3client.Client, error) {
		u, err := cfg.IAM.Find(ctx, canonicalID)
		if err == nil && u.CanonicalID != canonicalID { // somebody's name
			err = &store.Error{Op: "find user", Kind: store.KindNotFound, Resource: canonicalID}
		}
		return s3client.Client{Transport: g.Transport(&iam.Identity{CanonicalID: canonicalID, DisplayName: u.Name})}, err
	}
	g.replicator = &replication.Job{
		Buckets: g.buckets, Objects: g.objects, RowsOf: g.rowsOf, Targets: cfg.Targets, As: as, Metrics: g.observer.replicas,
	}
	g.jobs.Add(jobs.Job{Name: replication.JobName, Wants: replication.Wants, Run: g.replicator.Run})
	g.batch = batch.NewWorker(batch.Jobs{Names: g.store, Now: cfg.Now}, as, cfg.Logger, g.observer.tasks)
	g.running.Go(func() { g.batch.Run(ctx) })
}
