package s3api

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"
)

// logsFrom lets the logging service write the logs of source into the bucket "logs".
func logsFrom(source string) string {
	return `{"Statement":[{"Effect":"Allow","Principal":{"Service":"logging.s3.amazonaws.com"},"Action":"s3:PutObject",
		"Resource":"arn:aws:s3:::logs/*","Condition":{"ArnLike":{"aws:SourceArn":"arn:aws:s3:::` + source + `"}}}]}`
}

func (e *env) setLogging(bucket string, to *types.LoggingEnabled) error {
	_, err := e.alice().PutBucketLogging(e.t.Context(), &s3.PutBucketLoggingInput{Bucket: &bucket, BucketLoggingStatus: &types.BucketLoggingStatus{LoggingEnabled: to}})
	return err
}

func logTarget(bucket string) *types.LoggingEnabled {
	return &types.LoggingEnabled{TargetBucket: &bucket, TargetPrefix: aws.String("access/")}
}

var logField = regexp.MustCompile(`\[[^]]*\]|"[^"]*"|\S+`)

// deliveredLog ends the gateway's log as its shutdown does, and returns the keys in the bucket
// "logs" and the fields of all lines in them.
func (e *env) deliveredLog() (keys []string, lines [][]string) {
	require.Eventually(e.t, func() bool { return testutil.ToFloat64(e.gateway.observer.inFlight) == 0 }, time.Minute, time.Millisecond)
	e.gateway.accessLog.Close()
	out, err := e.alice().ListObjectsV2(e.t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String("logs")})
	require.NoError(e.t, err)
	for _, o := range out.Contents {
		keys = append(keys, *o.Key)
		for line := range strings.Lines(string(e.get("logs", *o.Key))) {
			lines = append(lines, logField.FindAllString(line, -1))
			require.Len(e.t, lines[len(lines)-1], 26, line)
		}
	}
	return keys, lines
}

