package cloudwatch

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/monitor/alarm"
	"github.com/cairn-storage/cairn/account/monitor/metric"
)

// Every operation, in every protocol, for every sort of caller. D.2.
func TestMatrix(t *testing.T) {
	e := newEnv(t)
	m := metric.Metric{Namespace: "App", MetricName: "Load", Dimensions: []metric.Dimension{{Name: "Host", Value: "private"}}}
	names, resource := &alarmNamesInput{[]string{"high"}}, resourceInput{e.arn("high")}
	from, to := noon.Add(-time.Hour), noon.Add(time.Hour)
	inputs := map[string]any{
		"PutMetricData":       &putMetricDataInput{Namespace: "Other", MetricData: []datum{{MetricName: "Load", Value: new(1.0)}}},
		"ListMetrics":         &listMetricsInput{},
		"GetMetricStatistics": &getMetricStatisticsInput{Metric: m, StartTime: from, EndTime: to, Period: 60, Statistics: []metric.Statistic{metric.Sum}},
		"GetMetricData":       &getMetricDataInput{MetricDataQueries: []dataQuery{{ID: "a", MetricStat: &metricStat{m, 60, metric.Sum, ""}}}, StartTime: from, EndTime: to},
		"PutMetricAlarm": &putMetricAlarmInput{definition: definition{
			AlarmName: "new", Namespace: "App", MetricName: "Load", Statistic: metric.Sum, Period: 60, EvaluationPeriods: 1,
			Threshold: new(1.0), ComparisonOperator: "LessThanThreshold",
		}},
		"DeleteAlarms": names, "EnableAlarmActions": names, "DisableAlarmActions": names,
		"SetAlarmState":           &setAlarmStateInput{AlarmName: "high", StateValue: alarm.OK, StateReason: "a test"},
		"DescribeAlarms":          &describeAlarmsInput{},
		"DescribeAlarmsForMetric": &describeAlarmsForMetricInput{Metric: m},
		"DescribeAlarmHistory":    &describeAlarmHistoryInput{},
		"TagResource":             &tagResourceInput{resource, []tag{{"a", new("b")}}},
		"UntagResource":           &untagResourceInput{resource, []string{"team"}},
		"ListTagsForResource":     &resource,
	}
	const dimensions = `"Dimensions":[{"Name":"Host","Value":"private"}]`
	e.ok("PutMetricData", `{"Namespace":"App","MetricData":[{"MetricName":"Load","Value":777000777,`+dimensions+`}]}`)
	state := func() string {
		a, err := e.h.Alarms.Get(t.Context(), e.Identity(e.alice).CanonicalID, "high")
		require.NoError(t, err)
		require.NotNil(t, a)
		return fmt.Sprint(a.Version, e.ok("ListMetrics", `{}`), e.ok("DescribeAlarms", `{}`))
	}
	for _, op := range e.h.query.Names() {
		require.Contains(t, inputs, op)
		cases := e.Matrix("alice", "cloudwatch:"+op)
		for protocol, send := range protocols {
			e.ok("PutMetricAlarm", alarmWith("high", dimensions+`,"Tags":[{"Key":"team","Value":"private"}]`))
			before := state()
			for _, c := range cases {
				if c.Want == iamtest.Allowed && before != "" {
					require.Equal(t, before, state(), "%s in %s has changed something for who may not", op, protocol)
					before = ""
				}
				w := send(e, c.Caller, op, inputs[op])
				body := w.Body.String()
				what := fmt.Sprintf("%s in %s, %s: %q", op, protocol, c.Name, body)
				switch c.Want {
				case iamtest.Allowed:
					require.Equal(t, 200, w.Code, what)
				case iamtest.Denied:
					require.Contains(t, body, "AccessDenied", what)
				case iamtest.Unauthenticated:
					require.Regexp(t, "Signature|Token|UnrecognizedClient", body, what)
					require.Contains(t, []int{400, 403}, w.Code, what)
				case iamtest.Stranger:
					require.NotRegexp(t, `private|777000777|7\.77`, body, what)
				}
			}
		}
	}
}

func TestResourcesAndConditionKeys(t *testing.T) {
	e := newEnv(t)
	e.ok("PutMetricAlarm", alarmWith("ours", `"Tags":[{"Key":"team","Value":"red"}]`))
	e.ok("PutMetricAlarm", alarmWith("theirs", ``))
	u := e.User("alice", iamtest.Inline(`{"Version":"2012-10-17","Statement":[
		{"Effect":"Allow","Action":"cloudwatch:PutMetricData","Resource":"*","Condition":{"StringEquals":{"cloudwatch:namespace":"App"}}},
		{"Effect":"Allow","Action":["cloudwatch:DescribeAlarms","cloudwatch:DeleteAlarms"],"Resource":"*","Condition":{"StringEquals":{"aws:ResourceTag/team":"red"}}},
		{"Effect":"Allow","Action":"cloudwatch:PutMetricAlarm","Resource":"`+e.arn("red-*")+`"},
		{"Effect":"Allow","Action":"cloudwatch:TagResource","Resource":"*","Condition":{"StringEquals":{"aws:RequestTag/team":"red"}}},
		{"Effect":"Deny","Action":"*","Resource":"*","Condition":{"ForAnyValue:StringLike":{"cloudwatch:AlarmActions":"*:hook"}}}]}`))
	for _, c := range [][3]string{
		{"PutMetricData", `{"Namespace":"App","MetricData":[{"MetricName":"a","Value":1}]}`, ""},
		{"PutMetricData", `{"Namespace":"Other","MetricData":[{"MetricName":"a","Value":1}]}`, "AccessDenied"},
		{"PutMetricAlarm", alarmWith("red-1", ``), ""},
		{"PutMetricAlarm", alarmWith("blue-1", ``), "AccessDenied"},
		{"PutMetricAlarm", alarmWith("red-2", `"Tags":[{"Key":"team","Value":"blue"}]`), "AccessDenied"},
		{"PutMetricAlarm", alarmWith("red-2", `"Tags":[{"Key":"team","Value":"red"}]`), ""},
		{"PutMetricAlarm", alarmWith("red-3", `"OKActions":["arn:aws:sns:::hook"]`), "AccessDenied"},
		{"DescribeAlarms", `{}`, "AccessDenied"},
		{"DescribeAlarms", `{"AlarmNames":["ours"]}`, ""},
		{"DescribeAlarms", `{"AlarmNames":["ours","theirs"]}`, "AccessDenied"},
		{"DeleteAlarms", `{"AlarmNames":["ours","theirs"]}`, "AccessDenied"},
		{"DeleteAlarms", `{"AlarmNames":["ours"]}`, ""}, // so it was still there, with its tag
	} {
		require.Equal(t, c[2], code(e.json(u, c[0], c[1])), c)
	}
}

func TestFeatures(t *testing.T) { iamtest.Documented(t, "cloudwatch", newEnv(t).h.query.Names()) }
