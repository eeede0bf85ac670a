package sinks_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam/sigv4"
	"github.com/cairn-storage/cairn/objectapi/notify"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

var awsKeys = map[string]string{targets.AccessKey: "AKIATEST", targets.SecretKey: "planted-secret"}

// https serves f, which is given the request's body.
func https(t *testing.T, f func(w http.ResponseWriter, r *http.Request, body []byte)) (url, ca string) {
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if body, err := io.ReadAll(r.Body); err == nil {
			f(w, r, body)
		}
	}))
	s.Config.ErrorLog = log.New(t.Output(), "", 0)
	s.TLS, ca = serverTLS()
	s.StartTLS()
	t.Cleanup(s.Close)
	return s.URL, ca
}

func TestWebhook(t *testing.T) {
	var got inbox
	base, ca := https(t, func(w http.ResponseWriter, r *http.Request, body []byte) {
		mac := hmac.New(sha256.New, []byte("key"))
		mac.Write([]byte(r.Header.Get("webhook-id") + "." + r.Header.Get("webhook-timestamp") + "." + string(body)))
		switch {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/hook?a=b", http.StatusTemporaryRedirect)
		case r.RequestURI != "/hook?a=b" || r.Header.Get("Authorization") != "Bearer planted-token",
			r.Header.Get("webhook-signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)):
			http.Error(w, "inner words", http.StatusForbidden)
		default:
			got.add(string(body))
			w.WriteHeader(http.StatusNoContent)
		}
	})
	spec := targets.Spec{Kind: targets.Webhook, URL: base + "/hook?a=b", CA: ca, Secrets: map[string]string{targets.Token: "planted-token", targets.HMACKey: "key"}}
	conforms(t, spec, got.all)
	spec.Secrets[targets.HMACKey] = "whsec_a2V5"
	require.NoError(t, sendOne(t, spec))
	spec.Secrets[targets.HMACKey] = "other"
	require.EqualError(t, sendOne(t, spec), strings.TrimPrefix(base, "https://")+" answered 403 Forbidden")
	spec.URL = base + "/moved"
	require.ErrorContains(t, sendOne(t, spec), "307")
}

// signed checks a signature with the gateway's own code, which the sinks do not use.
func signed(t *testing.T, r *http.Request, body []byte, service string) {
	sum := sha256.Sum256(body)
	req := &sigv4.Request{Method: r.Method, Path: r.URL.Path, Host: r.Host, Header: r.Header, ContentLength: r.ContentLength, BodyHash: hex.EncodeToString(sum[:])}
	claim, err := sigv4.Parse(req)
	if assert.NoError(t, err) && assert.NoError(t, claim.Check("eu-west-1", service, time.Now())) {
		_, err = claim.Verify(req, &sigv4.Keys{}, awsKeys[targets.SecretKey])
		assert.NoError(t, err)
	}
}

func repeat(s string, n int) string { return strings.TrimSuffix(strings.Repeat(s+",", n), ",") }

func TestSQS(t *testing.T) {
	var got inbox
	base, ca := https(t, func(w http.ResponseWriter, r *http.Request, body []byte) {
		signed(t, r, body, "sqs")
		var in struct {
			QueueURL string
			Entries  []map[string]string
		}
		assert.NoError(t, json.Unmarshal(body, &in))
		assert.Equal(t, "AmazonSQS.SendMessageBatch", r.Header.Get("X-Amz-Target"))
		assert.Equal(t, "https://"+r.Host+"/123/q.fifo", in.QueueURL)
		assert.LessOrEqual(t, len(in.Entries), 10)
		for _, e := range in.Entries {
			assert.NotEmpty(t, e["MessageGroupId"])
			assert.NotEmpty(t, e["MessageDeduplicationId"])
			got.add(e["MessageBody"])
		}
		fmt.Fprintf(w, `{"Successful":[%s]}`, repeat(`{"Id":"0"}`, len(in.Entries)))
	})
	conforms(t, targets.Spec{Kind: targets.SQS, URL: base + "/123/q.fifo?region=eu-west-1", CA: ca, Secrets: awsKeys}, got.all)
}

func TestSNS(t *testing.T) {
	const topic = "arn:aws:sns:eu-west-1:123456789012:t"
	var got inbox
	base, ca := https(t, func(w http.ResponseWriter, r *http.Request, body []byte) {
		signed(t, r, body, "sns")
		form, _ := url.ParseQuery(string(body))
		assert.Equal(t, "PublishBatch "+topic, form.Get("Action")+" "+form.Get("TopicArn"))
		members := ""
		for name := range form {
			if strings.HasSuffix(name, ".Message") {
				got.add(form.Get(name))
				members += "<member><Id>0</Id></member>"
			}
		}
		fmt.Fprintf(w, "<PublishBatchResponse><PublishBatchResult><Failed/><Successful>%s</Successful></PublishBatchResult></PublishBatchResponse>", members)
	})
	conforms(t, targets.Spec{Kind: targets.SNS, URL: base + "?region=eu-west-1&topic=" + topic, CA: ca, Secrets: awsKeys}, got.all)
}

func TestEventBridge(t *testing.T) {
	var got, requests inbox
	base, ca := https(t, func(w http.ResponseWriter, r *http.Request, body []byte) {
		signed(t, r, body, "events")
		var in struct{ Entries []struct{ Detail string } }
		assert.NoError(t, json.Unmarshal(body, &in))
		for _, e := range in.Entries {
			got.add(e.Detail)
		}
		requests.add(string(body))
		fmt.Fprintf(w, `{"Entries":[%s]}`, repeat(`{"EventId":"1"}`, len(in.Entries)))
	})
	spec := targets.Spec{Kind: targets.EventBridge, URL: base + "?region=eu-west-1&bus=b", CA: ca, Secrets: awsKeys}
	event := `{"detail-type":"Object Created","time":"2026-01-01T00:00:00Z","resources":["arn:aws:s3:::b"],"detail":{"a":1}}`
	require.NoError(t, send(t.Context(), target(t, spec, "127.0.0.1"), []notify.Message{{Body: []byte(event)}}))
	require.JSONEq(t, `{"Entries":[{"EventBusName":"b","Source":"cairn.s3","DetailType":"Object Created","Time":1767225600,
		"Resources":["arn:aws:s3:::b"],"Detail":"{\"a\":1}"}]}`, requests.all(1)[0])
	conforms(t, spec, func(n int) []string { return got.all(n)[1:] })
}

func TestAnAnswer200IsNotYetAnAcknowledgement(t *testing.T) {
	const sqs, sns = "/1/q", "?topic=arn:t"
	for _, c := range []struct {
		kind         targets.Kind
		rest         string
		status       int
		answer, want string
	}{
		{targets.SQS, sqs, 200, `{"Failed":[{"Id":"0","Code":"Throttled"}]}`, "Throttled"},
		{targets.SQS, sqs, 200, `{}`, "did not respond like sqs"},
		{targets.SQS, sqs, 400, `{"__type":"com.amazonaws.sqs#QueueDoesNotExist"}`, "400 Bad Request: QueueDoesNotExist"},
		{targets.SNS, sns, 200, `<R><PublishBatchResult><Failed><member><Code>Throttled</Code></member></Failed></PublishBatchResult></R>`, "Throttled"},
		{targets.SNS, sns, 200, `<html/>`, "did not respond like sns"},
		{targets.SNS, sns, 404, `<ErrorResponse><Error><Code>NotFound</Code></Error></ErrorResponse>`, ": NotFound"},
		{targets.EventBridge, "", 200, `{"FailedEntryCount":1,"Entries":[{"ErrorCode":"Throttled"}]}`, "Throttled"},
		{targets.EventBridge, "", 200, `{}`, "did not respond like eventbridge"},
	} {
		base, ca := https(t, func(w http.ResponseWriter, r *http.Request, _ []byte) {
			assert.Empty(t, r.Header.Get("Authorization"))
			w.WriteHeader(c.status)
			fmt.Fprint(w, c.answer)
		})
		require.ErrorContains(t, sendOne(t, targets.Spec{Kind: c.kind, URL: base + c.rest, CA: ca}), c.want)
	}
}
