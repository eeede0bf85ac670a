package offsite

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestExpiredCredentialsAreNamed(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, "<Error><Code>ExpiredToken</Code></Error>")
	}))
	defer server.Close()
	client := s3.New(s3.Options{BaseEndpoint: &server.URL, Region: "us-east-1", UsePathStyle: true})

	_, err := NewBucket(client, "backups").Get(t.Context(), "key", nil)

	var failure *store.Error
	require.ErrorAs(t, err, &failure)
	require.Equal(t, store.KindDenied, failure.Kind)
	require.Contains(t, failure.Hint, "renew the temporary credentials")
}
