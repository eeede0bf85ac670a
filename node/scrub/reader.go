package scrub

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	pb "github.com/cairn-storage/cairn/proto"
)

// scrubbed is what a reader needs of a [disk.Disk].
type scrubbed interface {
	Pass() disk.Pass
	BeginPass(fullSpeed bool) error
	PacePass() error
	Scrub(context.Context) (int64, error)
	Found() uint32
}

// retryAfter is how long a pass rests after an error.
const retryAfter = time.Minute

// reader sets the pace of one disk's passes.
type reader struct {
	disk     scrubbed
	interval time.Duration
	mend     func()
	wake     alarm
	task     retry.Task

	found uint32 // the disk's findings when mend was last called; owned by run

	mu      sync.Mutex
	speed   speed
	resumes time.Time // when the next step is taken
	err     error     // of the last step
}

func newReader(d scrubbed, interval time.Duration, mend func()) *reader {
	return &reader{disk: d, interval: interval, mend: mend, wake: make(alarm, 1)}
}

func (r *reader) run(ctx context.Context) {
	defer r.task.Done()
	for {
		wait, err := r.step(ctx)
		r.task.Note(err)
		if err != nil {
			wait = retryAfter
		}
		r.mu.Lock()
		r.resumes, r.err = time.Now().Add(wait), err
		r.mu.Unlock()
		if retry.SleepOrWake(ctx, wait, r.wake) != nil {
			return
		}
	}
}

// step does what is due and returns how long nothing is.
func (r *reader) step(ctx context.Context) (wait time.Duration, err error) {
	if p := r.disk.Pass(); !p.Running {
		// A beginning in the future is that of a clock that was wrong.
		if age := time.Since(p.Began); age >= 0 && age < r.interval {
			return r.interval - age, nil
		}
		return 0, r.disk.BeginPass(false)
	}
	began := time.Now()
	n, err := r.disk.Scrub(ctx)
	if found := r.disk.Found(); found != r.found {
		r.found = found
		r.mend()
	}
	if err != nil {
		return 0, err
	}
	p, took := r.disk.Pass(), time.Since(began)
	wait = r.pause(p, n, took)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.speed.add(n, took+wait); !p.Running {
		r.speed = speed{}
	}
	return wait, nil
}

// pause returns the rest after a step of n bytes: until the schedule has come as far as
// the pass, but so that the step lasts between half and all of its share of the interval.
func (r *reader) pause(p disk.Pass, n int64, took time.Duration) time.Duration {
	if !p.Running || p.FullSpeed {
		return 0
	}
	share := func(bytes int64) time.Duration {
		return time.Duration(float64(r.interval) * float64(bytes) / float64(max(p.Total, bytes, 1)))
	}
	ahead := time.Until(p.Began.Add(share(p.Done)))
	return max(min(ahead, share(n)-took), share(n)/2-took, 0)
}

func (r *reader) setSpeed(full bool) (err error) {
	switch {
	case full:
		err = r.disk.BeginPass(true)
	case r.disk.Pass().FullSpeed:
		err = r.disk.PacePass()
	default:
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.speed, r.err = speed{}, err
	r.wake.ring()
	return err
}

func (r *reader) report() *pb.ScrubReport {
	p := r.disk.Pass()
	r.mu.Lock()
	defer r.mu.Unlock()
	return &pb.ScrubReport{
		IntervalMs: r.interval.Milliseconds(), BeganMs: millis(p.Began), CompletedMs: millis(p.Completed),
		Done: uint64(p.Done), Total: uint64(p.Total), Running: p.Running, FullSpeed: p.FullSpeed,
		Rate: r.speed.recent.rate(), MeanRate: r.speed.all.rate(), ResumesMs: millis(r.resumes), Error: text(r.err),
	}
}

// speed measures a pass, rests included, over all its steps and over the last ten or so.
type speed struct{ all, recent progress }

type progress struct{ bytes, seconds float64 }

func (s *speed) add(n int64, d time.Duration) {
	const decay = 0.9
	s.all = progress{s.all.bytes + float64(n), s.all.seconds + d.Seconds()}
	s.recent = progress{decay*s.recent.bytes + float64(n), decay*s.recent.seconds + d.Seconds()}
}

func (p progress) rate() float64 {
	if p.seconds == 0 {
		return 0
	}
	return p.bytes / p.seconds
}
