package cloudwatch

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/smithy-go/encoding/cbor"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/api/access"
)

const (
	hour = `"StartTime":1772362800,"EndTime":1772366460`
	data = `{"Namespace":"App","MetricData":[
		{"MetricName":"Load","Timestamp":1772366290,"Value":0,"Dimensions":[{"Name":"b","Value":"2"},{"Name":"a","Value":"1"}]},
		{"MetricName":"Load","Timestamp":1772366340,"Values":[1,4],"Counts":[2,1],"Dimensions":[{"Name":"a","Value":"1"},{"Name":"b","Value":"2"}]},
		{"MetricName":"Load","Unit":"Bytes","StatisticValues":{"SampleCount":2,"Sum":5,"Minimum":0,"Maximum":5},"Dimensions":[{"Name":"a","Value":"1"},{"Name":"b","Value":"2"}]},
		{"MetricName":"Loaded","Value":9}]}`
	load = `"Namespace":"App","MetricName":"Load","Dimensions":[{"Name":"a","Value":"1"},{"Name":"b","Value":"2"}]`
)

func TestPutListAndGet(t *testing.T) {
	e := newEnv(t)
	e.ok("PutMetricData", data)
	for filter, want := range map[string]string{
		`"RecentlyActive":"PT3H"`:                 `{` + load + `},{"Namespace":"App","MetricName":"Loaded","Dimensions":[]}`,
		`"Namespace":"App","MetricName":"Load"`:   `{` + load + `}`,
		`"Dimensions":[{"Name":"b"}]`:             `{` + load + `}`,
		`"Dimensions":[{"Name":"b","Value":"1"}]`: ``,
		`"Namespace":"Ap"`:                        ``,
	} {
		require.JSONEq(t, `{"Metrics":[`+want+`]}`, e.ok("ListMetrics", `{`+filter+`}`), filter)
	}
	require.JSONEq(t, `{"Label":"Load","Datapoints":[
		{"Timestamp":1772366100,"Unit":"None","SampleCount":4,"Average":1.5,"Sum":6,"Minimum":0,"Maximum":4},
		{"Timestamp":1772366400,"Unit":"Bytes","SampleCount":2,"Average":2.5,"Sum":5,"Minimum":0,"Maximum":5}]}`,
		e.ok("GetMetricStatistics", `{`+load+`,`+hour+`,"Period":300,"Statistics":["SampleCount","Average","Sum","Minimum","Maximum"]}`))
	require.JSONEq(t, `{"Label":"Load","Datapoints":[{"Timestamp":1772362800,"Unit":"None","Sum":6}]}`,
		e.ok("GetMetricStatistics", `{`+load+`,`+hour+`,"Period":7200,"Unit":"None","Statistics":["Sum"]}`))
}

func TestGetMetricDataInPages(t *testing.T) {
	e := newEnv(t)
	e.ok("PutMetricData", data)
	queries := hour + `,"MetricDataQueries":[{"Id":"a","MetricStat":{"Metric":{` + load + `},"Period":60,"Stat":"Sum"}},
		{"Id":"b","ReturnData":false,"MetricStat":{"Metric":{` + load + `},"Period":60,"Stat":"Sum"}},
		{"Id":"c","Label":"top","MetricStat":{"Metric":{` + load + `},"Period":60,"Stat":"Maximum","Unit":"None"}}]`
	require.JSONEq(t, `{"Messages":[],"MetricDataResults":[
		{"Id":"a","Label":"Load","StatusCode":"Complete","Timestamps":[1772366400,1772366340,1772366280],"Values":[5,6,0]},
		{"Id":"c","Label":"top","StatusCode":"Complete","Timestamps":[1772366340,1772366280],"Values":[4,0]}]}`, e.ok("GetMetricData", `{`+queries+`}`))
	for order, want := range map[string]string{"TimestampAscending": "a[0 6] | a[5] c[0] | c[4] |", "TimestampDescending": "a[5 6] | a[0] c[4] | c[0] |"} {
		var got []string
		for next := ""; len(got) == 0 || next != ""; got = append(got, "|") {
			page := okAs[struct {
				NextToken         string
				MetricDataResults []struct {
					ID     string
					Values []float64
				}
			}](e, "GetMetricData", fmt.Sprintf(`{%s,"MaxDatapoints":2,"ScanBy":%q,"NextToken":%q}`, queries, order, next))
			for _, r := range page.MetricDataResults {
				got = append(got, r.ID+fmt.Sprint(r.Values))
			}
			next = page.NextToken
		}
		require.Equal(t, want, strings.Join(got, " "))
	}
}

