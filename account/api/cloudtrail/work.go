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
	// visitEvery is how often an account's trails are examined for records and digests that are due.
	visitEvery = 10 * time.Second
	// maxVisits is for how many accounts a gateway does so at a time.
	maxVisits = 8

	expireEvery = time.Hour
)

// refresh keeps the copy of the trails fresh, until ctx ends.
func (s *Service) refresh(ctx context.Context) {
	failing := false
	for retry.Sleep(ctx, time.Second) == nil {
		round, cancel := context.WithTimeout(ctx, startTime)
		err := s.trails.Refresh(round)
		cancel()
		if !failing {
			s.warn(ctx, "cannot read the trails; auditing continues with the cached configuration", err)
		}
		failing = err != nil
	}
}

func (s *Service) deliveryJob() schedule.Job {
	return schedule.Job{JobSpec: store.JobSpec{Name: "trail-delivery", Of: store.NameTrails}, AtOnce: maxVisits, Run: s.visit}
}

// visit delivers for one account.
func (s *Service) visit(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
	account := run.Resource.Name
	if s.trails.Generations()[account] < run.Resource.Gen && len(run.Resource.Attrs) > 0 {
		return schedule.After(time.Second, "this node's copy of the trails"), nil
	}
	if len(s.trails.Of(account)) == 0 {
		return schedule.Idle, nil
	}
	err := s.deliver(ctx, account)
	if err == nil && s.deliverer.Load().Postponed(ctx, account) {
		return schedule.Leased(visitEvery), nil
	}
	return schedule.After(visitEvery, "the next log file or digest"), err
}

// deliver does what is due for an account's trails, if this process has a way to S3.
func (s *Service) deliver(ctx context.Context, account string) (err error) {
	if d := s.deliverer.Load(); d != nil {
		for _, t := range s.trails.Of(account) {
			err = errors.Join(err, s.deleteIfOrphan(ctx, &t), d.Deliver(ctx, account, t.ID))
		}
	}
	return err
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
