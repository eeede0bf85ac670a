package monitor

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// measurement is the last result of [Survey.MeasureOne] for a resource.
type measurement struct {
	ns       store.NS
	owner    string
	points   []metric.Point
	current  bool      // the resource has not changed since
	reported time.Time // the last span that got the points
}

// resourceJob returns the job of a survey of many resources.
func (s *Service) resourceJob(v Survey) schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{Name: jobPrefix + v.Name, Of: v.Of, Watches: store.AllCols, Service: store.Name{Kind: v.Of}.NS().Kind()},
		Wants:   func(n store.Name) bool { return n.State == store.NameActive },
		Delay:   time.Minute,
		AtOnce:  1,
		Run: func(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
			span := s.cfg.Now().Truncate(v.Every)
			err := s.surveyResource(ctx, &v, run, span)
			return schedule.After(span.Add(v.Every).Sub(s.cfg.Now()), ""), err
		},
	}
}

// surveyResource queues a resource's points of a span for the next report, once.
func (s *Service) surveyResource(ctx context.Context, v *Survey, run *schedule.Run, span time.Time) error {
	if run.Memo == nil {
		run.Memo = &measurement{ns: run.Resource.NS()}
	}
	m := run.Memo.(*measurement)
	m.current = m.current && !run.Changed
	if m.reported.Equal(span) {
		return nil
	}
	if !m.current {
		m.points = nil
		volatile, err := v.MeasureOne(ctx, run.Resource, func(owner string, p metric.Point) {
			m.owner = owner
			m.points = append(m.points, p)
		})
		if err != nil {
			s.runs.WithLabelValues(v.Name, "failed").Inc()
			return err
		}
		m.current = !volatile
	}
	s.runs.WithLabelValues(v.Name, "done").Inc()
	m.reported = span
	s.mu.Lock()
	defer s.mu.Unlock()
	s.measured = append(s.measured, *m)
	return nil
}

// takeMeasured returns the queued points as reports.
func (s *Service) takeMeasured() []*metric.Report {
	s.mu.Lock()
	measured := s.measured
	s.measured = nil
	s.mu.Unlock()
	// A resource is queued twice if its entry has changed. A report must have each level once.
	type key struct {
		ns   store.NS
		span int64
	}
	seen := map[key]bool{}
	points := map[string][]metric.Point{}
	for _, m := range measured {
		k := key{m.ns, m.reported.Unix()}
		if seen[k] {
			continue
		}
		seen[k] = true
		for _, p := range m.points {
			p.Time = m.reported
			points[m.owner] = append(points[m.owner], p)
		}
	}
	return s.reportsOf(points)
}
