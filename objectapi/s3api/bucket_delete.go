package s3api

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

const (
	// deleteTimeout bounds the deletion of a bucket, which goes on when its
	// client has gone.
	deleteTimeout = 5 * time.Minute
	// resumeAfter is when a deletion is older than any that still runs.
	resumeAfter = deleteTimeout + time.Minute
	// resumeSpread keeps the gateways from taking over all at once.
	resumeSpread = 30 * time.Second
)

// deleteBucket answers DeleteBucket.
func (q *request) deleteBucket() error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(q.ctx()), deleteTimeout)
	defer cancel()
	q.g.notifier.Settle(ctx, q.b)
	entry, err := q.g.store.ReadName(ctx, store.NameBucket, q.bucket)
	if err != nil {
		return bucketGone(err)
	}
	if entry.ID != q.b.ID {
		return s3err.New(s3err.NoSuchBucket)
	}
	if err := q.g.removeBucket(ctx, entry); err != nil {
		return err
	}
	return q.reply(http.StatusNoContent)
}

// removeBucket runs the steps of a deletion that the package's comment
// describes. The generation that the first step gives is the right to do the
// others: whoever marks the bucket anew takes the deletion over, and the one
// before finds its compare-and-swap refused and stops.
func (g *Gateway) removeBucket(ctx context.Context, entry store.Name) error {
	entry.State = store.NameDeleting
	entry, err := g.store.UpdateName(ctx, entry)
	if err != nil {
		return bucketGone(err)
	}
	err = g.objects.Seal(ctx, bucketNS(entry))
	if store.Is(err, store.KindNotEmpty) {
		entry.State = store.NameActive
		if _, uerr := g.store.UpdateName(ctx, entry); uerr != nil && !store.Is(uerr, store.KindConflict) {
			return errors.Join(uerr, err)
		}
		return s3err.New(s3err.BucketNotEmpty)
	}
	if err != nil {
		return err
	}
	return bucketGone(g.store.DeleteName(ctx, store.NameBucket, entry.Name, entry.Gen))
}

// bucketGone gives the registry's errors about a bucket their S3 form.
func bucketGone(err error) error {
	switch {
	case store.Is(err, store.KindNotFound):
		return s3err.New(s3err.NoSuchBucket)
	case store.Is(err, store.KindConflict):
		return s3err.New(s3err.OperationAborted)
	}
	return err
}

// deletionJob finishes, or takes back, the deletions that processes left when they died.
// No row says when a deletion began, so every gateway times it: a new owner would start the wait again.
func (g *Gateway) deletionJob() schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{Name: "bucket-deletion", Of: store.NameBucket, Everywhere: true},
		Wants:   func(n store.Name) bool { return n.State == store.NameDeleting },
		AtOnce:  1,
		Run:     g.resumeDelete,
	}
}

// resumeDelete takes over a deletion whose entry has not changed for resumeAfter.
func (g *Gateway) resumeDelete(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
	if run.Memo == nil {
		run.Memo = time.Now().Add(resumeAfter + rand.N(resumeSpread))
	}
	if wait := time.Until(run.Memo.(time.Time)); wait > 0 {
		return schedule.Leased(wait), nil
	}
	err := g.removeBucket(ctx, run.Resource)
	if err != nil {
		switch toS3(err).Code {
		case s3err.BucketNotEmpty, s3err.OperationAborted, s3err.NoSuchBucket: // taken back, or over by another gateway
			err = nil
		}
	}
	return schedule.Idle, err
}
