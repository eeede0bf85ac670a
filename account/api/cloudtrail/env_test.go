package cloudtrail

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const region = "us-east-1"

// env is a gateway with S3 and CloudTrail, whose audit has a clock that began two days ago.
type env struct {
	iamtest.World
	*Service
	s3    *s3api.Gateway
	rows  *failing
	root  iamtest.Caller
	began time.Time
	clock atomic.Int64 // nanoseconds since
}

// failing is a store whose writes to tables can be made to fail.
type failing struct {
	*memstore.Store
	fault atomic.Pointer[func() (apply, answer bool)]
	reads atomic.Int64 // of tables
}

func (f *failing) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if ns.Kind() == store.KindTable {
		f.reads.Add(1)
	}
	return f.Store.Ask(ctx, ns, key, query)
}

func (f *failing) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) (reply []byte, err error) {
	apply, answer := true, true
	if fault := f.fault.Load(); fault != nil && ns.Kind() == store.KindTable {
		apply, answer = (*fault)()
	}
	if apply {
		reply, err = f.Store.Do(ctx, ns, key, cmd, placed...)
	}
	if !answer {
		return nil, errors.New("the connection is lost")
	}
	return reply, err
}

func newEnv(t *testing.T) *env {
	st, quiet := &failing{Store: memstore.New(machine.New(), table.Machine{})}, slog.New(slog.DiscardHandler)
	e := &env{World: iamtest.World{T: t, Names: st, IAM: iam.New(st, [32]byte{1})}, rows: st, began: time.Now().Add(-48 * time.Hour)}
	require.NoError(t, e.IAM.EnsureRoot(t.Context(), "AKIAAAAAAAAAAAAAAAAA", strings.Repeat("s", 40)))
	var err error
	e.Service, err = open(Config{
		Store: st, IAM: e.IAM, Keys: kms.New(st, [32]byte{1}), Region: region, Logger: quiet, Requests: quiet,
		Now: func() time.Time { return e.began.Add(time.Duration(e.clock.Add(1))) },
	})
	require.NoError(t, err)
	t.Cleanup(e.Service.Close)
	e.s3, err = s3api.New(s3api.Config{Store: st, IAM: e.IAM, Keys: sse.New(st, [32]byte{1}), Audit: e.Service, Logger: quiet})
	require.NoError(t, err)
	t.Cleanup(e.s3.Close)
	e.DeliverBy(e.s3.Transport)
	e.root = e.Root("acme")
	return e
}

func (e *env) account() string { return e.Identity(e.root).AccountID() }

func (e *env) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.Header.Get("X-Amz-Target") == "" {
		e.s3.ServeHTTP(w, r)
		return
	}
	e.Handler().ServeHTTP(w, r.WithContext(audit.With(r.Context(), e.Service)))
}

// send makes a signed request, to CloudTrail if it names an operation and else to S3.
func (e *env) send(c iamtest.Caller, method, path, operation, body string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, "http://cairn.test"+path, strings.NewReader(body))
	r.RequestURI = path
	sum, service := sha256.Sum256([]byte(body)), Name
	if r.Header.Set("Content-Length", fmt.Sprint(len(body))); operation == "" {
		service = "s3"
		r.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(sum[:]))
	} else {
		r.Header.Set("X-Amz-Target", "com.amazonaws.cloudtrail.v20131101.CloudTrail_20131101."+operation)
	}
	keys := aws.Credentials{AccessKeyID: c.AccessKey, SecretAccessKey: c.Secret, SessionToken: c.Token}
	require.NoError(e.T, v4.NewSigner().SignHTTP(r.Context(), keys, r, hex.EncodeToString(sum[:]), service, region, time.Now()))
	w := httptest.NewRecorder()
	e.ServeHTTP(w, r)
	return w
}

// try returns the exception of a call, if any, and its answer.
func (e *env) try(c iamtest.Caller, operation, body string) (exception, answer string) {
	w := e.send(c, http.MethodPost, "/", operation, body)
	var refusal struct {
		Type string `json:"__type"`
	}
	require.NoError(e.T, json.Unmarshal(w.Body.Bytes(), &refusal))
	return refusal.Type, w.Body.String()
}

