// Package experience compares what a cluster says of itself with what its clients experience,
// during a fault that leaves a working majority. It does no I/O: the caller sends the requests, polls
// status and readiness, and adds the results to a [Record].
//
// A failure counts against an answer only if it began well before the question and outlasts the
// answer. So the cluster has time to notice a fault, and is never blamed for noticing a recovery.
package experience

import (
	"fmt"
	"sync"
	"time"
)

// Stream is a series of equal requests, one after the other.
type Stream struct {
	// Node is the node that they are sent to; empty if the client moves between nodes by itself.
	Node   string
	What   string // such as "GET of a small object in group 1"
	Writes bool
}

func (s Stream) String() string {
	if s.Node == "" {
		return s.What
	}
	return fmt.Sprintf("%s through %s", s.What, s.Node)
}

// Span is when a call began and ended, since the start of the fault.
type Span struct{ Began, Ended time.Duration }

// Readiness is one poll of the check `ready` on all nodes at once.
type Readiness struct {
	Span
	// Codes has each node's HTTP status; 0 if it did not respond.
	Codes map[string]int
}

// Status is one output of `cairn status --json`.
type Status struct {
	Span
	Node, Verdict, Headline string
}

// Record holds what happened during one fault. The zero value is empty, and its methods may be
// called concurrently. The requests of a stream, and the polls of each kind, are added in order.
type Record struct {
	mu        sync.Mutex
	streams   map[Stream]*stream
	readiness []Readiness
	statuses  []Status
}

type stream struct {
	outages []outage
	failing bool // the last outage goes on
}

// outage is a run of failed requests.
type outage struct {
	Span       // from the beginning of the first request to the beginning of the last
	last error // of the last request
}

// AddRequest records a request that began at a time. err is nil if it succeeded.
func (r *Record) AddRequest(of Stream, began time.Duration, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.streams == nil {
		r.streams = map[Stream]*stream{}
	}
	s := r.streams[of]
	if s == nil {
		s = &stream{}
		r.streams[of] = s
	}
	wasFailing := s.failing
	s.failing = err != nil
	if err == nil {
		return
	}
	if !wasFailing {
		s.outages = append(s.outages, outage{Span: Span{Began: began}})
	}
	o := &s.outages[len(s.outages)-1]
	o.Ended, o.last = began, err
}

// AddReadiness records a poll of all nodes.
func (r *Record) AddReadiness(poll Readiness) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.readiness = append(r.readiness, poll)
}

// AddStatus records a status.
func (r *Record) AddStatus(s Status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.statuses = append(r.statuses, s)
}

// Summary describes the record in one line.
func (r *Record) Summary() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	failed, longest := 0, time.Duration(0)
	for _, s := range r.streams {
		failed += min(len(s.outages), 1)
		for _, o := range s.outages {
			longest = max(longest, o.Ended-o.Began)
		}
	}
	return fmt.Sprintf("%d of %d streams had failures, for up to %v in a row; readiness was polled %d times, and status %d times",
		failed, len(r.streams), longest.Round(time.Second), len(r.readiness), len(r.statuses))
}
