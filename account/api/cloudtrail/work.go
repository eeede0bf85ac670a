package cloudtrail

import (
	"context"
	"errors"
	"time"

	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/audit/trail"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

const (
	// maxVisits is for how many accounts a gateway delivers at a time.
	maxVisits = 8

	expireEvery = time.Hour
)

// refresh keeps the copy of the trails fresh, until ctx ends.
func (s *Service) refresh(ctx context.Context) {
	task := retry.Track(s.cfg.Store.Retries(), "audit-configuration", "")
	defer task.Done()
	failing := false
	for retry.Sleep(ctx, time.Second) == nil {
		round, cancel := context.WithTimeout(ctx, startTime)
		err := s.trails.Refresh(round)
		cancel()
		if !failing {
			s.warn(ctx, "cannot read the trails; auditing continues with the cached configuration", err)
		}
		failing = err != nil
		task.Note(err)
	}
}

func (s *Service) deliveryJob() schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{
			Name: "trail-delivery", Of: store.NameTrails,
			Table: tableName, Service: store.KindTable, Watches: store.AllCols,
			DependsOn: func(kind store.NameKind, _ string) bool { return kind == store.NameAccount }, // see deleteIfOrphan
		},
		Delay:  trail.CheckEvery,
		AtOnce: maxVisits,
		Run:    s.visit,
	}
}

// visit delivers for one account.
func (s *Service) visit(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
	account := run.Resource.Name
	if s.trails.Generations()[account] < run.Resource.Gen && len(run.Resource.Attrs) > 0 {
		return schedule.After(time.Second, "this node's copy of the trails"), nil
	}
	return s.deliver(ctx, account)
}

// deliver does what is due for an account's trails. One that fails does not hold up the others.
func (s *Service) deliver(ctx context.Context, account string) (_ schedule.Next, failed error) {
	for _, t := range s.trails.Of(account) {
		failed = errors.Join(failed, s.deleteIfOrphan(ctx, &t))
	}
	d := s.deliverer.Load()
	next, due, err := d.Next(ctx, account)
	if due {
		for _, t := range s.trails.Of(account) {
			failed = errors.Join(failed, d.Deliver(ctx, account, t.ID))
		}
		next, _, err = d.Next(ctx, account)
	}
	return next, errors.Join(failed, err)
}

// deleteIfOrphan deletes the trails of an account that was removed. They would write digests to
// another account's bucket for ever, or fail for ever.
func (s *Service) deleteIfOrphan(ctx context.Context, t *trail.Trail) error {
	if !t.Deleted.IsZero() {
		return nil
	}
	if _, err := s.cfg.IAM.Settings(ctx, t.Owner); !store.Is(err, store.KindNotFound) {
		return err
	}
	return s.trails.Change(ctx, t.Account(), func(all []trail.Trail) ([]trail.Trail, error) {
		for i := range all {
			all[i].Delete(s.cfg.Now())
		}
		return all, nil
	})
}

func (s *Service) expire(ctx context.Context) error { return history.Expire(ctx, s.table, s.cfg.Now()) }

func (s *Service) warn(ctx context.Context, message string, err error) {
	if err != nil && ctx.Err() == nil {
		s.cfg.Logger.Warn(message, "cause", err)
	}
}
