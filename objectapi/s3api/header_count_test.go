package s3api

import (
	"net/http"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

// By default, net/http would answer such a request itself, without an S3 error.
func TestManyHeadersReachTheGateway(t *testing.T) {
	e := newEnv(t)
	e.bucket("many")
	const entries = http.DefaultMaxHeaderValueCount + 10
	var headers []string
	for i := range entries {
		headers = append(headers, "X-Amz-Meta-"+strconv.FormatInt(int64(i), 36), "v")
	}
	resp, body := e.raw("PUT", "/many/k", nil, headers...)
	require.Equal(t, http.StatusBadRequest, resp.StatusCode)
	require.Equal(t, "RequestHeaderSectionTooLarge", element(body, "Code"))
}
