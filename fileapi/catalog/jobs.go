package catalog

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// jobsAtOnce is for how many filesystems a process runs one job at a time.
const jobsAtOnce = 4

// Of returns the filesystem of an entry of the registry.
func Of(n store.Name) *Filesystem { return filesystemOf(n) }

// Job returns a background job of the filesystems that are not being deleted. wants selects
// among them by their settings; nil: all.
func Job(name string, wants func(*Settings) bool, run func(context.Context, *Filesystem) (schedule.Next, error)) schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{Name: "filesystem-" + name, Of: store.NameFilesystem, Service: store.KindFile},
		AtOnce:  jobsAtOnce,
		Wants: func(n store.Name) bool {
			f := filesystemOf(n)
			if f.Deleting || wants == nil {
				return !f.Deleting
			}
			s, err := f.Settings()
			return err == nil && wants(s)
		},
		Run: func(ctx context.Context, r *schedule.Run) (schedule.Next, error) {
			return run(ctx, filesystemOf(r.Resource))
		},
	}
}

// Serve runs jobs until ctx ends.
func (c *Catalog) Serve(ctx context.Context, jobs ...schedule.Job) {
	schedule.Start(c.store, c.now, c.log).Serve(ctx, jobs...)
}

// Rest waits like [retry.Sleep]. Tests replace it.
type Rest func(ctx context.Context, d time.Duration) error
