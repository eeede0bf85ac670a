package cloudwatch

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/monitor/metric"
)

// maxDatapoints bounds a page of GetMetricData.
const maxDatapoints = 100_800

type getMetricDataInput struct {
	MetricDataQueries  []dataQuery `valid:"required,min=1,max=500"`
	StartTime, EndTime time.Time   `valid:"required"`
	ScanBy             string      `valid:"enum=TimestampDescending|TimestampAscending"`
	MaxDatapoints      int         `valid:"min=1"`
	NextToken          string      `valid:"max=1024"`
}

type dataQuery struct {
	ID         string `json:"Id" valid:"required,max=255" pattern:"[a-z][a-zA-Z0-9_]*"`
	MetricStat *metricStat
	Expression string
	Label      string `valid:"max=1024"`
	ReturnData *bool
	AccountID  string `json:"AccountId"`
}

type metricStat struct {
	Metric metric.Metric    `valid:"required"`
	Period int              `valid:"required,min=1,max=2147483647"`
	Stat   metric.Statistic `valid:"required"`
	Unit   metric.Unit
}

type getMetricDataOutput struct {
	MetricDataResults []dataResult
	NextToken         string `json:",omitempty"`
	Messages          []struct{}
}

type dataResult struct {
	ID         string `json:"Id"`
	Label      string
	Timestamps []time.Time
	Values     []float64
	StatusCode string
}

// dataCursor is where a page of GetMetricData begins: a query, and the time of its first
// datapoint in Unix seconds, or 0.
type dataCursor struct {
	Query uint32
	Time  int64
}

func (h *Handler) getMetricData(q *access.Request, in *getMetricDataInput) (*getMetricDataOutput, error) {
	queries, err := in.queries(q)
	at, bad := in.cursor()
	if err := cmp.Or(authorize(q, "*", nil), err, bad); err != nil {
		return nil, err
	}
	out, room := &getMetricDataOutput{}, min(cmp.Or(in.MaxDatapoints, maxDatapoints), maxDatapoints)
	for ; int(at.Query) < len(queries); at = (dataCursor{Query: at.Query + 1}) {
		d := &in.MetricDataQueries[at.Query]
		if d.ReturnData != nil && !*d.ReturnData {
			continue
		}
		points, err := h.Metrics.Read(q.Context(), q.Who.CanonicalID, queries[at.Query])
		if err != nil {
			return nil, err
		}
		points = in.rest(points, at.Time)
		n := min(len(points), room)
		r := d.result(points[:n])
		if room -= n; n < len(points) {
			next, _ := binary.Append(nil, binary.BigEndian, dataCursor{at.Query, points[n].Time.Unix()}) // its size is fixed
			r.StatusCode, out.NextToken = "PartialData", token(next)
		}
		if out.MetricDataResults = append(out.MetricDataResults, r); out.NextToken != "" {
			break
		}
	}
	return out, nil
}

func (in *getMetricDataInput) cursor() (at dataCursor, _ error) {
	b, err := cursorOf(in.NextToken)
	if len(b) > 0 {
		if n, _ := binary.Decode(b, binary.BigEndian, &at); n != len(b) || int(at.Query) >= len(in.MetricDataQueries) {
			err = errToken
		}
	}
	return at, err
}

// rest returns points in the order that is asked for, from a time on unless that is 0.
func (in *getMetricDataInput) rest(points []metric.Datapoint, from int64) []metric.Datapoint {
	before := -1
	if in.ScanBy != "TimestampAscending" {
		slices.Reverse(points)
		before = 1
	}
	return slices.DeleteFunc(points, func(p metric.Datapoint) bool { return from != 0 && cmp.Compare(p.Time.Unix(), from) == before })
}

func (in *getMetricDataInput) queries(q *access.Request) (all []metric.Query, _ error) {
	ids := map[string]bool{}
	for _, d := range in.MetricDataQueries {
		s := d.MetricStat
		switch {
		case d.Expression != "":
			return nil, notOffered("metric math, searches or Metrics Insights; in the query \"" + d.ID + "\", use a MetricStat instead of an Expression")
		case strings.Contains(d.Label, "${"):
			return nil, notOffered("dynamic labels")
		case s == nil:
			return nil, invalidCombination("The query %s has no MetricStat.", d.ID)
		case ids[d.ID]:
			return nil, invalid("The Id %s is used by more than one query.", d.ID)
		}
		query, err := newQuery(s.Metric, s.Unit, in.StartTime, in.EndTime, s.Period)
		if err := cmp.Or(err, s.Stat.Check(), ownAccount(q, d.AccountID)); err != nil {
			return nil, err
		}
		ids[d.ID], all = true, append(all, query)
	}
	return all, nil
}

func (d *dataQuery) result(points []metric.Datapoint) dataResult {
	r := dataResult{ID: d.ID, Label: cmp.Or(d.Label, d.MetricStat.Metric.MetricName), StatusCode: "Complete"}
	for _, p := range points {
		r.Timestamps, r.Values = append(r.Timestamps, p.Time), append(r.Values, d.MetricStat.Stat.Of(p.Tally))
	}
	return r
}
