package s3api

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// eventEnv is a gateway whose user has the webhooks "hook", "eventbridge" and "broken", and the
// store "remote". All messages come to one channel.
type eventEnv struct {
	*env
	owner    string
	messages eventSink
}

type eventSink chan []byte

func (s eventSink) Close() {}

func (s eventSink) Send(_ context.Context, batch []notify.Message) error {
	for _, m := range batch {
		s <- m.Body
	}
	return nil
}

func newEventEnv(t *testing.T, change ...func(*Config)) *eventEnv {
	e := &eventEnv{messages: make(eventSink, 100)}
	var registry *targets.Registry
	e.env = newEnv(t, func(c *Config) {
		registry = targets.New(c.Store, kms.New(c.Store, [32]byte{7}), &egress.Guard{})
		c.Targets = registry
		for _, f := range change {
			f(c)
		}
		c.Connect = func(_ context.Context, to *targets.Target) (notify.Sink, error) {
			if to.Name == "broken" {
				return nil, errors.New("10.0.0.1 refuses " + to.Secret(targets.Token))
			}
			return e.messages, nil
		}
	})
	alice, err := e.iam.Find(t.Context(), "alice")
	require.NoError(t, err)
	e.owner = alice.CanonicalID
	add := func(owner string, s targets.Spec) {
		s.URL = "https://example.com"
		_, err := registry.Add(t.Context(), owner, s, false)
		require.NoError(t, err)
	}
	for _, name := range []string{"hook", notify.Bridge, "broken"} {
		add(e.owner, targets.Spec{Name: name, Kind: targets.Webhook, Secrets: map[string]string{targets.Token: "planted"}})
	}
	add(e.owner, targets.Spec{Name: "remote", Kind: targets.S3})
	add("somebody", targets.Spec{Name: "foreign", Kind: targets.Webhook})
	return e
}

func (e *eventEnv) notifyOf(b string, c *types.NotificationConfiguration, skip bool) error {
	_, err := e.alice().PutBucketNotificationConfiguration(e.t.Context(), &s3.PutBucketNotificationConfigurationInput{
		Bucket: &b, NotificationConfiguration: c, SkipDestinationValidation: &skip,
	})
	return err
}

func toQueue(arn string, events ...types.Event) *types.NotificationConfiguration {
	return &types.NotificationConfiguration{QueueConfigurations: []types.QueueConfiguration{{QueueArn: &arn, Events: events}}}
}

func (e *eventEnv) nextMessage() []byte {
	select {
	case m := <-e.messages:
		return m
	case <-time.After(2 * time.Minute):
		e.t.Fatal("no event came")
		return nil
	}
}

type eventRecord struct {
	EventName         string
	UserIdentity      struct{ PrincipalID string }
	RequestParameters struct{ SourceIPAddress string }
	ResponseElements  map[string]string
	S3                struct {
		Object struct {
			Key, ETag, VersionID, Sequencer string
			Size                            int
		}
	}
}

func (e *eventEnv) nextEvent(name, key string) eventRecord {
	e.t.Helper()
	var m struct{ Records [1]eventRecord }
	require.NoError(e.t, json.Unmarshal(e.nextMessage(), &m))
	require.Equal(e.t, name+" "+key, m.Records[0].EventName+" "+m.Records[0].S3.Object.Key)
	return m.Records[0]
}

func TestNotificationConfiguration(t *testing.T) {
	e := newEventEnv(t)
	b, ctx, all := e.bucket("events"), t.Context(), []types.Event{"s3:ObjectCreated:*"}
	get := func() *s3.GetBucketNotificationConfigurationOutput {
		out, err := e.alice().GetBucketNotificationConfiguration(ctx, &s3.GetBucketNotificationConfigurationInput{Bucket: &b})
		require.NoError(t, err)
		return out
	}
	for arn, why := range map[string]string{
		"arn:aws:sqs:::absent": "no such target", "arn:aws:sqs:::foreign": "no such target", "arn:aws:sqs:::remote": "kind s3",
		"arn:aws:sqs:::broken": "test event", "arn:aws:sqs:eu-west-1::hook": "region", "arn:aws:sqs::123456789012:hook": "account",
	} {
		err := e.notifyOf(b, toQueue(arn, all...), false)
		code(t, "InvalidArgument", err)
		require.ErrorContains(t, err, why)
		require.NotContains(t, err.Error(), "10.0.0.1")
	}
	require.NotContains(t, e.log.String(), "planted")
	require.Empty(t, get().QueueConfigurations)
	require.NoError(t, e.notifyOf(b, toQueue("arn:aws:sqs:::broken", all...), true))
	require.NotEmpty(t, *get().QueueConfigurations[0].Id)

	filter := &types.NotificationConfigurationFilter{Key: &types.S3KeyFilter{FilterRules: []types.FilterRule{{Name: "Prefix", Value: aws.String("a/")}}}}
	c := &types.NotificationConfiguration{
		TopicConfigurations: []types.TopicConfiguration{{
			Id: aws.String("t"), TopicArn: aws.String("arn:aws:sns:us-east-1:" + iam.AccountID(e.owner) + ":hook"), Events: all, Filter: filter,
		}},
		LambdaFunctionConfigurations: []types.LambdaFunctionConfiguration{{
			Id: aws.String("f"), LambdaFunctionArn: aws.String("arn:aws:lambda:::function:broken"), Events: []types.Event{"s3:ObjectRemoved:*"},
		}},
		EventBridgeConfiguration: &types.EventBridgeConfiguration{},
	}
	require.NoError(t, e.notifyOf(b, c, false))
	require.Regexp(t, `^{"Service":"Amazon S3","Event":"s3:TestEvent","Time":"[^"]+Z","Bucket":"events","RequestId":"\w+","HostId":"\w+"}$`, string(e.nextMessage()))
	require.Empty(t, e.messages)
	got := get()
	require.Equal(t, c, &types.NotificationConfiguration{
		TopicConfigurations: got.TopicConfigurations, QueueConfigurations: got.QueueConfigurations,
		LambdaFunctionConfigurations: got.LambdaFunctionConfigurations, EventBridgeConfiguration: got.EventBridgeConfiguration,
	})

	e.put(b, "k", nil)
	require.Contains(t, string(e.nextMessage()), `"detail-type":"Object Created"`)
	require.NoError(t, e.notifyOf(b, &types.NotificationConfiguration{}, false))
	require.Nil(t, get().EventBridgeConfiguration)
}

