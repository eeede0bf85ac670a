package s3api

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/requestmetrics"
)

// bucketCounts returns the counters of buckets that are not 0, by name and values of labels.
func (e *env) bucketCounts() map[string]float64 {
	require.Eventually(e.t, func() bool { return testutil.ToFloat64(e.gateway.observer.inFlight) == 0 }, time.Minute, time.Millisecond)
	families, err := e.metrics.Gather()
	require.NoError(e.t, err)
	counts := map[string]float64{}
	for _, f := range families {
		for _, m := range f.Metric {
			name, ok := strings.CutPrefix(f.GetName(), "cairn_s3_bucket_")
			for _, l := range m.Label {
				name += " " + l.GetValue()
			}
			if ok && m.Counter.GetValue() > 0 {
				counts[name] = m.Counter.GetValue()
			}
		}
	}
	return counts
}

func TestRequestMetrics(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("counted")
	want := []types.MetricsConfiguration{
		{Id: aws.String("all")},
		{Id: aws.String("docs"), Filter: &types.MetricsFilterMemberPrefix{Value: "docs/"}},
		{Id: aws.String("red"), Filter: &types.MetricsFilterMemberAnd{Value: types.MetricsAndOperator{
			Prefix: aws.String("d"), Tags: []types.Tag{{Key: aws.String("color"), Value: aws.String("red")}},
		}}},
	}
	for _, c := range want {
		_, err := e.alice().PutBucketMetricsConfiguration(t.Context(), &s3.PutBucketMetricsConfigurationInput{Bucket: &b, Id: c.Id, MetricsConfiguration: &c})
		require.NoError(t, err)
	}
	for filter, code := range map[string]string{
		"<Prefix>a</Prefix><Tag><Key>k</Key><Value>v</Value></Tag>": "MalformedXML",
		"<And/>":                               "MalformedXML",
		"<AccessPointArn>arn</AccessPointArn>": "NotImplemented",
	} {
		_, body := e.raw(put, "/counted?metrics&id=x", strings.NewReader("<MetricsConfiguration><Id>x</Id><Filter>"+filter+"</Filter></MetricsConfiguration>"))
		require.Equal(t, code, element(body, "Code"), filter)
	}
	listed, err := e.alice().ListBucketMetricsConfigurations(t.Context(), &s3.ListBucketMetricsConfigurationsInput{Bucket: &b})
	require.NoError(t, err)
	require.Equal(t, want, listed.MetricsConfigurationList)

	e.raw(put, "/counted/docs/a", strings.NewReader("123"))
	e.raw(put, "/counted/data", strings.NewReader("12345"), "X-Amz-Tagging", "color=red")
	e.get(b, "data")
	e.raw(head, "/counted/docs/missing", nil)
	e.raw(get, "/counted?prefix=docs/", nil)
	require.EqualValues(t, 1, e.bucketCounts()["requests_total counted all list"])
	_, err = e.alice().DeleteBucketMetricsConfiguration(t.Context(), &s3.DeleteBucketMetricsConfigurationInput{Bucket: &b, Id: aws.String("all")})
	require.NoError(t, err)
	require.Equal(t, map[string]float64{
		"requests_total counted docs put": 1, "requests_total counted docs head": 1, "errors_total counted 4xx docs": 1, "received_bytes_total counted docs": 3,
		"requests_total counted red put": 1, "requests_total counted red get": 1, "received_bytes_total counted red": 5, "sent_bytes_total counted red": 5,
	}, e.bucketCounts())
}

func TestRequestMetricsAreBounded(t *testing.T) {
	e := newEnv(t)
	const buckets, filters = 41, 50
	for i := range buckets {
		b, err := e.gateway.buckets.Read(t.Context(), e.bucket(fmt.Sprint("bucket", i)))
		require.NoError(t, err)
		var all []bucket.Entry[requestmetrics.Config]
		for id := range filters - 1 {
			all = append(all, bucket.Entry[requestmetrics.Config]{ID: fmt.Sprint(10 + id), Doc: []byte("<MetricsConfiguration/>")})
		}
		_, err = e.gateway.buckets.Update(t.Context(), b, func(_ *bucket.Bucket, docs *bucket.Docs) error {
			docs[bucket.FieldMetrics] = bucket.With(all, "last", all[0].Doc)
			return nil
		})
		require.NoError(t, err)
		e.raw(head, "/"+b.Name, nil)
	}
	counts := e.bucketCounts()
	require.EqualValues(t, buckets*filters-2000, counts["uncounted_total"])
	require.Len(t, counts, 2000+1)
}
