package admin_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// readerFunc runs when the reader before it has been sent.
type readerFunc func()

func (f readerFunc) Read([]byte) (int, error) {
	f()
	return 0, io.EOF
}

// postLate sends a body that is not signed, and runs meanwhile before its last byte.
func (p *principal) postLate(t *testing.T, path, body string, meanwhile func()) reply {
	paused, resume := make(chan struct{}), make(chan struct{})
	pause := readerFunc(func() {
		close(paused)
		<-resume
	})
	last := len(body) - 1
	r := must(http.NewRequestWithContext(t.Context(), http.MethodPost, p.URL+path, io.MultiReader(strings.NewReader(body[:last]), pause, strings.NewReader(body[last:]))))(t)
	r.ContentLength = int64(len(body))
	r.Header.Set("X-Amz-Content-Sha256", "UNSIGNED-PAYLOAD")
	require.NoError(t, v4.NewSigner().SignHTTP(t.Context(), p.keys, r, "UNSIGNED-PAYLOAD", "cairn", "us-east-1", time.Now()))
	r.Header.Set("Expect", "100-continue") // so the body starts only once the server reads it
	transport := &http.Transport{ExpectContinueTimeout: time.Minute}
	defer transport.CloseIdleConnections()
	responded := make(chan struct{})
	defer func() { // a refusal can arrive while meanwhile still runs
		close(responded)
		<-resume
	}()
	go func() {
		defer close(resume)
		select {
		case <-paused:
			meanwhile()
		case <-responded:
		}
	}()
	return receive(t, &http.Client{Transport: transport}, r)
}

func TestTheCallerIsConfirmedAfterTheBody(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.root.send(t, "s3", "PUT /late", "").ok(t)
	// More than socket buffers hold, so the key is deleted only after the server has authenticated the request.
	padding := strings.Repeat(" ", 16<<20)
	for path, body := range map[string]string{
		"/v1/iam/keys":   `{"account":"root"}`,
		"/v1/iam/import": `{"account":"root","path":"/late/"}` + padding,
		"/v1/s3?account=root&method=PUT&target=/late/k": padding,
	} {
		u := w.userWith(t, "CairnAdministratorAccess")
		u.postLate(t, path, body, func() {}).ok(t)
		w.root.send(t, "s3", "DELETE /late/k", "").ok(t)

		r := u.postLate(t, path, body, func() {
			assert.Equal(t, http.StatusOK, w.root.query(t, "iam", "DeleteAccessKey", "UserName", u.name, "AccessKeyId", u.keys.AccessKeyID).status)
		})
		assert.Equal(t, http.StatusForbidden, r.status, "%s: %s", path, r.body)
		if strings.HasSuffix(body, padding) {
			assert.Contains(t, r.body, "no longer valid", path)
		}
		assert.Equal(t, http.StatusNotFound, w.root.send(t, "s3", "HEAD /late/k", "").status)
	}
}
