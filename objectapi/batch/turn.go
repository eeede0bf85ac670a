package batch

import (
	"cmp"
	"context"
	"errors"
	"io"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// turn is the work of one worker on one job, under one token.
type turn struct {
	*Worker
	creator, id string
	token       schedule.Token
	retries     retry.Task // of the tasks, which are repeated while the cluster is unavailable or full
	resumed     bool       // the turn before did not end in order, and may have left results

	client s3client.Client // acts as the job's role
	// wanted ends when the job is cancelled: no further task begins.
	wanted context.Context
	unwant context.CancelFunc
}

// change changes the job, unless it has been claimed since.
func (t *turn) change(ctx context.Context, f func(*Job)) (*Job, error) {
	return t.Jobs.update(ctx, t.creator, t.id, func(j *Job) error {
		if j.Claim != t.token {
			return schedule.ErrFenced
		}
		f(j)
		return nil
	})
}

// work does what the job's status asks for. A [*Failure] fails the job; other errors are returned.
func (t *turn) work(ctx context.Context, j *Job) (err error) {
	t.client, err = t.as(ctx, j)
	waits := !j.Assumes && j.Status != Cancelling && (store.Is(err, store.KindNotFound) || store.Is(err, store.KindDenied))
	if waits != (j.Reason == awaitingRole) {
		err = cmp.Or(t.showWaiting(ctx, waits), err)
	}
	switch {
	case waits:
	case store.Is(err, store.KindNotFound):
		err = fail("AccessDenied", "The job's account or its role no longer exists.")
	case store.Is(err, store.KindDenied):
		err = fail("AccessDenied", "The job's role no longer trusts batch jobs.")
	case err != nil:
	case j.Status == Preparing:
		err = t.prepare(ctx, j)
	case j.Status == Active:
		err = t.run(ctx, j)
	default:
		err = t.finish(ctx, j)
	}
	f, failed := errors.AsType[*Failure](err)
	if !failed {
		return err
	}
	_, err = t.change(ctx, func(now *Job) {
		switch {
		case now.Status.ended():
		case j.Status == Active:
			now.Failure, now.Status = f, Failing // what was done is still reported
		default:
			now.Failure = cmp.Or(now.Failure, f)
			now.become(Failed, t.Jobs.Now())
		}
	})
	return err
}

const awaitingRole = "The job waits until its role exists and trusts batchoperations.s3.amazonaws.com. Create the role, or cancel the job."

// showWaiting sets or clears the reason that DescribeJob shows.
func (t *turn) showWaiting(ctx context.Context, waits bool) error {
	_, err := t.change(ctx, func(j *Job) {
		if waits {
			j.Reason = awaitingRole
		} else if j.Reason == awaitingRole {
			j.Reason = ""
		}
	})
	return err
}

// prepare reads the whole manifest.
func (t *turn) prepare(ctx context.Context, j *Job) error {
	if err := t.report(j).checkBucket(ctx); err != nil {
		return err
	}
	rows, err := openRows(t.wanted, t.client, &j.Request.Manifest, nil, Cursor{})
	total := int64(-1)
	for ; err == nil && t.wanted.Err() == nil; total++ {
		_, err = rows.next()
	}
	switch {
	case t.wanted.Err() != nil:
		return nil
	case err != io.EOF:
		return err
	case total == 0:
		return fail("InvalidManifestContent", "The manifest lists no objects.")
	}
	next := Ready
	if j.Request.ConfirmationRequired {
		next = Suspended
	}
	_, err = t.change(ctx, func(j *Job) {
		if j.Status == Preparing {
			j.Total, j.ETags = total, rows.etags()
			j.become(next, t.Jobs.Now())
		}
	})
	return err
}

// run runs slices until the job is no longer active or the turn's time is over.
func (t *turn) run(ctx context.Context, j *Job) error {
	rows, err := openRows(ctx, t.client, &j.Request.Manifest, j.ETags, j.Cursor)
	for end := time.Now().Add(turnTime); err == nil && j.Status == Active && time.Now().Before(end); {
		j, err = t.runSlice(ctx, j, rows)
	}
	return err
}

// runSlice runs the next tasks, writes their results, and returns the job with them counted.
func (t *turn) runSlice(ctx context.Context, j *Job, rows *rows) (*Job, error) {
	began := t.Jobs.Now()
	tasks := make([]task, min(sliceTasks, j.Total-j.done()))
	for i := range tasks {
		var err error
		if tasks[i], err = rows.next(); err != nil {
			return nil, err
		}
	}
	results := t.runTasks(ctx, &j.Request.Operation, tasks)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	unreported := t.report(j).writeResults(ctx, j.done()/sliceTasks, results, t.resumed)
	if _, final := errors.AsType[*Failure](unreported); unreported != nil && !final {
		return nil, unreported
	}
	t.resumed = false
	j, err := t.change(ctx, func(j *Job) {
		j.Cursor = rows.at
		j.Elapsed += t.Jobs.Now().Sub(began)
		j.count(results)
	})
	return j, cmp.Or(err, unreported)
}

// count adds the results of a slice. As at AWS, a job fails when more than half of its tasks
// have, from the thousandth on.
func (j *Job) count(results []result) {
	for _, r := range results {
		if r.err == nil {
			j.Succeeded++
		} else {
			j.Failed++
		}
	}
	switch {
	case j.Status != Active:
	case j.done() >= 1000 && j.Failed > j.Succeeded:
		j.Status, j.Failure = Failing, fail("TaskFailureThresholdExceeded", "More than half of the tasks have failed. The report says why.")
	case j.done() == j.Total:
		j.Status = Completing
	}
}

// finish completes the report and ends the job.
func (t *turn) finish(ctx context.Context, j *Job) error {
	if err := t.report(j).writeIndex(ctx, t.Jobs.Now()); err != nil {
		return err
	}
	_, err := t.change(ctx, func(j *Job) { j.become(ends[j.Status], t.Jobs.Now()) })
	return err
}
