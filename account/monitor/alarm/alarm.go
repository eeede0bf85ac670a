package alarm

import (
	"cmp"
	"math"
	"time"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/monitor/metric"
)

// State is what an alarm has found. The words are stored.
type State string

// The states.
const (
	OK           State = "OK"
	Firing       State = "ALARM"
	Insufficient State = "INSUFFICIENT_DATA"
)

// Definition is what an account says of an alarm, under CloudWatch's names.
type Definition struct {
	AlarmName        string `valid:"required,max=255" pattern:"[^[:cntrl:]]+"`
	AlarmDescription string `json:",omitempty" valid:"max=1024"`

	metric.Metric
	Statistic          metric.Statistic
	Unit               metric.Unit `json:",omitempty"`
	Period             int         `valid:"required,min=1,max=604800"` // seconds
	EvaluationPeriods  int         `valid:"required,min=1,max=10080"`
	DatapointsToAlarm  int         `json:",omitempty" valid:"min=1"` // 0: all
	Threshold          *float64    `valid:"required"`
	ComparisonOperator string      `valid:"required,enum=GreaterThanOrEqualToThreshold|GreaterThanThreshold|LessThanThreshold|LessThanOrEqualToThreshold"`
	TreatMissingData   string      `json:",omitempty" valid:"enum=breaching|notBreaching|ignore|missing"` // "": missing

	ActionsEnabled          *bool
	OKActions               []string `valid:"max=5" each:"min=1,max=1024"`
	AlarmActions            []string `valid:"max=5" each:"min=1,max=1024"`
	InsufficientDataActions []string `valid:"max=5" each:"min=1,max=1024"`
}

// Status is an alarm's state and how it came about.
type Status struct {
	StateValue                 State
	StateReason                string
	StateReasonData            string `json:",omitempty"` // JSON
	StateUpdatedTimestamp      time.Time
	StateTransitionedTimestamp time.Time
}

// Alarm watches a metric of its account.
type Alarm struct {
	Definition
	Status
	Defined time.Time
	Tags    map[string]string `json:",omitempty"`
	Version uint64            // differs after every change
}

// ARN returns that of an account's alarm.
func ARN(region, owner, name string) string {
	return "arn:aws:cloudwatch:" + region + ":" + iam.AccountID(owner) + ":alarm:" + name
}

// check refuses what the constraints of single fields let through.
func (d *Definition) check() error {
	const day = 24 * time.Hour
	span := d.period() * time.Duration(d.EvaluationPeriods)
	switch {
	case d.Period%60 != 0:
		return metric.Invalid("Period must be a multiple of 60: Cairn stores metrics at one-minute resolution.")
	case d.period() < time.Hour && span > day:
		return metric.Invalid("Metrics cannot be checked across more than a day (EvaluationPeriods * Period must be <= 86400) for alarms using period < 3600")
	case span > 7*day:
		return metric.Invalid("Metrics cannot be checked across more than a week (EvaluationPeriods * Period must be <= 604800) for alarms using period >= 3600")
	case d.DatapointsToAlarm > d.EvaluationPeriods:
		return metric.Invalid("DatapointsToAlarm must be less than or equal to EvaluationPeriods.")
	case math.IsNaN(*d.Threshold) || math.IsInf(*d.Threshold, 0):
		return metric.Invalid("Threshold must be a finite number.")
	}
	return cmp.Or(d.Metric.Check(), d.Statistic.Check(), d.Unit.Check())
}

func (d *Definition) period() time.Duration { return time.Duration(d.Period) * time.Second }

// needed returns how many datapoints must breach.
func (d *Definition) needed() int { return cmp.Or(d.DatapointsToAlarm, d.EvaluationPeriods) }

// Actions returns those of a state.
func (d *Definition) Actions(s State) []string {
	switch s {
	case OK:
		return d.OKActions
	case Firing:
		return d.AlarmActions
	}
	return d.InsufficientDataActions
}

// AllActions returns those of all states.
func (d *Definition) AllActions() (all []string) {
	for _, s := range []State{OK, Firing, Insufficient} {
		all = append(all, d.Actions(s)...)
	}
	return all
}
