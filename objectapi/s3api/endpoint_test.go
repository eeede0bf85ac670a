package s3api

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"
)

// WB-2: the names of the endpoints.
func TestHosts(t *testing.T) {
	type addressed struct {
		endpoint endpoint
		bucket   string
	}
	names := hosts{domains: []string{"s3.test"}, region: "eu-west-1"}
	for host, want := range map[string]addressed{
		"127.0.0.1:9000":                      {restEndpoint, ""},
		"node-1.example.com":                  {restEndpoint, ""},
		"a.b.S3.test.:9000":                   {restEndpoint, "a.b"},
		"s3-website-test.s3.test":             {restEndpoint, "s3-website-test"},
		"www.example.com.s3-website.s3.test":  {websiteEndpoint, "www.example.com"},
		"b.s3-website.localhost:9000":         {websiteEndpoint, "b"},
		"b.s3-website-eu-west-1.s3.test":      {websiteEndpoint, "b"},
		"b.s3-website.eu-west-1.s3.test":      {websiteEndpoint, "b"},
		"s3-website.s3.test":                  {websiteEndpoint, ""},
		"b.s3-accelerate.s3.test":             {accelerateEndpoint, "b"},
		"b.s3-accelerate.dualstack.other.org": {accelerateEndpoint, "b"},
	} {
		var got addressed
		got.endpoint, got.bucket = names.resolve(host)
		require.Equal(t, want, got, host)
	}
}

// S3-15.
func TestTransferAcceleration(t *testing.T) {
	e := newEnv(t)
	b := e.bucket("fast")
	set := func(bucket string, status types.BucketAccelerateStatus) error {
		_, err := e.alice().PutBucketAccelerateConfiguration(t.Context(), &s3.PutBucketAccelerateConfigurationInput{
			Bucket: &bucket, AccelerateConfiguration: &types.AccelerateConfiguration{Status: status},
		})
		return err
	}
	at := func(host, method, target string) (int, string) {
		req := e.rawRequest(method, target, strings.NewReader("sent"))
		req.Host = host
		e.sign(req, e.key, "UNSIGNED-PAYLOAD", time.Now())
		resp, body := e.send(req)
		return resp.StatusCode, element(body, "Message")
	}
	const host = "fast.s3-accelerate.s3.test"
	refused := func(host, method, target, why string) {
		t.Helper()
		status, message := at(host, method, target)
		require.Equal(t, http.StatusBadRequest, status)
		require.Contains(t, message, why)
	}

	refused(host, put, "/k", "not configured on this bucket")
	code(t, "MalformedXML", set(b, "On"))
	code(t, "InvalidRequest", set(e.bucket("with.dots"), types.BucketAccelerateStatusEnabled))
	require.NoError(t, set(b, types.BucketAccelerateStatusEnabled))
	out, err := e.alice().GetBucketAccelerateConfiguration(t.Context(), &s3.GetBucketAccelerateConfigurationInput{Bucket: &b})
	require.NoError(t, err)
	require.Equal(t, types.BucketAccelerateStatusEnabled, out.Status)

	refused(host, remove, "/", "DeleteBucket")
	refused("s3-accelerate.s3.test", put, "/fast/k", "virtual-hosted")
	status, _ := at(host, put, "/k")
	require.Equal(t, http.StatusOK, status)
	require.Equal(t, "sent", string(e.get(b, "k")))

	require.NoError(t, set(b, types.BucketAccelerateStatusSuspended))
	refused(host, put, "/k", "disabled on this bucket")
}
