package replica

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// Every is how old a replica is when the next round begins.
const Every = time.Minute

// Replicator copies filesystems.
type Replicator struct {
	files *catalog.Catalog
	blobs store.Blobs
	keys  *kms.Service
	rest  catalog.Rest
}

// New returns a worker. It starts nothing.
func New(files *catalog.Catalog, blobs store.Blobs, keys *kms.Service) *Replicator {
	return &Replicator{files: files, blobs: blobs, keys: keys, rest: retry.Sleep}
}

// Run copies until ctx ends.
func (r *Replicator) Run(ctx context.Context) {
	replicated := func(s *catalog.Settings) bool { return s.Replication != nil }
	job := catalog.Job("replication", replicated, nil)
	job.Run = r.step
	job.Delay = lookEvery
	r.files.Serve(ctx, job)
}

// lookEvery is the least time between two looks at a replication.
const lookEvery = 5 * time.Second

// step copies a round that is due, and returns when the next one is.
func (r *Replicator) step(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
	f := catalog.Of(run.Resource)
	err := r.Copy(ctx, f.Name, run.Token)
	if err != nil {
		return schedule.Idle, err
	}
	_, to, now, err := r.files.Replicated(ctx, f)
	if err != nil || to == nil {
		return schedule.After(lookEvery, "the replica to exist"), err
	}
	ours := run.Token.SameScheduler(schedule.Token(now.Worker))
	if now.Round != 0 || !ours && clustertime.Since(now.Taken.Std()) >= Every {
		return schedule.Leased(lookEvery), nil
	}
	return schedule.After(max(Every-clustertime.Since(now.Taken.Std()), lookEvery), "the next round"), nil
}

// Copy goes on with a filesystem's replication to the end of a round, if it is time and nobody
// else does. An error is noted in the replica, for people.
func (r *Replicator) Copy(ctx context.Context, name string, token schedule.Token) error {
	f, err := r.files.Find(ctx, name)
	if err != nil {
		return err
	}
	s, err := f.Settings()
	if err != nil || s.Replication == nil {
		return err
	}
	if s.Replication.Ending {
		return r.files.EndReplication(ctx, f)
	}
	_, to, now, err := r.files.Replicated(ctx, f)
	if err != nil || to == nil {
		return err
	}
	if now.Round == 0 && clustertime.Since(now.Taken.Std()) < Every {
		return nil
	}
	rows := r.files.Rows(to)
	worker := token.Inherit(now.Worker)
	now, err = rows.Attend(ctx, &machine.Attend{Worker: worker})
	if err == nil && now.Worker == worker {
		err = r.round(ctx, f, to, now)
	}
	switch {
	case err == nil:
	case store.ReasonOf(err) == machine.ReasonRound: // another worker was faster
		return nil
	case ctx.Err() == nil:
		_, _ = rows.Attend(ctx, &machine.Attend{Worker: worker, Trouble: err.Error()}) // the log has it too
	}
	return err
}
