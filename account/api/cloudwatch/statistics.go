package cloudwatch

import (
	"cmp"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/metric"
)

type listMetricsInput struct {
	Namespace, MetricName string `valid:"max=255" pattern:"[^[:cntrl:]]+"`
	Dimensions            []struct {
		Name  string `valid:"required,max=255"`
		Value string `valid:"max=1024"`
	} `valid:"max=10"`
	RecentlyActive string `valid:"enum=PT3H"`
	OwningAccount  string
	NextToken      string `valid:"max=1024"`
}

type listMetricsOutput struct {
	Metrics   []metric.Metric
	NextToken string `json:",omitempty"`
}

func (h *Handler) listMetrics(q *access.Request, in *listMetricsInput) (*listMetricsOutput, error) {
	cursor, err := cursorOf(in.NextToken)
	if err := cmp.Or(authorize(q, "*", nil), err, ownAccount(q, in.OwningAccount)); err != nil {
		return nil, err
	}
	f := metric.Filter{Namespace: in.Namespace, MetricName: in.MetricName, Within: metric.ListedFor}
	for _, d := range in.Dimensions {
		f.Dimensions = append(f.Dimensions, metric.Dimension(d))
	}
	if in.RecentlyActive != "" {
		f.Within = 3 * time.Hour
	}
	page, next, err := h.Metrics.List(q.Context(), q.Who.CanonicalID, f, cursor)
	return &listMetricsOutput{page, token(next)}, err
}

// ownAccount refuses the number of another account.
func ownAccount(q *access.Request, id string) error {
	if id != "" && id != iam.AccountID(q.Who.CanonicalID) {
		return notOffered("the metrics of other accounts")
	}
	return nil
}

// maxStatistics bounds the periods that GetMetricStatistics is asked for.
const maxStatistics = 1440

type getMetricStatisticsInput struct {
	metric.Metric
	StartTime, EndTime time.Time          `valid:"required"`
	Period             int                `valid:"required,min=1,max=2147483647"`
	Statistics         []metric.Statistic `valid:"max=5"`
	ExtendedStatistics []string
	Unit               metric.Unit
}

type getMetricStatisticsOutput struct {
	Label      string
	Datapoints []datapoint
}

type datapoint struct {
	Timestamp                                   time.Time
	Unit                                        metric.Unit
	SampleCount, Average, Sum, Minimum, Maximum *float64 `json:",omitempty"`
}

func (h *Handler) getMetricStatistics(q *access.Request, in *getMetricStatisticsInput) (*getMetricStatisticsOutput, error) {
	query, err := newQuery(in.Metric, in.Unit, in.StartTime, in.EndTime, in.Period)
	if err := cmp.Or(authorize(q, "*", nil), err, in.check()); err != nil {
		return nil, err
	}
	query.ByUnit = true
	points, err := h.Metrics.Read(q.Context(), q.Who.CanonicalID, query)
	out := &getMetricStatisticsOutput{Label: in.MetricName}
	for _, p := range points {
		d := datapoint{Timestamp: p.Time, Unit: p.Unit}
		fields := map[metric.Statistic]**float64{
			metric.SampleCount: &d.SampleCount, metric.Average: &d.Average, metric.Sum: &d.Sum, metric.Minimum: &d.Minimum, metric.Maximum: &d.Maximum,
		}
		for _, s := range in.Statistics {
			*fields[s] = new(s.Of(p.Tally))
		}
		out.Datapoints = append(out.Datapoints, d)
	}
	return out, err
}

func (in *getMetricStatisticsInput) check() (err error) {
	switch periods := (in.EndTime.Unix() - in.StartTime.Unix()) / int64(in.Period); {
	case len(in.ExtendedStatistics) > 0:
		return notOffered("percentiles, because it does not store individual samples")
	case len(in.Statistics) == 0:
		return invalidCombination("At least one of the parameters Statistics and ExtendedStatistics must be specified.")
	case periods > maxStatistics:
		return invalidCombination("You have requested up to %d datapoints, which exceeds the limit of %d. "+
			"You may reduce the datapoints requested by increasing Period, or decreasing the time range.", periods, maxStatistics)
	}
	for _, s := range in.Statistics {
		err = cmp.Or(err, s.Check())
	}
	return err
}

func newQuery(m metric.Metric, unit metric.Unit, from, to time.Time, period int) (metric.Query, error) {
	q := metric.Query{Metric: m, Unit: unit, From: from, To: to, Period: time.Duration(period) * time.Second}
	switch {
	case !from.Before(to):
		return q, invalid("The parameter StartTime must be less than the parameter EndTime.")
	case period%60 != 0:
		return q, invalid("The parameter Period must be a multiple of 60: Cairn stores metrics at one-minute resolution.")
	}
	return q, cmp.Or(m.Check(), unit.Check())
}
