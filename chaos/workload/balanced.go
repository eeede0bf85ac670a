package workload

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
)

// Balanced writes and reads objects as an application does: with the SDK's default retries, through
// a name that resolves to all nodes. It returns the first error, or when ctx ends, the time of the
// slowest call.
func Balanced(ctx context.Context, c *testproc.Cluster) (slowest time.Duration, err error) {
	gateways, err := s3Clients(c)
	if err != nil {
		return 0, err
	}
	var turn atomic.Int64
	transport := &http.Transport{DialContext: func(ctx context.Context, network, _ string) (conn net.Conn, err error) {
		for range c.Nodes() {
			at, _ := url.Parse(c.Nodes()[int(turn.Add(1))%len(c.Nodes())].S3)
			conn, err = new(net.Dialer).DialContext(ctx, network, at.Host)
			if err == nil {
				break
			}
		}
		return conn, err
	}}
	defer transport.CloseIdleConnections()
	options := gateways[0].Options()
	options.Retryer = nil
	options.HTTPClient = &http.Client{Transport: transport}
	p := &Probe{gateways: []*s3.Client{s3.New(options)}}
	for i := 0; retry.Sleep(ctx, pace) == nil; i++ {
		for _, call := range []func(context.Context, string, string) error{p.PutObject, p.GetObject} {
			began := time.Now()
			if err := call(ctx, resource, fmt.Sprint("balanced-", i%16)); err != nil && ctx.Err() == nil {
				return slowest, fmt.Errorf("an S3 client with default retries saw an error: %w", err)
			}
			slowest = max(slowest, time.Since(began))
		}
	}
	return slowest, nil
}
