package gateway

import (
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRequestsWithoutAuthorizationFindTheirService(t *testing.T) {
	const form, scope = "application/x-www-form-urlencoded; charset=utf-8", "?X-Amz-Credential=K%2F20261225%2Fus-east-1%2F"
	for _, c := range []struct{ method, target, contentType, want string }{
		{"POST", "/", form, "sts"},
		{"POST", "/?Action=AssumeRoleWithWebIdentity&Version=2011-06-15", "", "sts"},
		{"GET", "/" + scope + "iam%2Faws4_request&Action=GetUser&Version=2010-05-08", "", "iam"},
		{"GET", "/" + scope + "s3%2Faws4_request&Action=a&Version=b", "", "s3"},
		{"GET", "/bucket/key" + scope + "sts%2Faws4_request", "", ""},
		{"POST", "/", "multipart/form-data; boundary=x", ""},
		{"POST", "/?delete", form, ""},
		{"POST", "/bucket", form, ""},
		{"GET", "/?Action=login", "", ""},
		{"GET", "/", form, ""},
	} {
		r := httptest.NewRequest(c.method, c.target, nil)
		r.Header.Set("Content-Type", c.contentType)
		require.Equal(t, c.want, serviceOf(r), "%+v", c)
	}
}
