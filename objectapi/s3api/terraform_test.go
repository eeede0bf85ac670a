package s3api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestTerraformBucket replays what version 6.46 of Terraform's AWS provider sends to make, read,
// retag and destroy an aws_s3_bucket. It goes on behind an error only if that has the very code
// that it takes for "not configured".
func TestTerraformBucket(t *testing.T) {
	e := newEnv(t)
	const tag = "<Tag><Key>env</Key><Value>one</Value></Tag>"
	for _, step := range []struct {
		method, target, body string
		status               int
		has                  string
	}{
		{head, "", "", 404, ""},
		{put, "", "<CreateBucketConfiguration><Tags>" + tag + "</Tags></CreateBucketConfiguration>", 200, ""},
		{head, "", "", 200, ""},
		{get, "?policy", "", 404, "<Code>NoSuchBucketPolicy<"},
		{get, "?acl", "", 200, "FULL_CONTROL"},
		{get, "?cors", "", 404, "<Code>NoSuchCORSConfiguration<"},
		{get, "?website", "", 404, "<Code>NoSuchWebsiteConfiguration<"},
		{get, "?versioning", "", 200, "<VersioningConfiguration"},
		{get, "?accelerate", "", 200, "<AccelerateConfiguration"},
		{get, "?requestPayment", "", 200, "<Payer>BucketOwner<"},
		{get, "?logging", "", 200, "<BucketLoggingStatus"},
		{get, "?lifecycle", "", 404, "<Code>NoSuchLifecycleConfiguration<"},
		{get, "?replication", "", 404, "<Code>ReplicationConfigurationNotFoundError<"},
		{get, "?encryption", "", 200, "<SSEAlgorithm>AES256<"},
		{get, "?object-lock", "", 404, "<Code>ObjectLockConfigurationNotFoundError<"},
		{get, "?tagging", "", 200, tag},
		{get, "?location", "", 200, "<LocationConstraint"},
		// For the tags it turns to S3 Control if it knows its account.
		{get, "control", "", 200, tag},
		{post, "control", tagResourceRequest("env", "two"), 204, ""},
		{get, "control", "", 200, "<Value>two<"},
		{get, "?versions", "", 200, "<IsTruncated>false<"},
		{remove, "", "", 204, ""},
		{head, "", "", 404, ""},
		{get, "control", "", 404, "<Code>NoSuchBucket<"},
	} {
		var resp *http.Response
		var body string
		if step.target == "control" {
			resp, body = e.control(e.key, step.method, "tags/arn%3Aaws%3As3%3A%3A%3Amanaged", step.body)
		} else {
			resp, body = e.raw(step.method, "/managed"+step.target, strings.NewReader(step.body))
		}
		require.Equal(t, step.status, resp.StatusCode, "%v: %s", step, body)
		require.Contains(t, body, step.has, step)
	}
}
