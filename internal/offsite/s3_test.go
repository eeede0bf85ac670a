package offsite

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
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
	bucket := NewBucket(client, "backups")

	_, err := bucket.Get(t.Context(), "key", nil)

	var failure *store.Error
	require.ErrorAs(t, err, &failure)
	require.Equal(t, store.KindDenied, failure.Kind)
	require.Contains(t, failure.Hint, "renew the temporary credentials")

	_, err = client.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: new("backups"), Key: new("key")})

	require.ErrorAs(t, bucket.Failed("find", "key", err), &failure)
	require.Contains(t, failure.Hint, "renew the temporary credentials")
}

func TestFailuresOfTheIssuerAreNotTheStores(t *testing.T) {
	const credentials = `<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>
		<AccessKeyId>key</AccessKeyId><SecretAccessKey>secret</SecretAccessKey><SessionToken>%[1]s</SessionToken>
		<Expiration>%[1]s</Expiration></Credentials></AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>`
	past, future := time.Now().Add(-time.Hour).Format(time.RFC3339), time.Now().Add(time.Hour).Format(time.RFC3339)
	var issued atomic.Value // the expiry of new credentials
	var failure atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost && failure.Load() != 0:
			w.WriteHeader(int(failure.Load()))
		case r.Method == http.MethodPost:
			fmt.Fprintf(w, credentials, issued.Load())
		case r.Header.Get("X-Amz-Security-Token") != future:
			w.WriteHeader(http.StatusBadRequest)
			_, _ = io.WriteString(w, "<Error><Code>ExpiredToken</Code></Error>")
		}
	}))
	defer server.Close()
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte("token"), 0o600))
	for name, value := range map[string]string{
		"AWS_ENDPOINT_URL": server.URL, "AWS_REGION": "us-east-1", "AWS_EC2_METADATA_DISABLED": "true",
		"AWS_ROLE_ARN": "arn:aws:iam::123456789012:role/backup", "AWS_WEB_IDENTITY_TOKEN_FILE": token,
		"AWS_CONFIG_FILE": os.DevNull, "AWS_SHARED_CREDENTIALS_FILE": os.DevNull, "AWS_ACCESS_KEY_ID": "", "AWS_PROFILE": "",
	} {
		t.Setenv(name, value)
	}
	issued.Store(past)
	client, err := NewClient(t.Context(), server.URL)
	require.NoError(t, err)
	bucket := NewBucket(client, "backups")

	for status, want := range map[int32]store.ErrKind{http.StatusNotFound: store.KindUnavailable, http.StatusForbidden: store.KindDenied} {
		failure.Store(status)
		_, err = bucket.Get(t.Context(), "key", nil)
		require.Equal(t, want, store.KindOf(err), err)
		require.ErrorContains(t, err, "STS")
		require.NotErrorAs(t, err, new(smithy.APIError))
		require.Error(t, bucket.Delete(t.Context(), "key"))
	}

	failure.Store(0)
	issued.Store(future)
	_, err = bucket.Get(t.Context(), "key", nil)
	require.NoError(t, err, "the first call after the outage")
}
