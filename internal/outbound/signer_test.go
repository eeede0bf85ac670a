package outbound

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
)

func TestAClientSignsWithItsCurrentSecret(t *testing.T) {
	signer := s3.New(s3.Options{HTTPClient: http.DefaultClient}, Configure).Options().HTTPSignerV4
	now := time.Now()
	sign := func(secret string) string {
		r := httptest.NewRequest(http.MethodGet, "http://store.test/", nil)
		require.NoError(t, signer.SignHTTP(t.Context(), aws.Credentials{AccessKeyID: "id", SecretAccessKey: secret}, r, "UNSIGNED-PAYLOAD", "s3", "r", now))
		return r.Header.Get("Authorization")
	}
	require.Equal(t, sign("one"), sign("one"))
	require.NotEqual(t, sign("one"), sign("two"))
}
