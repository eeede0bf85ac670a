package cloudwatch

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
)

func TestAlarmAndItsMessage(t *testing.T) {
	e := newEnv(t)
	e.ok("PutMetricAlarm", alarmWith("high", `"AlarmActions":["arn:aws:sns:::hook"],"Dimensions":[{"Name":"Host","Value":"a"}]`))
	want := `{"CompositeAlarms":[],"MetricAlarms":[{"AlarmName":"high","AlarmArn":"` + e.arn("high") + `",` + high + `,"Dimensions":[{"Name":"Host","Value":"a"}],
		"ActionsEnabled":true,"AlarmActions":["arn:aws:sns:::hook"],"OKActions":[],"InsufficientDataActions":[],
		"StateValue":"INSUFFICIENT_DATA","StateReason":"Unchecked: Initial alarm creation",
		"AlarmConfigurationUpdatedTimestamp":1772366400,"StateUpdatedTimestamp":1772366400,"StateTransitionedTimestamp":1772366400}]}`
	require.JSONEq(t, want, e.ok("DescribeAlarms", `{}`))

	set := func(state string) {
		e.ok("SetAlarmState", `{"AlarmName":"high","StateValue":"`+state+`","StateReason":"a drill"}`)
		e.h.Alarms.Deliver(t.Context())
	}
	e.ok("DisableAlarmActions", `{"AlarmNames":["high","absent"]}`)
	set("ALARM")
	e.ok("EnableAlarmActions", `{"AlarmNames":["high"]}`)
	set("ALARM")
	set("OK")
	require.Empty(t, e.sent)
	set("ALARM")
	require.Len(t, e.sent, 1)
	require.JSONEq(t, `{"AlarmName":"high","AlarmDescription":null,"AWSAccountId":"`+iam.AccountID(e.Identity(e.alice).CanonicalID)+`",
		"AlarmConfigurationUpdatedTimestamp":"2026-03-01T12:00:00.000+0000","NewStateValue":"ALARM","NewStateReason":"a drill",
		"StateChangeTime":"2026-03-01T12:00:00.000+0000","Region":"us-east-1","AlarmArn":"`+e.arn("high")+`","OldStateValue":"OK",
		"OKActions":[],"AlarmActions":["arn:aws:sns:::hook"],"InsufficientDataActions":[],
		"Trigger":{"MetricName":"Load","Namespace":"App","StatisticType":"Statistic","Statistic":"SUM","Unit":null,"Dimensions":[{"value":"a","name":"Host"}],
			"Period":60,"EvaluationPeriods":1,"DatapointsToAlarm":1,"ComparisonOperator":"GreaterThanThreshold","Threshold":0,
			"TreatMissingData":"missing","EvaluateLowSampleCountPercentile":""}}`, e.sent[0].Body)

	e.ok("DeleteAlarms", `{"AlarmNames":["high","high","absent"]}`)
	require.Equal(t, "ResourceNotFound", code(e.json(e.alice, "SetAlarmState", `{"AlarmName":"high","StateValue":"OK","StateReason":"x"}`)))
	require.Equal(t, `Alarm "high" deleted, Successfully executed action arn:aws:sns:::hook, Alarm updated from OK to ALARM, Alarm updated from ALARM to OK, `+
		`Alarm "high" updated, Alarm updated from INSUFFICIENT_DATA to ALARM, Alarm "high" updated, Alarm "high" created`,
		e.listed("DescribeAlarmHistory", `"AlarmName":"high","MaxRecords":3`))
	require.Equal(t, "Alarm updated from INSUFFICIENT_DATA to ALARM, Alarm updated from ALARM to OK, Alarm updated from OK to ALARM",
		e.listed("DescribeAlarmHistory", `"HistoryItemType":"StateUpdate","ScanBy":"TimestampAscending","MaxRecords":2`))
	require.Empty(t, e.listed("DescribeAlarmHistory", `"EndDate":1772366399`))
}

// listed returns the names of alarms, or the summaries of events, from all pages.
func (e *env) listed(op, members string) string {
	var all []string
	for next := ""; ; {
		page := okAs[struct {
			NextToken         string
			MetricAlarms      []struct{ AlarmName string }
			AlarmHistoryItems []struct{ HistorySummary string }
		}](e, op, fmt.Sprintf(`{%s,"NextToken":%q}`, members, next))
		for _, a := range page.MetricAlarms {
			all = append(all, a.AlarmName)
		}
		for _, item := range page.AlarmHistoryItems {
			all = append(all, item.HistorySummary)
		}
		if next = page.NextToken; next == "" {
			return strings.Join(all, ", ")
		}
	}
}