// S3-12.
func TestRequestsRaiseEvents(t *testing.T) {
	e := newEventEnv(t)
	b, key, ctx, c := e.bucket("events"), "a b", t.Context(), e.alice()
	require.NoError(t, e.notifyOf(b, toQueue("arn:aws:sqs:::hook", "s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:ObjectTagging:*"), true))
	ok := func(_ any, err error) { t.Helper(); require.NoError(t, err) }

	resp, _ := e.raw("PUT", "/events/a%20b", strings.NewReader("hello"))
	put := e.nextEvent("ObjectCreated:Put", "a+b")
	require.Equal(t,
		[]any{5, resp.Header.Get("ETag"), "", resp.Header.Get("X-Amz-Request-Id"), e.owner, "127.0.0.1"},
		[]any{put.S3.Object.Size, `"` + put.S3.Object.ETag + `"`, put.S3.Object.VersionID, put.ResponseElements["x-amz-request-id"],
			put.UserIdentity.PrincipalID, put.RequestParameters.SourceIPAddress})

	_, err := c.PutObject(ctx, &s3.PutObjectInput{Bucket: &b, Key: &key, IfNoneMatch: aws.String("*")})
	code(t, "PreconditionFailed", err) // and no event
	ok(c.PutObjectTagging(ctx, &s3.PutObjectTaggingInput{Bucket: &b, Key: &key, Tagging: &types.Tagging{TagSet: []types.Tag{{Key: &b, Value: &b}}}}))
	e.nextEvent("ObjectTagging:Put", "a+b")
	ok(c.DeleteObjectTagging(ctx, &s3.DeleteObjectTaggingInput{Bucket: &b, Key: &key}))
	e.nextEvent("ObjectTagging:Delete", "a+b")
	ok(c.CopyObject(ctx, &s3.CopyObjectInput{Bucket: &b, Key: aws.String("copy"), CopySource: aws.String("events/a%20b")}))
	e.nextEvent("ObjectCreated:Copy", "copy")

	e.post(b, []byte("x"), `{"key": "form"}, {"bucket": "events"}`, "key", "form")
	e.nextEvent("ObjectCreated:Post", "form")

	upload, err := c.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: &b, Key: &key})
	require.NoError(t, err)
	part, err := c.UploadPart(ctx, &s3.UploadPartInput{Bucket: &b, Key: &key, UploadId: upload.UploadId, PartNumber: aws.Int32(1), Body: strings.NewReader("x")})
	require.NoError(t, err)
	ok(c.CompleteMultipartUpload(ctx, &s3.CompleteMultipartUploadInput{
		Bucket: &b, Key: &key, UploadId: upload.UploadId,
		MultipartUpload: &types.CompletedMultipartUpload{Parts: []types.CompletedPart{{PartNumber: aws.Int32(1), ETag: part.ETag}}},
	}))
	require.Greater(t, e.nextEvent("ObjectCreated:CompleteMultipartUpload", "a+b").S3.Object.Sequencer, put.S3.Object.Sequencer)
	ok(c.DeleteObjects(ctx, &s3.DeleteObjectsInput{Bucket: &b, Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: &key}, {Key: aws.String("copy")}}}}))
	e.nextMessage()
	e.nextMessage()

	ok(c.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{Bucket: &b, VersioningConfiguration: &types.VersioningConfiguration{Status: "Enabled"}}))
	marker, err := c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b, Key: &key})
	require.NoError(t, err)
	require.Equal(t, *marker.VersionId, e.nextEvent("ObjectRemoved:DeleteMarkerCreated", "a+b").S3.Object.VersionID)
	ok(c.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &b, Key: &key, VersionId: marker.VersionId}))
	e.nextEvent("ObjectRemoved:Delete", "a+b")
}
