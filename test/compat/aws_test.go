package compat

import (
	"crypto/sha256"
	"encoding/hex"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/testsdk"
)

const region = "us-east-1"

func (c *cluster) sdk(key accessKey) *s3.Client {
	return s3.New(s3.Options{
		BaseEndpoint: &c.s3, Region: region, UsePathStyle: true,
		HTTPClient:  http.DefaultClient,
		Credentials: credentials.NewStaticCredentialsProvider(key.ID, key.Secret, ""),
	}, testsdk.Once)
}

// send signs a request to one of the AWS APIs with the root account's key. Headers are given as
// pairs of name and value.
func (c *cluster) send(t *testing.T, service, method, path, body string, headers ...string) (status int, reply string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, c.s3+path, strings.NewReader(body))
	require.NoError(t, err)
	for i := 0; i < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}
	req.Header.Set("X-Amz-Content-Sha256", digest([]byte(body)))
	key := aws.Credentials{AccessKeyID: c.root.ID, SecretAccessKey: c.root.Secret}
	require.NoError(t, v4.NewSigner().SignHTTP(t.Context(), key, req, digest([]byte(body)), service, region, time.Now()))
	return roundTrip(t, req)
}

func roundTrip(t *testing.T, req *http.Request) (status int, reply string) {
	t.Helper()
	resp, err := http.DefaultClient.Do(req)
	require.NoError(t, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	require.NoError(t, err)
	return resp.StatusCode, string(body)
}

func digest(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:])
}
