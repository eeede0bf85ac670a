package s3client

import (
	"context"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func answer(status int, doc string) (*http.Response, error) {
	return &http.Response{StatusCode: status, Body: io.NopCloser(strings.NewReader(doc))}, nil
}

func TestRefusalsAreToldFromWhatMayPass(t *testing.T) {
	for _, c := range []struct {
		status    int
		doc, want string
		temporary bool
	}{
		{403, "<Error><Code>AccessDenied</Code><Message>No.</Message></Error>", "AccessDenied: No.", false},
		{200, "\n  <Error><Code>InternalError</Code></Error>", "InternalError: ", true},
		{400, "<Error><Code>RequestTimeout</Code></Error>", "RequestTimeout: ", true},
		{502, "<html>", "BadGateway: The status is 502.", true},
		{501, "", "NotImplemented: The status is 501.", false},
	} {
		client := Client{Transport: roundTrip(func(*http.Request) (*http.Response, error) { return answer(c.status, c.doc) })}
		_, err := client.Do(t.Context(), Request{Method: http.MethodPost, Bucket: "b"}, nil)
		require.EqualError(t, err, c.want)
		require.Equal(t, c.temporary, Temporary(err), c.want)
	}
}

func TestOnlyRequestsWithoutProgressAreGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		send := func(pause time.Duration) error {
			slow := roundTrip(func(r *http.Request) (*http.Response, error) {
				for err := error(nil); err == nil; _, err = r.Body.Read(make([]byte, 1)) {
					if time.Sleep(pause); r.Context().Err() != nil {
						return nil, context.Cause(r.Context())
					}
				}
				return answer(200, "")
			})
			c := Client{Transport: &Signed{Next: slow, AccessKey: "a", Secret: "s", Stall: time.Minute}}
			_, err := c.Do(t.Context(), Request{Method: http.MethodPut, Bucket: "b", Key: "k", Document: make([]byte, 100)}, nil)
			return err
		}
		require.NoError(t, send(59*time.Second))
		require.ErrorIs(t, send(61*time.Second), ErrStalled)
	})
}
