package offsite

import (
	"cmp"
	"context"
	"path"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/verify"
	"github.com/cairn-storage/cairn/store"
)

// maxRecorded bounds the damaged objects that the status shows.
const maxRecorded = 5

// Verify checks a point. The status shows the result if it is about the newest point or has damage,
// and the next run replaces the damaged objects that the cluster still has.
func (s *Service) Verify(ctx context.Context, x client.OffsiteVerifyRequest, meter *record.Meter) (*client.OffsiteVerification, error) {
	return s.verify(ctx, x, meter, false)
}

// verify is [Service.Verify]. With resumable, it continues the cluster's unfinished full read.
func (s *Service) verify(ctx context.Context, x client.OffsiteVerifyRequest, meter *record.Meter, resumable bool) (*client.OffsiteVerification, error) {
	at, err := s.site()
	if err != nil {
		return nil, err
	}
	before, err := at.state()
	if err != nil {
		return nil, err
	}
	began := s.cfg.Now()
	point, err := s.Find(ctx, x.OffsiteSelection)
	if archive.DamageOf(err) != nil || store.Is(err, store.KindNotFound) {
		return nil, cmp.Or(at.noteLostManifest(ctx, x.OffsiteSelection, began, err), err)
	}
	if err != nil {
		return nil, err
	}
	defer s.Keep(ctx, point)()
	own := point.Folder == at.folder && x.AsOf.IsZero()
	point.Store = s.link.To(point.Store)
	options := verify.Options{Depth: verify.Reading(x.All), Machines: s.cfg.Machines, Meter: meter, Mark: own}
	older := before.Newest != nil && string(point.ID) < before.Newest.ID
	if resumable && own && !older {
		options.Resume = cmp.Or(before.FullRead, record.Cursor{Began: began, Point: point.ID.Time()})
		options.Checkpoint = at.checkpoints(ctx, before, options.Resume)
		began = options.Resume.Began // the result is as old as its oldest part
	}
	report, found, err := Report(ctx, point, options)
	if err != nil {
		return nil, err
	}
	report.At = began.UTC()
	if !own || older && report.Faults == 0 {
		return report, nil
	}
	_, err = at.update(ctx, func(r *record.Record) error {
		r.VerifyError = ""
		if report.Faults == 0 && !x.All && r.Damage.Reports > 0 && r.Verified != nil { // a sample disproves nothing
			r.Verified.At = report.At
			return nil
		}
		r.Verified = new(*report)
		r.Verified.Damaged = first(report.Damaged, maxRecorded)
		r.Verified.Affected = nil // more people may read the status than the names of objects
		if report.Read == report.Objects && !older {
			r.ReadAll(before)
		}
		if report.Faults > 0 {
			r.ReportDamage(found.Unmarked)
		}
		return nil
	})
	return report, err
}

// checkpoints returns the function that advances the record's cursor, until more damage is suspected.
func (at site) checkpoints(ctx context.Context, before *record.Record, cursor record.Cursor) func(int) {
	return func(directories int) {
		cursor.Directories = directories
		_, _ = at.update(ctx, func(r *record.Record) error { // else a later read repeats more
			if r.Suspicions == before.Suspicions {
				r.FullRead = cursor
			}
			return nil
		})
	}
}

// NoteDamage records the damaged objects that a restore has met, as a verification would.
func (s *Service) NoteDamage(ctx context.Context, point *archive.Point, damaged []*archive.Damage) error {
	at, err := s.site()
	if err != nil || len(damaged) == 0 || point.Folder != at.folder {
		return err
	}
	var names []string
	unmarked := len(damaged) >= verify.MaxNamed
	for _, d := range damaged {
		names = append(names, d.Error())
		unmarked = unmarked || point.Mark(ctx, d) != nil
	}
	_, err = at.update(ctx, func(r *record.Record) error {
		if n := int64(len(damaged)); r.Verified == nil || r.Verified.Faults < n {
			r.Verified = &client.OffsiteVerification{Point: string(point.ID), At: s.cfg.Now().UTC(), Objects: n, Faults: n, Damaged: first(names, maxRecorded)}
		}
		r.ReportDamage(unmarked)
		return nil
	})
	return err
}

// noteLostManifest records that a point could not be opened, if the status names it as the newest.
func (at site) noteLostManifest(ctx context.Context, which client.OffsiteSelection, now time.Time, cause error) error {
	_, err := at.update(ctx, func(r *record.Record) error {
		if r.Newest != nil && cmp.Or(which.Point, r.Newest.ID) == r.Newest.ID && which.AsOf.IsZero() {
			r.Verified = &client.OffsiteVerification{Point: r.Newest.ID, At: now.UTC(), Objects: 1, Faults: 1, Damaged: []string{brief(cause.Error())}}
			if damage := archive.DamageOf(cause); damage != nil {
				r.Verified.Point = path.Base(damage.Name)
			}
			if r.Verified.Point == r.Newest.ID {
				r.Newest = nil
				r.Taken = time.Time{} // a run follows at once, and finds out what else is gone
			}
		}
		return nil
	})
	return err
}

func first(list []string, n int) []string { return list[:min(len(list), n)] }
