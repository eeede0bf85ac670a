package replication

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/jobs"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// JobName is that of the job's turn. It is stored.
const JobName = "replication"

const (
	// linger is how long a run and its connections stay after the last work.
	linger = 10 * time.Second
	// lookEvery is how often a run looks for retries that are due.
	lookEvery = time.Second
	// saveEvery is how often the state is saved while there is much to do.
	saveEvery = time.Second
)

// Job replicates buckets. It may run for several at a time.
type Job struct {
	Buckets *bucket.Registry
	Objects *machine.Client
	// RowsOf returns a client whose commands bring the rules of a bucket.
	RowsOf  func(*bucket.Bucket, machine.Cause) (*machine.Client, error)
	Targets *targets.Registry
	// As returns a client of this cluster that acts as a role of a bucket's account.
	As func(b *bucket.Bucket, role string) s3client.Client
	// Permit reports whether such a role may do an action to a resource that has no policy.
	Permit  func(ctx context.Context, b *bucket.Bucket, role, action, resource string) (bool, error)
	Metrics *Metrics
}

// Wants reports whether a bucket has a configuration, or what one has left.
func Wants(b *bucket.Bucket) bool {
	return b.Has(bucket.FieldReplication) || b.Has(bucket.FieldUnreplicated)
}

// run is the job in one turn, for one generation of a bucket.
type run struct {
	*Job
	*jobs.Turn
	bucket   *bucket.Bucket
	config   *Config         // nil: it was deleted
	client   s3client.Client // acts as the role
	commands *machine.Client // under the bucket's rules

	life    context.Context // of the lanes' workers
	senders sync.WaitGroup
	idle    chan struct{} // a worker has ended

	// Owned by the goroutine of Run.
	state            state
	lanes            map[machine.Destination]*lane
	outbox           *machine.Change // behind which it is read on
	nextSurvey, save time.Time
	drained          bool // the survey of this round has found nothing
}

// Run implements [jobs.Job.Run]. It returns when the bucket changes or all is replicated.
func (j *Job) Run(ctx context.Context, b *bucket.Bucket, t *jobs.Turn) (time.Duration, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	r, err := j.begin(ctx, b, t)
	if err != nil {
		return 0, err
	}
	defer func() {
		cancel()
		r.senders.Wait()
		for _, l := range r.lanes {
			l.way.close()
			l.task.Done()
		}
	}()
	var lastWork time.Time
	for {
		worked, err := r.round(ctx)
		switch {
		case errors.Is(err, bucket.ErrChanged):
			return 0, nil
		case err != nil || ctx.Err() != nil:
			return 0, err
		case worked:
			lastWork = time.Now()
		case r.config == nil && r.drained:
			return lookEvery, r.windUp(ctx)
		case r.drained && time.Since(lastWork) >= linger:
			return jobs.Idle, r.finish(ctx)
		default:
			r.wait(ctx)
		}
	}
}

func (j *Job) begin(ctx context.Context, b *bucket.Bucket, t *jobs.Turn) (r *run, err error) {
	r = &run{Job: j, Turn: t, bucket: b, life: ctx, idle: make(chan struct{}, 1), lanes: map[machine.Destination]*lane{}}
	if r.config, err = Setting.Of(b); err != nil {
		return nil, err
	}
	if r.state, err = decodeState(t.State()); err != nil {
		return nil, err
	}
	if r.config != nil {
		r.client = j.As(b, r.config.Role)
	}
	if r.commands, err = j.RowsOf(b, machine.Cause{}); err != nil {
		return nil, err
	}
	rules, err := b.Rules()
	if err != nil {
		return nil, err
	}
	// Nothing may be written under older rules: neither behind the walk and past the outbox, nor
	// into an outbox that was wound up.
	return r, j.Objects.SetRules(ctx, b.NS(), rules)
}

// round does a little of everything, and reports whether there may be more to do at once.
func (r *run) round(ctx context.Context) (worked bool, err error) {
	for _, step := range []func(context.Context) (bool, error){r.dispatch, r.walk, r.survey, r.feed} {
		did, err := step(ctx)
		if err != nil {
			return false, err
		}
		worked = worked || did
	}
	return worked, r.publish(ctx)
}

// finish saves the final counts of a run that has nothing left to send.
func (r *run) finish(ctx context.Context) error {
	r.senders.Wait()
	r.save = time.Time{}
	return r.publish(ctx)
}

func (r *run) wait(ctx context.Context) {
	select {
	case <-ctx.Done():
	case <-r.Nudged():
	case <-r.idle:
	case <-time.After(lookEvery):
	}
}

func (r *run) wake() {
	select {
	case r.idle <- struct{}{}:
	default:
	}
}

// lane returns that of a destination. It counts on from the last run, but tries at once: a
// change of the bucket may have mended what was wrong.
func (r *run) lane(id machine.Destination) *lane {
	if r.lanes[id] == nil {
		r.lanes[id] = &lane{
			run: r, id: id, laneState: r.state.Lanes[id], keys: map[string]keyState{},
			backoff: retry.Exponential(minBackoff, maxBackoff), task: r.Track(r.describe(id)),
		}
	}
	return r.lanes[id]
}

// describe names a destination in the status by its place in the configuration, because the reader
// may be denied the name of its bucket.
func (r *run) describe(id machine.Destination) string {
	i := slices.IndexFunc(r.config.Destinations(), func(arn string) bool { return idOf(arn) == id })
	if i < 0 {
		return "a former destination"
	}
	return fmt.Sprint("destination ", i+1)
}

// publish shows the lag, and saves the state if it has changed.
func (r *run) publish(ctx context.Context) error {
	lanes := map[machine.Destination]laneState{}
	for _, arn := range r.config.Destinations() {
		lanes[idOf(arn)] = r.lane(idOf(arn)).snapshot()
	}
	r.state.Lanes = lanes
	r.Metrics.show(r.bucket, r.config, r.state.status(r.bucket.Name, r.config, r.Now()), r.Turn.IsIdle)
	if time.Now().Before(r.save) {
		return nil
	}
	b, err := json.Marshal(&r.state)
	if err != nil || bytes.Equal(b, r.State()) {
		return err
	}
	r.save = time.Now().Add(saveEvery)
	return r.Save(ctx, b)
}

// windUp ends the job of a bucket whose configuration was deleted, once nothing is left.
func (r *run) windUp(ctx context.Context) error {
	if err := r.Save(ctx, []byte{}); err != nil {
		return err
	}
	_, err := r.Buckets.Update(ctx, r.bucket, func(now *bucket.Bucket, docs *bucket.Docs) error {
		if now.Gen == r.bucket.Gen {
			docs[bucket.FieldUnreplicated] = nil
		}
		return nil
	})
	return err
}
