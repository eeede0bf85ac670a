package cloudwatch

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"

	"github.com/cairn-storage/cairn/account/api/access"
	"github.com/cairn-storage/cairn/account/api/access/query"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/account/monitor/metric"
)

func (h *Handler) arn(q *access.Request, name string) string {
	return alarm.ARN(h.region, q.Who.CanonicalID, name)
}

// find returns an alarm, or nil, if the caller may use the request's operation on it.
func (h *Handler) find(q *access.Request, get func(string) (*alarm.Alarm, error), name string, keys iam.Keys) (*alarm.Alarm, error) {
	a, err := get(name)
	if err != nil {
		return nil, err
	}
	if a != nil {
		keys.ResourceTags(a.Tags)
	}
	return a, authorize(q, h.arn(q, name), keys)
}

// getter reads the caller's alarms outside a change.
func (h *Handler) getter(q *access.Request) func(string) (*alarm.Alarm, error) {
	return func(name string) (*alarm.Alarm, error) { return h.Alarms.Get(q.Context(), q.Who.CanonicalID, name) }
}

func (h *Handler) change(q *access.Request, f func(*alarm.Change) error) error {
	return h.Alarms.Change(q.Context(), q.Who.CanonicalID, f)
}

type putMetricAlarmInput struct {
	// The definition is validated later, so that other sorts of alarms are refused as what they
	// are, and not for what they lack.
	definition
	Tags []tag `valid:"max=50"`

	Metrics                                                                []struct{}
	EvaluationCriteria                                                     *struct{}
	ThresholdMetricId, ExtendedStatistic, EvaluateLowSampleCountPercentile string
}

// definition is an [alarm.Definition] without its constraints.
type definition struct {
	AlarmName, AlarmDescription                      string
	Namespace, MetricName                            string
	Dimensions                                       []metric.Dimension
	Statistic                                        metric.Statistic
	Unit                                             metric.Unit
	Period, EvaluationPeriods, DatapointsToAlarm     int
	Threshold                                        *float64
	ComparisonOperator, TreatMissingData             string
	ActionsEnabled                                   *bool
	OKActions, AlarmActions, InsufficientDataActions []string
}

func (in *putMetricAlarmInput) check() (alarm.Definition, error) {
	d := alarm.Definition{
		AlarmName: in.AlarmName, AlarmDescription: in.AlarmDescription,
		Metric:    metric.Metric{Namespace: in.Namespace, MetricName: in.MetricName, Dimensions: in.Dimensions},
		Statistic: in.Statistic, Unit: in.Unit, Period: in.Period, EvaluationPeriods: in.EvaluationPeriods, DatapointsToAlarm: in.DatapointsToAlarm,
		Threshold: in.Threshold, ComparisonOperator: in.ComparisonOperator, TreatMissingData: in.TreatMissingData,
		ActionsEnabled: in.ActionsEnabled, OKActions: in.OKActions, AlarmActions: in.AlarmActions, InsufficientDataActions: in.InsufficientDataActions,
	}
	switch {
	case len(in.Metrics) > 0 || in.ThresholdMetricId != "" || in.EvaluationCriteria != nil:
		return d, notOffered("alarms on metric math, anomalies or queries; name one metric with Namespace and MetricName")
	case in.ExtendedStatistic != "" || in.EvaluateLowSampleCountPercentile != "":
		return d, notOffered("percentiles, because it does not store individual samples")
	}
	return d, access.Validate(&d)
}

func (h *Handler) putMetricAlarm(q *access.Request, in *putMetricAlarmInput) (*query.None, error) {
	d, err := in.check()
	tags, bad := tagMap(in.Tags)
	if err := cmp.Or(err, bad); err != nil {
		return nil, err
	}
	err = h.change(q, func(c *alarm.Change) error {
		keys := iam.Keys{}.RequestTags(tags).Set("cloudwatch:AlarmActions", d.AllActions()...)
		a, err := h.find(q, c.Get, d.AlarmName, keys)
		switch {
		case err != nil:
			return err
		case a != nil:
			return c.Update(a, d) // as at AWS, the request's tags are for a new alarm only
		case len(tags) > 0:
			err = q.Authorize(iam.Request{Action: "cloudwatch:TagResource", Resource: h.arn(q, d.AlarmName), Keys: keys})
		}
		if err != nil {
			return err
		}
		return c.Create(d, tags)
	})
	if err != nil {
		return nil, err
	}
	// It is evaluated at once. If that fails, it is within a minute like all others.
	if a, _ := h.getter(q)(d.AlarmName); a != nil {
		_ = h.Alarms.Evaluate(q.Context(), q.Who.CanonicalID, a)
	}
	return nil, nil
}

type alarmNamesInput struct {
	AlarmNames []string `valid:"required,min=1,max=100" each:"min=1,max=255"`
}

// each changes all of the alarms that exist, or none.
func (h *Handler) each(q *access.Request, in *alarmNamesInput, f func(*alarm.Change, *alarm.Alarm)) (*query.None, error) {
	return nil, h.change(q, func(c *alarm.Change) error {
		for _, name := range slices.Compact(slices.Sorted(slices.Values(in.AlarmNames))) {
			a, err := h.find(q, c.Get, name, iam.Keys{})
			if err != nil {
				return err
			}
			if a != nil {
				f(c, a)
			}
		}
		return nil
	})
}

func (h *Handler) deleteAlarms(q *access.Request, in *alarmNamesInput) (*query.None, error) {
	return h.each(q, in, (*alarm.Change).Delete)
}

func (h *Handler) enableAlarmActions(q *access.Request, in *alarmNamesInput) (*query.None, error) {
	return h.each(q, in, func(c *alarm.Change, a *alarm.Alarm) { c.Enable(a, true) })
}

func (h *Handler) disableAlarmActions(q *access.Request, in *alarmNamesInput) (*query.None, error) {
	return h.each(q, in, func(c *alarm.Change, a *alarm.Alarm) { c.Enable(a, false) })
}

type setAlarmStateInput struct {
	AlarmName       string      `valid:"required,max=255"`
	StateValue      alarm.State `valid:"required,enum=OK|ALARM|INSUFFICIENT_DATA"`
	StateReason     string      `valid:"max=1023"`
	StateReasonData string      `valid:"max=4000"`
}

func (h *Handler) setAlarmState(q *access.Request, in *setAlarmStateInput) (*query.None, error) {
	return nil, h.change(q, func(c *alarm.Change) error {
		a, err := h.find(q, c.Get, in.AlarmName, iam.Keys{})
		switch {
		case err != nil:
			return err
		case a == nil:
			return access.Errorf(http.StatusNotFound, "ResourceNotFound", "The account has no alarm %q.", in.AlarmName)
		case in.StateReasonData != "" && !json.Valid([]byte(in.StateReasonData)):
			return access.Errorf(http.StatusBadRequest, "InvalidFormat", "StateReasonData is not JSON.")
		}
		c.SetState(a, in.StateValue, in.StateReason, in.StateReasonData)
		return nil
	})
}
