package cloudwatch

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/account/monitor/metric"
)

const (
	metricAlarms   = "MetricAlarm"
	defaultRecords = 50
)

// paging is what the listings of alarms and of their history have in common.
type paging struct {
	AlarmTypes []string `valid:"max=3,enum=MetricAlarm|CompositeAlarm|LogAlarm"`
	MaxRecords int      `valid:"min=1,max=100"`
	NextToken  string   `valid:"max=2048"`
}

// wanted reports whether the only type of alarms that there is, is asked for.
func (p *paging) wanted() bool {
	return len(p.AlarmTypes) == 0 || slices.Contains(p.AlarmTypes, metricAlarms)
}

func (p *paging) limit() int { return cmp.Or(p.MaxRecords, defaultRecords) }

type metricAlarm struct {
	AlarmArn string
	alarm.Definition
	alarm.Status
	AlarmConfigurationUpdatedTimestamp time.Time
}

func (h *Handler) describe(q *access.Request, a *alarm.Alarm) metricAlarm {
	return metricAlarm{h.arn(q, a.AlarmName), a.Definition, a.Status, a.Defined}
}

type describeAlarmsInput struct {
	paging
	AlarmNames                              []string    `valid:"max=100" each:"min=1,max=255"`
	AlarmNamePrefix                         string      `valid:"max=255"`
	StateValue                              alarm.State `valid:"enum=OK|ALARM|INSUFFICIENT_DATA"`
	ActionPrefix                            string      `valid:"max=1024"`
	ChildrenOfAlarmName, ParentsOfAlarmName string
}

type describeAlarmsOutput struct {
	MetricAlarms    []metricAlarm
	CompositeAlarms []struct{}
	NextToken       string `json:",omitempty"`
}

func (in *describeAlarmsInput) matches(a *alarm.Alarm) bool {
	acts := func(action string) bool { return strings.HasPrefix(action, in.ActionPrefix) }
	return in.wanted() && in.ChildrenOfAlarmName+in.ParentsOfAlarmName == "" && // those of composite alarms
		(in.StateValue == "" || in.StateValue == a.StateValue) && (in.ActionPrefix == "" || slices.ContainsFunc(a.AllActions(), acts))
}

func (h *Handler) describeAlarms(q *access.Request, in *describeAlarmsInput) (*describeAlarmsOutput, error) {
	from, err := cursorOf(in.NextToken)
	alarms := h.Alarms.All(q.Context(), q.Who.CanonicalID, in.AlarmNamePrefix, string(from))
	switch {
	case len(in.AlarmNames) == 0:
		err = cmp.Or(authorize(q, h.arn(q, "*"), nil), err)
	case in.AlarmNamePrefix != "":
		err = invalidCombination("AlarmNames and AlarmNamePrefix cannot be given together.")
	default:
		alarms = h.named(q, in.AlarmNames, string(from))
	}
	if err != nil {
		return nil, err
	}
	out := &describeAlarmsOutput{}
	for a, err := range alarms {
		switch {
		case err != nil:
			return nil, err
		case !in.matches(a):
		case len(out.MetricAlarms) == in.limit():
			out.NextToken = token([]byte(a.AlarmName))
			return out, nil
		default:
			out.MetricAlarms = append(out.MetricAlarms, h.describe(q, a))
		}
	}
	return out, nil
}

// named yields those of the alarms that exist and are not below from. It asks IAM for each.
func (h *Handler) named(q *access.Request, names []string, from string) iter.Seq2[*alarm.Alarm, error] {
	return func(yield func(*alarm.Alarm, error) bool) {
		for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
			a, err := h.find(q, h.getter(q), name, iam.Keys{})
			if (err != nil || a != nil && name >= from) && !yield(a, err) {
				return
			}
		}
	}
}

type describeAlarmsForMetricInput struct {
	metric.Metric
	Statistic         metric.Statistic
	ExtendedStatistic string
	Period            int
	Unit              metric.Unit
}

type describeAlarmsForMetricOutput struct{ MetricAlarms []metricAlarm }

func (h *Handler) describeAlarmsForMetric(q *access.Request, in *describeAlarmsForMetricInput) (*describeAlarmsForMetricOutput, error) {
	if err := authorize(q, "*", nil); err != nil {
		return nil, err
	}
	out := &describeAlarmsForMetricOutput{}
	for a, err := range h.Alarms.All(q.Context(), q.Who.CanonicalID, "", "") {
		if err != nil {
			return nil, err
		}
		if a.Is(in.Metric) && in.ExtendedStatistic == "" && anyOr(in.Statistic, a.Statistic) && anyOr(in.Period, a.Period) && anyOr(in.Unit, a.Unit) {
			out.MetricAlarms = append(out.MetricAlarms, h.describe(q, a))
		}
	}
	return out, nil
}

// anyOr reports whether nothing is wanted, or what there is.
func anyOr[T comparable](want, have T) bool { return cmp.Or(want, have) == have }

type describeAlarmHistoryInput struct {
	paging
	AlarmName          string `valid:"max=255"`
	AlarmContributorId string
	HistoryItemType    string `valid:"enum=ConfigurationUpdate|StateUpdate|Action|AlarmContributorStateUpdate|AlarmContributorAction"`
	StartDate, EndDate time.Time
	ScanBy             string `valid:"enum=TimestampDescending|TimestampAscending"`
}

type describeAlarmHistoryOutput struct {
	AlarmHistoryItems []historyItem
	NextToken         string `json:",omitempty"`
}

type historyItem struct {
	AlarmName, AlarmType, HistoryItemType, HistorySummary, HistoryData string
	Timestamp                                                          time.Time
}

func (in *describeAlarmHistoryInput) matches(e *alarm.Event) bool {
	return in.wanted() && in.AlarmContributorId == "" && anyOr(in.AlarmName, e.AlarmName) && anyOr(in.HistoryItemType, e.HistoryItemType) &&
		!e.Timestamp.Before(in.StartDate) && (in.EndDate.IsZero() || !e.Timestamp.After(in.EndDate))
}

func (h *Handler) describeAlarmHistory(q *access.Request, in *describeAlarmHistoryInput) (_ *describeAlarmHistoryOutput, err error) {
	if in.AlarmName == "" {
		err = authorize(q, h.arn(q, "*"), nil)
	} else {
		_, err = h.find(q, h.getter(q), in.AlarmName, iam.Keys{})
	}
	if err != nil {
		return nil, err
	}
	from, err := strconv.ParseUint(cmp.Or(in.NextToken, "0"), 10, 64)
	if err != nil {
		return nil, errToken
	}
	out := &describeAlarmHistoryOutput{}
	for e, err := range h.Alarms.History(q.Context(), q.Who.CanonicalID, in.ScanBy != "TimestampAscending", from) {
		switch {
		case err != nil:
			return nil, err
		case !in.matches(e):
		case len(out.AlarmHistoryItems) == in.limit():
			out.NextToken = strconv.FormatUint(e.Number, 10)
			return out, nil
		default:
			out.AlarmHistoryItems = append(out.AlarmHistoryItems, historyItem{e.AlarmName, metricAlarms, e.HistoryItemType, e.HistorySummary, e.HistoryData, e.Timestamp})
		}
	}
	return out, nil
}