func TestBadMetricsChangeNothing(t *testing.T) {
	e := newEnv(t)
	put := func(members string) string {
		return `{"Namespace":"App","MetricData":[{"MetricName":"good","Value":1},{"MetricName":"bad",` + members + `}]}`
	}
	long := strings.Repeat("v", 1024)
	stat := `"MetricStat":{"Metric":{` + load + `},"Period":60,"Stat":"Sum"}`
	for _, c := range [][3]string{
		{"PutMetricData", `{"Namespace":"AWS/S3","MetricData":[{"MetricName":"AllRequests","Value":1}]}`, "are reserved"},
		{"PutMetricData", `{"Namespace":"App"}`, "MetricData is required"},
		{"PutMetricData", `{"Namespace":"A\u0000b","MetricData":[{"MetricName":"a","Value":1}]}`, "pattern"},
		{"PutMetricData", put(`"Unit":"Count"`), "Exactly one"},
		{"PutMetricData", put(`"Value":1,"Values":[1]`), "Exactly one"},
		{"PutMetricData", put(`"Values":[1],"Counts":[1,2]`), "same length"},
		{"PutMetricData", put(`"Values":[1,2],"Counts":[-1,2]`), "negative"},
		{"PutMetricData", put(`"Values":[1e308,-1e308],"Counts":[1e9,1e9]`), "2^360"},
		{"PutMetricData", put(`"Value":-1e200`), "2^360"},
		{"PutMetricData", put(`"StatisticValues":{"SampleCount":0,"Sum":1,"Minimum":1,"Maximum":1}`), "above 0"},
		{"PutMetricData", put(`"StatisticValues":{"SampleCount":1}`), "not be null"},
		{"PutMetricData", put(`"Value":1,"Unit":"Miles"`), "Miles"},
		{"PutMetricData", put(`"Value":1,"Timestamp":1771000000`), "two weeks"},
		{"PutMetricData", put(`"Value":1,"Timestamp":1772376400`), "two hours"},
		{"PutMetricData", put(`"Value":1,"Dimensions":[{"Name":"a","Value":"1"},{"Name":"a","Value":"2"}]`), "twice"},
		{"PutMetricData", put(`"Value":1,"Dimensions":[{"Name":"a","Value":"` + long + `"},{"Name":"b","Value":"` + long + `"}]`), "2048"},
		{"ListMetrics", `{"OwningAccount":"123456789012"}`, "other accounts"},
		{"ListMetrics", `{"NextToken":"?"}`, "InvalidNextToken"},
		{"GetMetricStatistics", `{` + load + `,` + hour + `,"Period":60,"ExtendedStatistics":["p99"]}`, "percentiles"},
		{"GetMetricStatistics", `{` + load + `,` + hour + `,"Period":10,"Statistics":["Sum"]}`, "multiple of 60"},
		{"GetMetricStatistics", `{` + load + `,` + hour + `,"Statistics":["Sum"]}`, "not be null"},
		{"GetMetricStatistics", `{` + load + `,"StartTime":1,"EndTime":1772366460,"Period":60,"Statistics":["Sum"]}`, "limit of 1440"},
		{"GetMetricStatistics", `{` + load + `,"StartTime":2,"EndTime":1,"Period":60,"Statistics":["Sum"]}`, "less than"},
		{"GetMetricData", `{` + hour + `,"MetricDataQueries":[{"Id":"a","Expression":"SUM(METRICS())"}]}`, "does not support metric math"},
		{"GetMetricData", `{` + hour + `,"MetricDataQueries":[{"Id":"a",` + stat + `},{"Id":"a",` + stat + `}]}`, "more than one query"},
		{"GetMetricData", `{` + hour + `,"MetricDataQueries":[{"Id":"a",` + strings.Replace(stat, "Sum", "p99", 1) + `}]}`, "p99"},
		{"GetMetricData", `{` + hour + `,"MetricDataQueries":[{"Id":"a",` + stat + `}],"NextToken":"AAAA"}`, "InvalidNextToken"},
	} {
		w := e.json(e.alice, c[0], c[1])
		require.Equal(t, 400, w.Code, c[1])
		require.Contains(t, w.Body.String(), c[2], c[1])
	}
	require.JSONEq(t, `{"Metrics":[]}`, e.ok("ListMetrics", `{}`))
}

