package cloudtrail

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/account/audit/history"
	"github.com/cairn-storage/cairn/account/audit/trail"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const (
	// visitEvery is how often a gateway looks whether something is due for an account's trails.
	visitEvery = 10 * time.Second
	// maxVisits is for how many accounts it does so at a time.
	maxVisits = 8

	firstExpiry = 10 * time.Minute
	expireEvery = time.Hour
)

// visit is the work for one account's trails.
type visit struct {
	gen     uint64
	began   time.Time
	running atomic.Bool
}

// work keeps the copy of the trails fresh and starts what is due, until ctx ends.
func (s *Service) work(ctx context.Context) {
	s.running.Go(func() { s.expire(ctx) })
	visits, places, failing := map[string]*visit{}, make(chan struct{}, maxVisits), false
	for retry.Sleep(ctx, time.Second) == nil {
		round, cancel := context.WithTimeout(ctx, startTime)
		err := s.trails.Refresh(round)
		if cancel(); !failing {
			s.warn(ctx, "cannot read the trails; auditing continues with the cached configuration", err)
		}
		failing = err != nil
		for account, gen := range s.trails.Generations() {
			v := visits[account]
			if v == nil {
				v = &visit{}
				visits[account] = v
			}
			if v.running.Load() || v.gen == gen && time.Since(v.began) < visitEvery {
				continue
			}
			v.gen, v.began = gen, time.Now()
			v.running.Store(true)
			s.running.Go(func() {
				places <- struct{}{}
				s.warn(ctx, "trail delivery failed and will be retried; see `aws cloudtrail get-trail-status`", s.deliver(ctx, account))
				<-places
				v.running.Store(false)
			})
		}
	}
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

func (s *Service) expire(ctx context.Context) {
	for pause := firstExpiry; retry.Sleep(ctx, pause) == nil; pause = expireEvery {
		s.warn(ctx, "cannot delete expired audit records; retrying in an hour", history.Expire(ctx, s.table, s.cfg.Now()))
	}
}

func (s *Service) warn(ctx context.Context, message string, err error) {
	if err != nil && ctx.Err() == nil {
		s.cfg.Logger.Warn(message, "cause", err)
	}
}
