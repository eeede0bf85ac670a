package testsdk_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/testsdk"
)

const lag = 50 * time.Millisecond

// lagging is the connection of a sender that loses the CPU after each write.
type lagging struct{ net.Conn }

func (c lagging) Write(p []byte) (int, error) {
	defer time.Sleep(lag)
	return c.Conn.Write(p)
}

func TestAnswerOvertakesSender(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		w.(http.Flusher).Flush()
		time.Sleep(2 * lag)
		io.WriteString(w, "<DeleteResult><Deleted><Key>k</Key></Deleted></DeleteResult>")
	}))
	defer server.Close()
	transport := &http.Transport{DialContext: func(_ context.Context, network, addr string) (net.Conn, error) {
		c, err := net.Dial(network, addr)
		return lagging{c}, err
	}}
	client := s3.New(s3.Options{
		BaseEndpoint: &server.URL, Region: "us-east-1", UsePathStyle: true, HTTPClient: &http.Client{Transport: transport},
	}, testsdk.Once)

	out, err := client.DeleteObjects(t.Context(), &s3.DeleteObjectsInput{
		Bucket: aws.String("b"), Delete: &types.Delete{Objects: []types.ObjectIdentifier{{Key: aws.String("k")}}},
	})
	require.NoError(t, err)
	require.Len(t, out.Deleted, 1)
}
