package e2e

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// chaosBuckets are more than one, so that several metadata groups own keys.
var chaosBuckets = []string{"chaos-one", "chaos-two", "chaos-three"}

// chaosSizes are those of the objects: inline, packs or copies, and blobs.
var chaosSizes = []int{100, 4 << 10, 20 << 10, 200 << 10, 1 << 20, 3 << 20}

// What a run by chance may store, so that hours of it fit on a disk of some 30 GB:
// what is deleted takes its space for a quarter of an hour more.
const (
	chaosBytes = 8 << 20 // a second
	chaosKeys  = 1500    // a worker
)

// objectSizes prefers the smaller of chaosSizes.
var objectSizes = workload.Sizes(func(v history.Value) int {
	rng := rand.New(rand.NewPCG(uint64(v), 0))
	return chaosSizes[min(rng.IntN(len(chaosSizes)), rng.IntN(len(chaosSizes)))] + rng.IntN(1000)
})

// load is a workload whose clients retry, and what went wrong. A retried write may be
// applied twice, so each client has its own keys.
type load struct {
	client  *balanced
	workers *workload.Workload
	log     *history.Log
	seed    uint64
	keys    [chaosWriters]int // how many each client has
	acks    *acks
	space   *rate.Limiter // bytes to store

	mu      sync.Mutex
	excused time.Time // what began before this may fail: a quorum was down
	excuses int
	failed  []string
}

const chaosWriters = 8

// newLoad returns clients that each start at most one operation in an interval.
func newLoad(client *balanced, seed uint64, space rate.Limit, interval time.Duration) *load {
	l := &load{client: client, log: history.NewLog(), seed: seed, acks: newAcks(), space: rate.NewLimiter(space, 64<<20)}
	l.workers = workload.Custom{Sizes: objectSizes, Clients: chaosWriters, Interval: interval, Adapt: l.adapt, Do: l.do}.Workload(l.log)
	return l
}

// run lets the workers work until ctx ends; what they have begun they finish.
func (l *load) run(ctx context.Context) {
	l.acks.expect(chaosBuckets...)
	l.workers.Run(ctx, l.seed)
}

// adapt gives most writes a new key. Other operations prefer recent keys, so that data that was
// written during a fault is also read during it.
func (l *load) adapt(op *history.Op, rng *rand.Rand) {
	if op.Kind == history.Swap {
		op.Kind, op.Expect = history.Write, history.Absent
	}
	n := l.keys[op.Client]
	if n == 0 || op.Value != history.Absent && n < chaosKeys && rng.IntN(5) > 0 {
		l.keys[op.Client]++
	} else {
		n -= 1 + min(rng.IntN(n), rng.IntN(n))
	}
	op.Key = n*chaosWriters + op.Client
}

func (l *load) do(ctx context.Context, op *history.Op) error {
	var body []byte
	if op.Value != history.Absent {
		body = objectSizes.Content(op.Value)
		if l.space.WaitN(ctx, len(body)) != nil {
			return history.ErrNoEffect
		}
	}
	bucket, name := chaosBuckets[op.Key%len(chaosBuckets)], fmt.Sprint(op.Key)
	began := time.Now()
	err := l.client.do(context.WithoutCancel(ctx), func(ctx context.Context, s sdk) (err error) {
		switch {
		case op.Kind == history.Read:
			op.Value, err = readValue(ctx, s, bucket, name)
		case body == nil:
			_, err = s.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: &bucket, Key: &name})
		default:
			_, err = s.PutObject(ctx, &s3.PutObjectInput{Bucket: &bucket, Key: &name, Body: bytes.NewReader(body)})
		}
		return err
	})
	if err != nil {
		l.fail(string(op.Kind), bucket+"/"+name, began, err)
	} else if op.Kind != history.Read {
		l.acks.add(bucket, began)
	}
	return err
}

func readValue(ctx context.Context, s sdk, bucket, name string) (history.Value, error) {
	body, err := s.read(ctx, bucket, name)
	if isNoSuchKey(err) {
		return history.Absent, nil
	}
	return objectSizes.Identify(body), err
}

// fail notes an operation that failed after all retries.
func (l *load) fail(what, key string, began time.Time, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if began.Before(l.excused) {
		l.excuses++
		return
	}
	l.failed = append(l.failed, fmt.Sprintf("%s of %s, begun %s, ended %s: %v", what, key,
		began.Format("15:04:05.000"), time.Now().Format("15:04:05.000"), err))
}

func (l *load) maxStall(bool) time.Duration { return 5 * time.Second }

func (l *load) excuse(t time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.excused = t
	l.acks.restart()
}

func (l *load) cut() measured {
	m := l.acks.cut()
	m.retries = int(l.client.retries.Swap(0))
	return m
}

func (l *load) trouble() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	failed := l.failed
	l.failed = nil
	return failed
}

// readAll reads every key back, checks the whole history, and returns the bytes that it found.
// A wrong read is never excused.
func (l *load) readAll(ctx context.Context) int {
	found, unreadable := l.workers.ReadBack(ctx)
	shortest, wrong := history.CheckSequential(l.log.Ops())
	if err := errors.Join(unreadable, wrong); err != nil {
		l.failed = append(l.failed, fmt.Sprintf("WRONG DATA: %v: %q", err, shortest))
	}
	return int(found)
}

func sumOf(b []byte) string { return fmt.Sprintf("%x", sha256.Sum256(b)) }

func isNoSuchKey(err error) bool {
	var e interface{ ErrorCode() string }
	return errors.As(err, &e) && e.ErrorCode() == "NoSuchKey"
}

func createChaosBuckets(ctx context.Context, client *balanced) error {
	for _, b := range chaosBuckets {
		err := client.do(ctx, func(ctx context.Context, s sdk) error {
			_, err := s.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: aws.String(b)})
			return err
		})
		if err != nil {
			return err
		}
	}
	return nil
}
