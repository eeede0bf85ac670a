package monitor

import (
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/internal/schedule"
	"github.com/cairn-storage/cairn/store"
)

// measurement is the last result of [Survey.MeasureOne] for a resource.
type measurement struct {
	resource store.Name
	owner    string
	points   []metric.Point
	current  bool           // the resource has not changed since
	reported time.Time      // the last span that got the points
	repeat   *metric.Repeat // of those points; nil before the first
}

// repeats reports whether the stored points stand for the rest of their day.
func (m *measurement) repeats() bool { return m.repeat != nil && m.repeat.Every != 0 }

// resourceJob returns the job of a survey of many resources.
func (s *Service) resourceJob(v Survey) schedule.Job {
	return schedule.Job{
		JobSpec: store.JobSpec{Name: jobPrefix + v.Name, Of: v.Of, Watches: store.AllCols, Service: store.Name{Kind: v.Of}.NS().Kind()},
		Wants:   func(n store.Name) bool { return n.State == store.NameActive },
		Delay:   time.Minute,
		AtOnce:  1,
		Run: func(ctx context.Context, run *schedule.Run) (schedule.Next, error) {
			span := s.cfg.Now().Truncate(v.Every)
			if run.Memo == nil {
				run.Memo = &measurement{resource: run.Resource}
			}
			m := run.Memo.(*measurement)
			if m.current && m.repeats() && span.Before(metric.EndOfRepeats(m.reported)) {
				m.reported = span // readers have this span's point already
			}
			m.current = m.current && !run.Changed
			err := s.surveyResource(ctx, &v, m, span)
			next := span.Add(v.Every)
			if m.current && m.repeats() {
				next = metric.EndOfRepeats(span)
			}
			return schedule.After(next.Sub(s.cfg.Now()), ""), err
		},
	}
}

// surveyResource queues a resource's points of a span for the next report, once.
func (s *Service) surveyResource(ctx context.Context, v *Survey, m *measurement, span time.Time) error {
	if m.reported.Equal(span) {
		return nil
	}
	next, err := s.measure(ctx, v, *m)
	if m.repeats() && (err != nil || len(next.points) == 0) { // the old points must not hide that
		s.queue(m.endingAt(span))
		m.repeat = &metric.Repeat{}
	}
	if err != nil {
		s.runs.WithLabelValues(v.Name, "failed").Inc()
		return err
	}
	s.runs.WithLabelValues(v.Name, "done").Inc()
	*m = next
	m.reported = span
	if len(m.points) > 0 {
		s.queue(*m)
	}
	return nil
}

// measure returns the measurement that follows m.
func (s *Service) measure(ctx context.Context, v *Survey, m measurement) (measurement, error) {
	if !m.current {
		m.points = nil
		volatile, err := v.MeasureOne(ctx, m.resource, func(owner string, p metric.Point) {
			m.owner = owner
			m.points = append(m.points, p)
		})
		if err != nil {
			return m, err
		}
		m.current = !volatile
	}
	m.repeat = &metric.Repeat{}
	if m.current {
		m.repeat.Every = v.Every
	}
	return m, nil
}

func (s *Service) queue(m measurement) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.measured = append(s.measured, m)
}

// takeMeasured returns the queued points as reports.
func (s *Service) takeMeasured(ctx context.Context) []*metric.Report {
	s.mu.Lock()
	measured := s.measured
	s.measured = nil
	s.mu.Unlock()
	for _, m := range measured {
		s.repeating[m.resource.NS()] = m
	}
	measured = append(measured, s.endRepeats(ctx)...)
	// A resource is queued twice if its entry has changed. A report must have each level once.
	type key struct {
		ns   store.NS
		span int64
	}
	seen := map[key]bool{}
	points := map[string][]metric.Point{}
	for _, m := range slices.Backward(measured) {
		k := key{m.resource.NS(), m.reported.Unix()}
		if seen[k] {
			continue
		}
		seen[k] = true
		for _, p := range m.points {
			p.Time = m.reported
			p.Repeat = m.repeat
			points[m.owner] = append(points[m.owner], p)
		}
	}
	return s.reportsOf(points)
}

// endRepeats returns points that end the repeats of deleted resources. It looks at each resource
// once in a span, in this node's copy of the registry.
func (s *Service) endRepeats(ctx context.Context) (ends []measurement) {
	now := s.cfg.Now()
	for ns, m := range s.repeating {
		if !m.repeats() || now.After(metric.EndOfRepeats(m.reported)) {
			delete(s.repeating, ns)
			continue
		}
		span := now.Truncate(m.repeat.Every)
		if !span.After(m.reported) {
			continue
		}
		m.reported = span
		s.repeating[ns] = m
		entry, err := s.cfg.Store.Lookup(ctx, m.resource.Kind, m.resource.Name)
		if store.Is(err, store.KindNotFound) || err == nil && (entry.ID != m.resource.ID || entry.State != store.NameActive) {
			delete(s.repeating, ns)
			ends = append(ends, m.endingAt(span))
		}
	}
	return ends
}

// endingAt returns a measurement without samples, which ends the repeats of m.
func (m *measurement) endingAt(span time.Time) measurement {
	end := measurement{resource: m.resource, owner: m.owner, reported: span, repeat: &metric.Repeat{}}
	for _, p := range m.points {
		end.points = append(end.points, metric.Point{Metric: p.Metric, Unit: p.Unit, Level: true})
	}
	return end
}
