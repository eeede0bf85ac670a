package gateway_test

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/forwarded"
	"github.com/cairn-storage/cairn/internal/testsdk"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store/memstore"
)

// startFor starts a gateway, and returns its URL and a client that is set to a region.
func startFor(t *testing.T, region string, cfg gateway.Config) (string, *s3.Client) {
	st := memstore.New(machine.New())
	cfg.Addr, cfg.Store, cfg.Logger = "127.0.0.1:0", st, slog.New(slog.DiscardHandler)
	cfg.IAM, cfg.Keys = iam.New(st, [32]byte{1}), sse.New(st, [32]byte{1})
	require.NoError(t, cfg.IAM.EnsureRoot(t.Context(), "root-key", "root-secret"))
	s, err := gateway.Start(cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })
	return s.URL(), s3.New(s3.Options{
		BaseEndpoint: aws.String(s.URL()), Region: region, Credentials: credentials.NewStaticCredentialsProvider("root-key", "root-secret", ""),
	}, testsdk.Once)
}

func getUnsigned(t *testing.T, url string, headers ...string) (int, string) {
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	require.NoError(t, err)
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	r.Host, r.Close = r.Header.Get("Host"), true
	resp, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(body)
}

func TestClientsOfAnotherRegion(t *testing.T) {
	for _, region := range []string{"auto", "eu-west-1"} {
		create := &s3.CreateBucketInput{
			Bucket: aws.String("data"), CreateBucketConfiguration: &types.CreateBucketConfiguration{LocationConstraint: types.BucketLocationConstraint(region)},
		}
		_, client := startFor(t, region, gateway.Config{AnyRegion: true})
		_, err := client.CreateBucket(t.Context(), create)
		require.NoError(t, err)
		_, client = startFor(t, region, gateway.Config{})
		_, err = client.CreateBucket(t.Context(), create)
		require.ErrorContains(t, err, "expecting 'us-east-1'")
	}
}

func TestPoliciesBelieveOnlyNamedProxies(t *testing.T) {
	for proxy, want := range map[string]int{"127.0.0.1": http.StatusOK, "10.0.0.1": http.StatusForbidden} {
		proxies, err := forwarded.Parse([]string{proxy})
		require.NoError(t, err)
		url, client := startFor(t, "us-east-1", gateway.Config{Proxies: proxies, Classic: true})
		_, err = client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("data")})
		require.NoError(t, err)
		_, err = client.PutBucketPolicy(t.Context(), &s3.PutBucketPolicyInput{Bucket: aws.String("data"), Policy: aws.String(`{"Statement":{
			"Effect":"Allow","Principal":"*","Action":"s3:ListBucket","Resource":"arn:aws:s3:::data",
			"Condition":{"IpAddress":{"aws:SourceIp":"192.0.2.0/24"},"Bool":{"aws:SecureTransport":"true"}}}}`)})
		require.NoError(t, err)
		status, _ := getUnsigned(t, url+"/data", "X-Forwarded-For", "192.0.2.7", "X-Forwarded-Proto", "https")
		require.Equal(t, want, status, proxy)
		status, _ = getUnsigned(t, url+"/data", "X-Forwarded-For", "192.0.2.7, 198.51.100.1", "X-Forwarded-Proto", "https")
		require.Equal(t, http.StatusForbidden, status, proxy)
	}
}

// drainingAndReadOnly is a [gateway.Health].
type drainingAndReadOnly struct{}

func (drainingAndReadOnly) Ready(bool) error { return errors.New("draining") }

func (drainingAndReadOnly) Cluster(_ context.Context, write bool) error {
	if write {
		return errors.New("read-only")
	}
	return nil
}

func TestHealthChecks(t *testing.T) {
	url, client := startFor(t, "us-east-1", gateway.Config{Health: drainingAndReadOnly{}})
	for _, prefix := range []string{"/_cairn/health/", "/minio/health/"} {
		for check, want := range map[string]int{"live": 200, "ready": 503, "cluster": 503, "cluster/read": 200} {
			status, _ := getUnsigned(t, url+prefix+check)
			require.Equal(t, want, status, prefix+check)
		}
	}
	_, body := getUnsigned(t, url+"/minio/health/live", "Host", "media.localhost")
	require.Contains(t, body, "NoSuchBucket")

	_, err := client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("minio")})
	require.NoError(t, err)
	_, err = client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("minio"), Key: aws.String("health/live"), Body: strings.NewReader("mine")})
	require.NoError(t, err)
	link, err := s3.NewPresignClient(client).PresignGetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String("minio"), Key: aws.String("health/live")})
	require.NoError(t, err)
	_, body = getUnsigned(t, link.URL)
	require.Equal(t, "mine", body)
}
