package workload

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	sdkretry "github.com/aws/aws-sdk-go-v2/aws/retry"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/retry"
)

// RetriedCall is an S3 call with all of its attempts.
type RetriedCall struct {
	Began   time.Time
	Took    time.Duration
	Retried []error // of the attempts that were repeated
}

func (c RetriedCall) String() string {
	return fmt.Sprintf("%v from %s, with retries after %q", c.Took.Round(time.Millisecond), c.Began.Format("15:04:05.000"), c.Retried)
}

// BackoffDelay records a retry, and returns the mean of the SDK's default pause. That pause is random,
// and up to 2 seconds after the first attempt, so by itself it could exceed a limit on stalls.
func (c *RetriedCall) BackoffDelay(attempt int, err error) (time.Duration, error) {
	c.Retried = append(c.Retried, err)
	return time.Second << (attempt - 1), nil
}

// Balanced writes and reads objects as an application does: with the SDK's default retries, through
// a name that resolves to all nodes. It returns the first error, or when ctx ends, the slowest call.
func Balanced(ctx context.Context, c *testproc.Cluster) (slowest RetriedCall, err error) {
	gateways, err := s3Clients(c)
	if err != nil {
		return slowest, err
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
	var current RetriedCall
	options.Retryer = sdkretry.NewStandard(func(o *sdkretry.StandardOptions) { o.Backoff = &current })
	options.HTTPClient = &http.Client{Transport: transport}
	p := &Probe{gateways: []*s3.Client{s3.New(options)}}
	for i := 0; retry.Sleep(ctx, pace) == nil; i++ {
		for _, call := range []func(context.Context, string, string) error{p.PutObject, p.GetObject} {
			current = RetriedCall{Began: time.Now()}
			if err := call(ctx, resource, fmt.Sprint("balanced-", i%16)); err != nil && ctx.Err() == nil {
				return slowest, fmt.Errorf("an S3 client with default retries saw an error: %w", err)
			}
			current.Took = time.Since(current.Began)
			if current.Took > slowest.Took {
				slowest = current
			}
		}
	}
	return slowest, nil
}