func TestDescribeAlarms(t *testing.T) {
	e := newEnv(t)
	e.ok("PutMetricData", `{"Namespace":"App","MetricData":[{"MetricName":"Load","Value":1,"Timestamp":1772366280}]}`)
	e.ok("PutMetricAlarm", alarmWith("a1", ``))
	e.ok("PutMetricAlarm", alarmWith("a2", `"ComparisonOperator":"LessThanOrEqualToThreshold","Period":120,"OKActions":["arn:aws:sns:us-east-1::hook"]`))
	e.ok("PutMetricAlarm", alarmWith("b", `"MetricName":"Other"`))
	for members, want := range map[string]string{
		`"MaxRecords":1`: "a1, a2, b", `"AlarmNamePrefix":"a","MaxRecords":1`: "a1, a2", `"AlarmNames":["b","x","a1"],"MaxRecords":1`: "a1, b",
		`"StateValue":"ALARM"`: "a1", `"StateValue":"OK"`: "a2", `"ActionPrefix":"arn:aws:sns:us"`: "a2", `"AlarmTypes":["CompositeAlarm"]`: "",
	} {
		require.Equal(t, want, e.listed("DescribeAlarms", members), members)
	}
	require.Equal(t, "a1, a2", e.listed("DescribeAlarmsForMetric", `"Namespace":"App","MetricName":"Load"`))
	require.Equal(t, "a2", e.listed("DescribeAlarmsForMetric", `"Namespace":"App","MetricName":"Load","Period":120`))
}

func TestTags(t *testing.T) {
	e := newEnv(t)
	resource := `"ResourceARN":"` + e.arn("high") + `"`
	e.ok("PutMetricAlarm", alarmWith("high", `"Tags":[{"Key":"a","Value":"1"},{"Key":"b","Value":"2"}]`))
	e.ok("PutMetricAlarm", alarmWith("high", `"Tags":[{"Key":"ignored","Value":"as by AWS"}]`))
	e.ok("TagResource", `{`+resource+`,"Tags":[{"Key":"a","Value":"3"},{"Key":"c","Value":""}]}`)
	e.ok("UntagResource", `{`+resource+`,"TagKeys":["b","x"]}`)
	require.JSONEq(t, `{"Tags":[{"Key":"a","Value":"3"},{"Key":"c","Value":""}]}`, e.ok("ListTagsForResource", `{`+resource+`}`))
	require.Equal(t, "ResourceNotFoundException", code(e.json(e.Root("bob"), "ListTagsForResource", `{`+resource+`}`)))
}

func TestBadAlarmsChangeNothing(t *testing.T) {
	e := newEnv(t)
	for members, want := range map[string]string{
		`"Threshold":null`: "not be null", `"Period":30`: "multiple of 60", `"EvaluationPeriods":1441`: "more than a day",
		`"Period":86400,"EvaluationPeriods":8`: "more than a week", `"DatapointsToAlarm":2`: "DatapointsToAlarm", `"Statistic":"Median"`: "Median",
		`"ComparisonOperator":"LessThanLowerThreshold"`: "enum", `"TreatMissingData":"panic"`: "enum", `"Unit":"Miles"`: "Miles",
		`"Statistic":null,"ExtendedStatistic":"p99"`: "percentiles", `"MetricName":null,"Metrics":[{"Id":"a"}]`: "metric math",
		`"OKActions":["arn:aws:sns:::absent"]`: "no such target", `"AlarmActions":["arn:aws:sns::123456789012:hook"]`: "a target of the account",
		`"InsufficientDataActions":["arn:aws:automate:us-east-1:ec2:stop"]`: "a target of the account", `"Tags":[{"Key":"aws:x","Value":""}]`: "aws:",
	} {
		w := e.json(e.alice, "PutMetricAlarm", alarmWith("bad", members))
		require.Equal(t, 400, w.Code, members)
		require.Contains(t, w.Body.String(), want, members)
	}
	require.Empty(t, e.listed("DescribeAlarmHistory", `"MaxRecords":1`))
}
