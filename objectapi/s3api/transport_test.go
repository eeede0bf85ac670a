package s3api

import (
	"bytes"
	"io"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTransportIsAuthorizedAsItsCaller(t *testing.T) {
	e := newEnv(t)
	e.bucket("own")
	as := func(key, method string, body io.Reader) *http.Response {
		who, err := e.iam.Authenticate(t.Context(), key)
		require.NoError(t, err)
		req, err := http.NewRequestWithContext(t.Context(), method, "http://own.s3.test/own/k", body)
		require.NoError(t, err)
		resp, err := e.gateway.Transport(who).RoundTrip(req)
		require.NoError(t, err)
		t.Cleanup(func() { resp.Body.Close() })
		return resp
	}
	data := pattern(9 << 20)
	require.Equal(t, 403, as(e.user("bob").ID, put, bytes.NewReader(data)).StatusCode)
	require.Equal(t, 200, as(e.key.ID, put, struct{ io.Reader }{bytes.NewReader(data)}).StatusCode)
	require.NotEmpty(t, as(e.key.ID, get, nil).Header.Get("x-amz-request-id")) // its body is never read
	e.gateway.Drain()
	got, err := io.ReadAll(as(e.key.ID, get, nil).Body)
	require.NoError(t, err)
	require.True(t, bytes.Equal(data, got))
}