func (e *env) call(operation, body string) string {
	exception, answer := e.try(e.root, operation, body)
	require.Empty(e.T, exception, answer)
	return answer
}

// do sends a request to S3 that must succeed.
func (e *env) do(method, path, body string) []byte {
	w := e.send(e.root, method, path, "", body)
	require.Less(e.T, w.Code, 300, w.Body.String())
	return w.Body.Bytes()
}

func (e *env) allowDelivery(bucket string) {
	e.do("PUT", "/"+bucket+"?policy", `{"Statement":{"Effect":"Allow","Principal":{"Service":"cloudtrail.amazonaws.com"},`+
		`"Action":"s3:PutObject","Resource":"arn:aws:s3:::`+bucket+`/AWSLogs/`+e.account()+`/*"}}`)
}

// startTrail has the trail "main" log to the bucket "logs".
func (e *env) startTrail() {
	e.do("PUT", "/logs", "")
	e.allowDelivery("logs")
	e.call("CreateTrail", `{"Name":"main","S3BucketName":"logs","EnableLogFileValidation":true}`)
	e.call("StartLogging", `{"Name":"main"}`)
}

// pass lets time pass and does what is due.
func (e *env) pass(d time.Duration) error {
	e.writer.Sync(e.account())
	e.clock.Add(int64(d))
	_, err := e.deliver(e.T.Context(), e.account())
	return err
}

// keys lists the log files or the digests in a bucket.
func (e *env) keys(bucket, folder string) (keys []string) {
	var page struct{ Contents []struct{ Key string } }
	_, err := s3client.Client{Transport: e.s3.Transport(e.Identity(e.root))}.Do(e.T.Context(), s3client.Request{Method: "GET", Bucket: bucket}, &page)
	require.NoError(e.T, err)
	for _, c := range page.Contents {
		if strings.Contains(c.Key, "/"+folder+"/"+region) {
			keys = append(keys, c.Key)
		}
	}
	return keys
}

// unpack reads an object into v, and returns its text and the hash of that.
func (e *env) unpack(bucket, key string, v any) (text []byte, hash string) {
	r, err := gzip.NewReader(bytes.NewReader(e.do("GET", "/"+bucket+"/"+key, "")))
	require.NoError(e.T, err)
	text, err = io.ReadAll(r)
	require.NoError(e.T, err)
	require.NoError(e.T, json.Unmarshal(text, v))
	return text, fmt.Sprintf("%x", sha256.Sum256(text))
}

// delivered counts the records in a bucket by their names.
func (e *env) delivered(bucket string) map[string]int {
	names := map[string]int{}
	for _, key := range e.keys(bucket, "CloudTrail") {
		var file struct{ Records []audit.Record }
		e.unpack(bucket, key, &file)
		for _, r := range file.Records {
			names[r.Name]++
		}
	}
	return names
}

// chain checks that the digests in "logs" are one chain that names each log file once, and counts them.
func (e *env) chain() int {
	var previous, previousHash string
	var named []string
	digests := e.keys("logs", "CloudTrail-Digest")
	for _, key := range digests {
		var d struct {
			PreviousDigestS3Object, PreviousDigestHashValue string
			LogFiles                                        []struct{ S3Object, HashValue string }
		}
		_, hash := e.unpack("logs", key, &d)
		require.Equal(e.T, previous+previousHash, d.PreviousDigestS3Object+d.PreviousDigestHashValue)
		previous, previousHash = key, hash
		for _, f := range d.LogFiles {
			_, hash := e.unpack("logs", f.S3Object, &struct{}{})
			require.Equal(e.T, hash, f.HashValue)
			named = append(named, f.S3Object)
		}
	}
	require.ElementsMatch(e.T, e.keys("logs", "CloudTrail"), named)
	return len(digests)
}
