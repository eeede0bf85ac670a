package alarm

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// slack is how many periods further back datapoints are looked for, to stand in for missing ones.
const slack = 2

// datapoint is a statistic of a period.
type datapoint struct {
	Time  time.Time `json:"timestamp"`
	Value float64   `json:"value"`
}

// verdict is what an alarm makes of datapoints.
type verdict struct {
	state     State // empty: it stays as it is
	evaluated []datapoint
	breaching int
	missing   int
}

// comparisons have the words for the operators, and what they say.
var comparisons = map[string]struct {
	words string
	holds func(value, threshold float64) bool
}{
	"GreaterThanOrEqualToThreshold": {"greater than or equal to", func(v, t float64) bool { return v >= t }},
	"GreaterThanThreshold":          {"greater than", func(v, t float64) bool { return v > t }},
	"LessThanThreshold":             {"less than", func(v, t float64) bool { return v < t }},
	"LessThanOrEqualToThreshold":    {"less than or equal to", func(v, t float64) bool { return v <= t }},
}

// judge decides on the datapoints before end, the oldest first, as the tables of "How alarm state
// is evaluated when data is missing" in AWS's user guide do.
func (d *Definition) judge(points []datapoint, end time.Time) verdict {
	v := verdict{state: OK, evaluated: points[max(0, len(points)-d.EvaluationPeriods):]}
	v.missing = d.EvaluationPeriods - len(v.evaluated)
	for _, p := range v.evaluated {
		if comparisons[d.ComparisonOperator].holds(p.Value, *d.Threshold) {
			v.breaching++
		}
	}
	switch treat := d.TreatMissingData; {
	case v.breaching >= d.needed(), treat == "breaching" && v.breaching+v.missing >= d.needed():
		v.state = Firing
	case treat == "breaching", treat == "notBreaching", v.breaching < len(v.evaluated):
	case treat == "ignore":
		v.state = ""
	case v.breaching > 0 && end.Sub(v.evaluated[0].Time) >= time.Duration(d.needed())*d.period():
		// All that is known breaches, and has had the time to be contradicted.
		v.state = Firing
	default:
		v.state = Insufficient
	}
	return v
}

// maxTold bounds the datapoints in a reason.
const maxTold = 10

// reason returns why an alarm has its state, for people and in JSON.
func (d *Definition) reason(v *verdict, now time.Time) (text, data string) {
	told := v.evaluated[max(0, len(v.evaluated)-maxTold):]
	values, list := []float64{}, []string{}
	for _, p := range told {
		values, list = append(values, p.Value), append(list, number(p.Value)+p.Time.Format(" (02/01/06 15:04:05)"))
	}
	data = toJSON(map[string]any{
		"version": "1.0", "queryDate": now.UTC().Format(timeFormat), "statistic": d.Statistic, "period": d.Period,
		"recentDatapoints": values, "threshold": d.Threshold, "evaluatedDatapoints": append([]datapoint{}, told...),
	})
	if v.state == Insufficient {
		return fmt.Sprintf("Insufficient Data: %d of the last %d datapoints were unknown.", v.missing, d.EvaluationPeriods), data
	}
	text = fmt.Sprintf("Threshold Crossed: %d out of the last %d datapoints [%s] were %s the threshold (%s) (minimum %d datapoints for ALARM)",
		v.breaching, d.EvaluationPeriods, strings.Join(list, ", "), comparisons[d.ComparisonOperator].words, number(*d.Threshold), d.needed())
	if v.missing > 0 {
		text += fmt.Sprintf(", and %d missing datapoints were treated as [%s]", v.missing, d.treatment())
	}
	return text + ".", data
}

func number(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }

func (d *Definition) treatment() string {
	if d.TreatMissingData == "" {
		return "missing"
	}
	return d.TreatMissingData
}
