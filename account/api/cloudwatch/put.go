package cloudwatch

import (
	"cmp"
	"math"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/metric"
	"github.com/cairn-storage/cairn/internal/tally"
)

// maxValue is AWS's bound of a value's magnitude. Sums of such stay finite.
const maxValue = 0x1p360

type putMetricDataInput struct {
	Namespace        string  `valid:"required,max=255" pattern:"[^:[:cntrl:]][^[:cntrl:]]*"`
	MetricData       []datum `valid:"max=1000" audit:"-"`
	EntityMetricData []struct{}
}

type datum struct {
	MetricName      string             `valid:"required,max=255" pattern:"[^[:cntrl:]]+"`
	Dimensions      []metric.Dimension `valid:"max=30"`
	Timestamp       time.Time
	Unit            metric.Unit
	Value           *float64
	Values, Counts  []float64 `valid:"max=150"`
	StatisticValues *struct {
		SampleCount, Sum, Minimum, Maximum *float64 `valid:"required"`
	}
}

func (h *Handler) putMetricData(q *access.Request, in *putMetricDataInput) (*query.None, error) {
	switch err := authorize(q, "*", iam.Keys{}.Set("cloudwatch:namespace", in.Namespace)); {
	case err != nil:
		return nil, err
	case len(in.EntityMetricData) > 0:
		return nil, notOffered("entities; use MetricData")
	case len(in.MetricData) == 0:
		return nil, invalid("The parameter MetricData is required.")
	case strings.HasPrefix(in.Namespace, metric.Reserved):
		return nil, invalid("The value %s for parameter Namespace is invalid: namespaces that begin with %s are reserved.", in.Namespace, metric.Reserved)
	}
	points, now := make([]metric.Point, len(in.MetricData)), h.Now()
	for i := range points {
		var err error
		if points[i], err = in.MetricData[i].point(in.Namespace, now); err != nil {
			return nil, err
		}
	}
	return nil, h.Metrics.Put(q.Context(), q.Who.CanonicalID, points)
}

func (d *datum) point(namespace string, now time.Time) (p metric.Point, err error) {
	p.Metric = metric.Metric{Namespace: namespace, MetricName: d.MetricName, Dimensions: d.Dimensions}
	if p.Unit, p.Time = cmp.Or(d.Unit, metric.None), d.Timestamp; p.Time.IsZero() {
		p.Time = now
	}
	if p.Time.Before(now.Add(-metric.MaxAge)) || p.Time.After(now.Add(metric.MaxAhead)) {
		return p, invalid("The Timestamp of %s must be within the past two weeks and the next two hours.", d.MetricName)
	}
	p.Tally, err = d.tally()
	return p, cmp.Or(err, p.Metric.Check(), p.Unit.Check())
}

func (d *datum) tally() (t tally.Tally, err error) {
	switch s := d.StatisticValues; {
	case d.Value != nil && s == nil && len(d.Values)+len(d.Counts) == 0:
		t = tally.Of(*d.Value)
	case d.Value == nil && s != nil && len(d.Values)+len(d.Counts) == 0:
		t = tally.Tally{Count: *s.SampleCount, Sum: *s.Sum, Min: *s.Minimum, Max: *s.Maximum}
	case d.Value != nil || s != nil || len(d.Values) == 0:
		return t, invalidCombination("Exactly one of Value, Values and StatisticValues must be given for %s.", d.MetricName)
	case len(d.Counts) != 0 && len(d.Counts) != len(d.Values):
		return t, invalidCombination("Values and Counts of %s must have the same length.", d.MetricName)
	}
	for i, v := range d.Values {
		n := 1.0
		if len(d.Counts) > 0 {
			n = d.Counts[i]
		}
		if n < 0 {
			return t, invalid("The Counts of %s must not be negative.", d.MetricName)
		}
		t.Add(tally.Times(n, v))
	}
	// It is written so that what is not a number fails.
	if !(t.Count >= 1/maxValue && t.Min <= t.Max && max(t.Count, math.Abs(t.Sum), -t.Min, t.Max) <= maxValue) {
		return t, invalid("The values of %s must be within ±2^360, their count above 0, and Minimum not above Maximum.", d.MetricName)
	}
	return t, nil
}
