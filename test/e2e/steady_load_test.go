package e2e

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/internal/testsdk"
)

const (
	steadyBucket = "steady"
	// steadyRequest is the size of the load's requests, enough to be erasure-coded.
	steadyRequest = 512 << 10
)

// steadyLoad is a client at each gateway that reads parts of the objects, and writes once
// in ten times.
type steadyLoad struct {
	gateways []sdk
	objects  int
	size     int // of each object
	bytes    []byte
	written  atomic.Int64 // bytes, with those of the objects
}

// newSteadyLoad stores mib MiB in objects of a size above steadyRequest. Its clients never
// try again, and use neither b1 nor c1.
func newSteadyLoad(t *testing.T, c *testproc.Cluster, mib, size int) *steadyLoad {
	l := &steadyLoad{objects: max(mib<<20/size, 1), size: size}
	for _, name := range []string{"a1", "a2", "b2", "c2"} {
		l.gateways = append(l.gateways, newSDK(t, c, name, testsdk.Once))
	}
	l.bytes = random(1, size+l.objects)
	l.gateways[0].createBucket(t, steadyBucket)
	for i := range l.objects {
		l.gateways[i%len(l.gateways)].put(t, steadyBucket, fmt.Sprint(i), l.object(i))
		l.written.Add(int64(size))
	}
	return l
}

func (l *steadyLoad) object(i int) []byte { return l.bytes[i : i+l.size] }

// check reads all objects.
func (l *steadyLoad) check(t *testing.T) {
	for i := range l.objects {
		require.True(t, bytes.Equal(l.object(i), l.gateways[0].get(t, steadyBucket, fmt.Sprint(i))), "object %d", i)
	}
}

// during runs the load as long as f does, and returns its p99.
func (l *steadyLoad) during(t *testing.T, phase string, f func()) time.Duration {
	t.Helper()
	running, stop := context.WithCancel(t.Context())
	defer stop()
	var clients errgroup.Group
	times := make([][]time.Duration, len(l.gateways))
	for i, s := range l.gateways {
		clients.Go(func() error {
			for tick := time.Tick(50 * time.Millisecond); ; <-tick {
				began := time.Now()
				err := l.request(t.Context(), s)
				times[i] = append(times[i], time.Since(began))
				if err != nil || running.Err() != nil {
					return err
				}
			}
		})
	}
	f()
	stop()
	require.NoError(t, clients.Wait(), phase)
	all := slices.Concat(times...)
	slices.Sort(all)
	p99 := all[len(all)*99/100]
	t.Logf("%s: %d requests, p50 %v, p99 %v", phase, len(all), all[len(all)/2].Round(time.Microsecond), p99.Round(time.Microsecond))
	return p99
}

func (l *steadyLoad) request(ctx context.Context, s sdk) error {
	i, off := rand.N(l.objects), rand.N(l.size-steadyRequest)
	part, bucket := l.object(i)[off:off+steadyRequest], aws.String(steadyBucket)
	if rand.N(10) == 0 {
		_, err := s.PutObject(ctx, &s3.PutObjectInput{Bucket: bucket, Key: aws.String(fmt.Sprint("load/", off)), Body: bytes.NewReader(part)})
		l.written.Add(steadyRequest)
		return err
	}
	out, err := s.GetObject(ctx, &s3.GetObjectInput{
		Bucket: bucket, Key: aws.String(fmt.Sprint(i)), Range: aws.String(fmt.Sprintf("bytes=%d-%d", off, off+len(part)-1)),
	})
	if err != nil {
		return err
	}
	defer out.Body.Close()
	got := bytes.NewBuffer(make([]byte, 0, len(part)+bytes.MinRead))
	if _, err = got.ReadFrom(out.Body); err == nil && !bytes.Equal(got.Bytes(), part) {
		return fmt.Errorf("object %d has other bytes from %d", i, off)
	}
	return err
}
