package offsite

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/store"
)

const maxRetryWait = 5 * time.Minute

// job returns a job of the cluster that runs when it is due, and after each change of the record.
func (s *Service) job(name string, run func(context.Context, site, *record.Record, schedule.Token) (schedule.Next, error)) schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{Name: name, DependsOn: func(kind store.NameKind, _ string) bool { return kind == store.NameOffsite }},
		Run: func(ctx context.Context, r *schedule.Run) (schedule.Next, error) {
			at, err := s.site()
			if err != nil {
				return schedule.Idle, err
			}
			state, err := at.state()
			switch {
			case err != nil:
				return schedule.Idle, err
			case at.cluster().CollectionHeld:
				return schedule.After(time.Minute, "the restore to be accepted"), nil
			}
			return run(ctx, at, state, r.Token)
		},
	}
}

func (s *Service) backupJob() schedule.Job {
	job := s.job("offsite-backup", func(ctx context.Context, at site, state *record.Record, token schedule.Token) (schedule.Next, error) {
		interval := s.cfg.Settings.Interval
		// A point from the future, after a correction of the clock, must not stop the backups unnoticed.
		if age := s.cfg.Now().Sub(state.Taken).Abs(); age < interval {
			return schedule.After(interval-age, "the next point"), nil
		}
		// Each attempt flushes the open volumes, so a target that stays full must not cause many.
		if wait := min(interval/12, maxRetryWait) - s.cfg.Now().Sub(state.Failed).Abs(); wait > 0 {
			return schedule.After(wait, "the next attempt"), nil
		}
		_, err := s.tryRun(ctx, at, token, &record.Meter{})
		return schedule.After(time.Second, "the next point"), err
	})
	job.Finish = true
	return job
}

func (s *Service) verifyJob() schedule.Job {
	return s.job("offsite-verification", func(ctx context.Context, at site, state *record.Record, _ schedule.Token) (schedule.Next, error) {
		var request client.OffsiteVerifyRequest
		switch {
		case state.Newest != nil:
			request.Point = state.Newest.ID
		case state.Damage.Unmarked && len(state.Points) > 0:
			request.Point = slices.Max(state.Points)
		default:
			return schedule.Idle, nil
		}
		interval := s.cfg.Settings.VerifyInterval
		last := cmp.Or(state.Verified, &client.OffsiteVerification{})
		replaced := last.Faults > 0 && state.Damage.Reports == 0 && archive.PointID(request.Point).Time().After(last.At)
		unexplored := state.Damage.Unmarked && state.Damage.Reports == 0 && last.Read < last.Objects
		if age := s.cfg.Now().Sub(last.At).Abs(); age < interval && !replaced && !unexplored {
			return schedule.After(interval-age, "the next check"), nil
		}
		// Damage that was found once is a reason to look for more.
		request.All = last.Faults > 0 || state.Damage.Unmarked || state.FullRead.Directories > 0
		_, err := s.verify(ctx, request, &record.Meter{}, request.All)
		if err != nil && ctx.Err() == nil {
			_, _ = at.update(ctx, func(r *record.Record) error { // else the job's own error shows
				r.VerifyError = brief(err.Error())
				return nil
			})
		}
		return schedule.After(interval, "the next check"), err
	})
}
