// Package progress measures background work for the status. It keeps nothing durable and
// decides nothing: what is left to do is counted by the caller, from rows or files.
package progress

import (
	"sync"
	"time"

	pb "github.com/cairn-storage/cairn/proto"
)

// The times that rates are taken over, or longer where a single step takes longer.
const (
	shortWindow = 10 * time.Second
	longWindow  = time.Minute
)

// Job measures one kind of work, in any unit. A run lasts from when there is some until none
// is left. The zero value is ready, and safe for concurrent use.
type Job struct {
	mu           sync.Mutex
	done, left   uint64
	began, ended time.Time // of the run; ended is zero while it lasts
	samples      []sample  // a second or more apart, the newest last
	err          error
}

type sample struct {
	at   time.Time
	done uint64
}

// SetLeft tells how much work a count has found.
func (j *Job) SetLeft(n uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.left == 0 {
		if n == 0 {
			return
		}
		j.done, j.began, j.ended, j.samples = 0, time.Now(), time.Time{}, nil
	}
	j.left = n
	j.sampleLocked()
}

// Did tells that some of the counted work is done.
func (j *Job) Did(n uint64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if n = min(n, j.left); n > 0 {
		j.done, j.left = j.done+n, j.left-n
		j.sampleLocked()
	}
}

// SetError tells what keeps the work from going on; nil if nothing does.
func (j *Job) SetError(err error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.err = err
}

func (j *Job) sampleLocked() {
	now := time.Now()
	if j.left == 0 {
		j.ended = now
	}
	if n := len(j.samples); n == 0 || now.Sub(j.samples[n-1].at) >= time.Second {
		j.samples = append(j.samples, sample{now, j.done})
	} else if n > 1 {
		j.samples[n-1].done = j.done
	} else if j.done > 0 {
		j.samples = append(j.samples, sample{now, j.done})
	}
	j.samples = j.samples[j.beforeLocked(longWindow):]
}

// beforeLocked finds the newest sample that is as old as window, or else the oldest.
func (j *Job) beforeLocked(window time.Duration) (i int) {
	for i+1 < len(j.samples) && time.Since(j.samples[i+1].at) >= window {
		i++
	}
	return i
}

func (j *Job) rateLocked(window time.Duration) float64 {
	s := j.samples[j.beforeLocked(window)]
	return float64(j.done-s.done) / max(time.Since(s.at).Seconds(), 1)
}

// Report describes the present run, or the last one.
func (j *Job) Report() *pb.JobReport {
	j.mu.Lock()
	defer j.mu.Unlock()
	r := &pb.JobReport{Done: j.done, Left: j.left}
	if j.err != nil {
		r.Error = j.err.Error()
	}
	if j.left > 0 {
		r.SinceMs, r.RecentRate, r.Rate = j.began.UnixMilli(), j.rateLocked(shortWindow), j.rateLocked(longWindow)
	} else if !j.ended.IsZero() {
		r.SinceMs = j.ended.UnixMilli()
	}
	return r
}