func TestCompressedBody(t *testing.T) {
	e := newEnv(t)
	for body, status := range map[string]int{data: 200, data + strings.Repeat(" ", maxInflated): 400} {
		var b bytes.Buffer
		z := gzip.NewWriter(&b)
		_, err := z.Write([]byte(body))
		require.NoError(t, err)
		require.NoError(t, z.Close())
		require.Equal(t, status, e.post(e.alice, "/", b.String(), "X-Amz-Target", target+".PutMetricData", "Content-Encoding", "gzip").Code)
	}
	require.Contains(t, e.ok("ListMetrics", `{}`), "Loaded")
}

func TestQueryProtocol(t *testing.T) {
	e := newEnv(t)
	e.ok("PutMetricData", data)
	w := e.post(e.alice, "/", "Action=GetMetricStatistics&Version=2010-08-01&Namespace=App&MetricName=Loaded&Period=60&Statistics.member.1=Sum"+
		"&StartTime=2026-03-01T12%3A00%3A00Z&EndTime=2026-03-01T13%3A00%3A00Z", "Content-Type", "application/x-www-form-urlencoded")
	require.Contains(t, w.Body.String(), `<GetMetricStatisticsResult><Label>Loaded</Label><Datapoints><member>`+
		`<Timestamp>2026-03-01T12:00:00Z</Timestamp><Unit>None</Unit><Sum>9</Sum></member></Datapoints></GetMetricStatisticsResult>`)
}

// The other side is the codec of AWS's SDK for Go.
func TestCBOR(t *testing.T) {
	e := newEnv(t)
	e.ok("PutMetricData", data)
	in := cbor.Map{
		"Namespace": cbor.String("App"), "MetricName": cbor.String("Loaded"), "Period": cbor.Uint(60), "Statistics": cbor.List{cbor.String("Sum")},
		"StartTime": &cbor.Tag{ID: 1, Value: cbor.Float64(1772366400.5)}, "EndTime": &cbor.Tag{ID: 1, Value: cbor.Uint(1772370000)},
	}
	call := func() cbor.Value {
		w := e.cbor(e.alice, "GetMetricStatistics", cbor.Encode(in))
		require.Equal(t, protocolCBOR, w.Header().Get(protocolHeader))
		out, err := cbor.Decode(w.Body.Bytes())
		require.NoError(t, err)
		return out
	}
	require.Equal(t, cbor.Map{"Label": cbor.String("Loaded"), "Datapoints": cbor.List{cbor.Map{
		"Timestamp": &cbor.Tag{ID: 1, Value: cbor.Uint(1772366400)}, "Unit": cbor.String("None"), "Sum": cbor.Float64(9),
	}}}, call())
	in["Period"] = cbor.Uint(61)
	require.Equal(t, cbor.String("com.amazonaws.cloudwatch#InvalidParameterValueException"), call().(cbor.Map)["__type"])
	require.Equal(t, "SerializationException", code(e.cbor(e.alice, "ListMetrics", []byte{0xbf, 1})))
	require.Equal(t, "UnknownOperationException", code(e.cbor(e.alice, "PutDashboard", nil)))
}

// Whatever comes in CBOR, it is served or refused as the client's fault.
func FuzzCBOR(f *testing.F) {
	e := newEnv(f)
	who := e.Identity(e.alice)
	f.Add(cbor.Encode(cbor.Map{
		"Namespace": cbor.String("App"), "MetricName": cbor.String("a"), "Period": cbor.Uint(60), "Statistics": cbor.List{cbor.String("Sum")},
		"StartTime": &cbor.Tag{ID: 1, Value: cbor.Uint(1772366400)}, "EndTime": &cbor.Tag{ID: 1, Value: cbor.Uint(1772370000)},
		"MetricData": cbor.List{cbor.Map{"MetricName": cbor.String("a"), "Value": cbor.Float64(1)}},
	}))
	f.Fuzz(func(t *testing.T, body []byte) {
		for _, op := range e.h.query.Names() {
			q := &access.Request{Request: httptest.NewRequest(http.MethodPost, "/", nil), Who: who, Path: target + "/operation/" + op, Body: body}
			reply := e.h.answerCBOR(q, nil)
			require.Less(t, reply.Status, 500, "%s: %v", op, reply.Err)
		}
	})
}