func TestAccessLog(t *testing.T) {
	e := newEnv(t)
	b, plain := e.bucket("source"), e.bucket("plain")
	e.configure("/"+e.bucket("logs")+"?policy", logsFrom(b))
	require.NoError(t, e.setLogging(b, logTarget("logs")))

	e.put(b, "a b", []byte("hello"))
	e.raw(get, "/source/a%20b", nil, "Range", "bytes=0-1", "User-Agent", `evil" 200 \`)
	e.send(e.rawRequest(get, "/source?versions", nil))
	forged := e.key
	forged.Secret = "wrong"
	_, err := e.client(forged).DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: &b, Key: aws.String("a b")})
	code(t, "SignatureDoesNotMatch", err)
	presigned, err := s3.NewPresignClient(e.alice()).PresignHeadObject(t.Context(), &s3.HeadObjectInput{Bucket: &b, Key: aws.String("a b")})
	require.NoError(t, err)
	e.send(e.rawRequest(head, strings.TrimPrefix(presigned.URL, e.server.URL), nil))
	e.raw(put, "/plain/copy", nil, "X-Amz-Copy-Source", "source/a%20b")
	e.put(plain, "unlogged", nil)
	_, err = e.alice().DeleteObjects(t.Context(), &s3.DeleteObjectsInput{Bucket: &b, Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: aws.String("a b")}}}})
	require.NoError(t, err)

	keys, lines := e.deliveredLog()
	require.Regexp(t, `^access/\d{4}(-\d\d){5}-[0-9A-F]{16}$`, keys[0])
	owner := lines[0][0]
	require.Len(t, owner, 64)
	var got []string
	for _, f := range lines {
		require.Equal(t, []string{owner, b, "127.0.0.1"}, []string{f[0], f[1], f[3]})
		got = append(got, strings.Join([]string{strings.Replace(f[4], owner, "alice", 1), f[6], f[7], f[9], f[10], f[12], f[19], f[21]}, " "))
	}
	require.ElementsMatch(t, []string{
		"alice REST.PUT.LOGGING_STATUS - 200 - - SigV4 AuthHeader",
		"alice REST.PUT.OBJECT a%20b 200 - 5 SigV4 AuthHeader",
		"alice REST.GET.OBJECT a%20b 206 - 5 SigV4 AuthHeader",
		"- REST.GET.BUCKETVERSIONS - 403 AccessDenied - - -",
		"- REST.DELETE.OBJECT a%20b 403 SignatureDoesNotMatch - - -",
		"alice REST.HEAD.OBJECT a%20b 200 - 5 SigV4 QueryString",
		"alice REST.COPY.OBJECT_GET a%20b 200 - - SigV4 AuthHeader",
		"alice REST.POST.MULTI_OBJECT_DELETE - 200 - - SigV4 AuthHeader",
		"alice BATCH.DELETE.OBJECT a%20b 200 - - SigV4 AuthHeader",
	}, got)
	_, signature, _ := strings.Cut(presigned.URL, "X-Amz-Signature=")
	require.NotContains(t, strings.Join(slices.Concat(lines...), " "), signature[:64])
}

func TestAccessLogNeedsTheTargetsConsent(t *testing.T) {
	e := newEnv(t)
	e.configure("/"+e.bucket("logs")+"?policy", logsFrom("another"))
	require.NoError(t, e.setLogging(e.bucket("source"), logTarget("logs")))
	keys, _ := e.deliveredLog()
	require.Empty(t, keys)
	require.EqualValues(t, 1, testutil.ToFloat64(e.gateway.observer.logLines.WithLabelValues("refused")))
	require.Contains(t, e.log.String(), "must allow s3:PutObject to logging.s3.amazonaws.com")
}

func TestAccessLogGoesToNoNewOwnerOfItsTarget(t *testing.T) {
	e := newEnv(t)
	require.NoError(t, e.setLogging(e.bucket("source"), logTarget(e.bucket("logs"))))
	e.raw(remove, "/logs", nil)
	e.key = e.user("mallory")
	e.configure("/"+e.bucket("logs")+"?policy", logsFrom("source"))
	keys, _ := e.deliveredLog()
	require.Empty(t, keys)
}

func TestLoggingConfiguration(t *testing.T) {
	e := newEnv(t, func(c *Config) { c.ClassicBuckets = true })
	b, bob := e.bucket("source"), e.user("bob")
	_, err := e.client(bob).CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("bobs")})
	require.NoError(t, err)
	e.raw(put, "/enforced", nil, "X-Amz-Object-Ownership", "BucketOwnerEnforced")
	e.raw(put, "/logs", nil, "X-Amz-Acl", "log-delivery-write")
	reader, err := e.iam.Find(t.Context(), "bob")
	require.NoError(t, err)
	want := logTarget("logs")
	want.TargetObjectKeyFormat = &types.TargetObjectKeyFormat{PartitionedPrefix: &types.PartitionedPrefix{PartitionDateSource: "EventTime"}}
	want.TargetGrants = []types.TargetGrant{{Grantee: &types.Grantee{Type: "CanonicalUser", ID: &reader.CanonicalID}, Permission: "READ"}}

	for target, refusal := range map[string]string{"missing": "InvalidTargetBucketForLogging", "bobs": "InvalidTargetBucketForLogging", "enforced": "AccessControlListNotSupported"} {
		bad := *want
		bad.TargetBucket = &target
		code(t, refusal, e.setLogging(b, &bad))
	}
	configured := func() *types.LoggingEnabled {
		out, err := e.alice().GetBucketLogging(t.Context(), &s3.GetBucketLoggingInput{Bucket: &b})
		require.NoError(t, err)
		return out.LoggingEnabled
	}
	require.NoError(t, e.setLogging(b, want))
	require.Equal(t, want, configured())
	require.NoError(t, e.setLogging(b, nil))
	require.Nil(t, configured())

	keys, _ := e.deliveredLog()
	require.Regexp(t, `^access/`+e.account(e.key)+`/us-east-1/source/\d{4}/\d\d/\d\d/\d{4}-\d\d-\d\d-00-00-00-[0-9A-F]{16}$`, keys[0])
	_, err = e.client(bob).HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: aws.String("logs"), Key: &keys[0]})
	require.NoError(t, err, "the grant")
}
