package batch

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/internal/namescan"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxJobs is how many jobs of an account are kept. One more drops the one that ended first.
	maxJobs = 1000
	// Jobs are kept for 90 days from their end, and wait 30 for a confirmation, as at AWS.
	keepEnded     = 90 * 24 * time.Hour
	keepSuspended = 30 * 24 * time.Hour

	page = 100
)

// Jobs are the jobs of a cluster. Its methods may be called concurrently; what they refuse is an
// [s3err.Error]. A creator sees only his own.
type Jobs struct {
	Names store.Names
	Now   func() time.Time
}

// Create adds a job and returns its id. The same request with the same token returns the same
// id and adds nothing.
func (s Jobs) Create(ctx context.Context, creator string, r *Request) (id string, err error) {
	doc, err := json.Marshal(r)
	if err != nil {
		return "", err
	}
	j := &Job{
		Format: roleFormat, ID: IDOf(creator, r.Token), Creator: creator, Request: *r, Assumes: true,
		Digest: fmt.Sprintf("%x", sha256.Sum256(doc)), Status: New, Created: s.Now(),
	}
	n, err := j.entry(0)
	if err == nil {
		err = s.makeRoom(ctx, j)
	}
	if err != nil {
		return "", err
	}
	if n, err = s.Names.CreateName(ctx, n); !store.Is(err, store.KindExists) {
		return j.ID, err
	}
	first, err := decode(n)
	if err == nil && first.Digest != j.Digest {
		err = s3err.Msg(s3err.IdempotencyException, "The ClientRequestToken was used for another job. Use a new one.")
	}
	return j.ID, err
}

// IDOf returns the id of a job: a UUID that is the same for the same token.
func IDOf(creator, token string) string {
	h := sha256.Sum256([]byte(nameOf(creator, token)))
	h[6], h[8] = h[6]&0x0F|0x80, h[8]&0x3F|0x80 // RFC 9562, version 8
	return fmt.Sprintf("%x-%x-%x-%x-%x", h[:4], h[4:6], h[6:8], h[8:10], h[10:16])
}

func (s Jobs) makeRoom(ctx context.Context, j *Job) error {
	all, err := s.List(ctx, j.Creator)
	if err != nil || len(all) < maxJobs || slices.ContainsFunc(all, func(o *Job) bool { return o.ID == j.ID }) {
		return err
	}
	all = slices.DeleteFunc(all, func(o *Job) bool { return !o.Status.ended() })
	if len(all) == 0 {
		return s3err.Msg(s3err.TooManyRequestsException, fmt.Sprintf("An account can have at most %d unfinished jobs. Cancel some, or wait.", maxJobs))
	}
	return s.drop(ctx, slices.MinFunc(all, func(a, b *Job) int { return a.Ended.Compare(b.Ended) }))
}

// drop removes a job that has ended.
func (s Jobs) drop(ctx context.Context, j *Job) error {
	n, err := s.Names.ReadName(ctx, store.NameBatchJob, nameOf(j.Creator, j.ID))
	if err == nil && n.Owner == listRest {
		err = s.Names.DeleteName(ctx, n.Kind, n.Name, n.Gen)
	}
	if store.Is(err, store.KindNotFound) || store.Is(err, store.KindConflict) {
		return nil // another gateway was first
	}
	return err
}

// Get returns a job as it is now.
func (s Jobs) Get(ctx context.Context, creator, id string) (*Job, error) {
	j, _, err := s.read(ctx, creator, id)
	return j, err
}

func (s Jobs) read(ctx context.Context, creator, id string) (j *Job, gen uint64, err error) {
	absent := s3err.Msg(s3err.NotFoundException, "The specified job does not exist.")
	if len(id) != len(IDOf("", "")) {
		return nil, 0, absent
	}
	n, err := s.Names.ReadName(ctx, store.NameBatchJob, nameOf(creator, id))
	if store.Is(err, store.KindNotFound) {
		return nil, 0, absent
	}
	if err == nil {
		j, err = decode(n)
	}
	return j, n.Gen, err
}

// List returns the jobs of a creator, the newest first.
func (s Jobs) List(ctx context.Context, creator string) (all []*Job, err error) {
	err = s.each(ctx, "", nameOf(creator, ""), func(j *Job) error {
		all = append(all, j)
		return nil
	})
	slices.SortStableFunc(all, func(a, b *Job) int { return b.Created.Compare(a.Created) })
	return all, err
}

// each calls f for the jobs on a list ("": any) whose names have a prefix.
func (s Jobs) each(ctx context.Context, list, prefix string, f func(*Job) error) error {
	q := namescan.Query{Kind: store.NameBatchJob, Owner: list, After: prefix, While: prefix, Page: page}
	return namescan.Each(ctx, s.Names, q, func(n store.Name) error {
		j, err := decode(n)
		if err != nil {
			return err
		}
		return f(j)
	})
}

// update changes a job and returns it. change is called again if another change comes in between.
func (s Jobs) update(ctx context.Context, creator, id string, change func(*Job) error) (*Job, error) {
	for {
		j, gen, err := s.read(ctx, creator, id)
		if err == nil {
			err = change(j)
		}
		if err != nil {
			return nil, err
		}
		n, err := j.entry(gen)
		if err == nil {
			_, err = s.Names.UpdateName(ctx, n)
		}
		if !store.Is(err, store.KindConflict) {
			return j, err
		}
	}
}

// SetStatus confirms a job (Ready) or cancels it (Cancelled). One that has begun is Cancelling
// until its running tasks have ended and its report is written.
func (s Jobs) SetStatus(ctx context.Context, creator, id string, to Status, reason string) (*Job, error) {
	if !to.in(Ready, Cancelled) || len(reason) > 256 {
		return nil, badRequest("requestedJobStatus must be Ready or Cancelled, and the reason can have at most 256 characters.")
	}
	return s.update(ctx, creator, id, func(j *Job) error {
		switch j.Reason = reason; {
		case to == Ready && j.Status == Suspended, to == Cancelled && j.Status.in(New, Preparing, Suspended, Ready):
			j.become(to, s.Now())
		case to == Cancelled && j.Status.in(Active, Cancelling):
			j.Status = Cancelling
		default:
			return s3err.Msg(s3err.JobStatusException, fmt.Sprintf("A job that is %s cannot become %s.", j.Status, to))
		}
		return nil
	})
}

// SetPriority changes the priority of a job that has not ended.
func (s Jobs) SetPriority(ctx context.Context, creator, id string, priority int) error {
	_, err := s.update(ctx, creator, id, func(j *Job) error {
		if j.Status.ended() {
			return badRequest("The job is %s.", j.Status)
		}
		j.Request.Priority = priority
		return checkPriority(priority)
	})
	return err
}

// expire drops a job that ended long ago, and fails one that nobody has confirmed.
func (s Jobs) expire(ctx context.Context, j *Job) (schedule.Next, error) {
	now := s.Now()
	if j.Status.ended() {
		if wait := keepEnded - now.Sub(j.Ended); wait > 0 {
			return schedule.After(wait, ""), nil
		}
		return schedule.Idle, s.drop(ctx, j)
	}
	if wait := keepSuspended - now.Sub(j.Suspended); wait > 0 {
		return schedule.After(wait, "its creator's confirmation"), nil
	}
	_, err := s.update(ctx, j.Creator, j.ID, func(j *Job) error {
		if j.Status == Suspended {
			j.Failure = fail("JobNotConfirmed", "The job was not confirmed within 30 days.")
			j.become(Failed, now)
		}
		return nil
	})
	return schedule.Idle, err
}
