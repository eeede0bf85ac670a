package experience

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

const (
	// Notice is how long requests may keep failing before status and readiness must show it.
	Notice = 20 * time.Second
	// Recovery is the age of a fault from which the clients of ready nodes must be served.
	Recovery = 30 * time.Second
	// Relapse is how long their requests may keep failing from then on, as during an election.
	Relapse = 10 * time.Second
)

// The errors of [Record.Judge].
var (
	ErrStatus      = errors.New("status hides failing requests")
	ErrReady       = errors.New("a node is ready although its requests fail")
	ErrNoneReady   = errors.New("all nodes are unready at once")
	ErrNotServed   = fmt.Errorf("clients are not served within %v", Recovery)
	ErrNotObserved = errors.New("the cluster could not be observed")
)

// Judge returns the first finding of each kind, joined.
func (r *Record) Judge() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.streams) == 0 || len(r.readiness) == 0 || len(r.statuses) == 0 {
		return fmt.Errorf("%w: %d streams of requests, %d polls of readiness, %d of status", ErrNotObserved, len(r.streams), len(r.readiness), len(r.statuses))
	}
	return errors.Join(r.judgeStatus(), r.judgeReady(), r.judgeNoneReady(), r.judgeRecovery())
}

func (r *Record) judgeStatus() error {
	for _, status := range r.statuses {
		claim := status.claim()
		failing := r.failing(status.Span, Notice, func(s Stream) bool {
			return claim.covers(s) && (claim.everywhere || r.readyAround(s, status.Span))
		})
		if failing != nil {
			return fmt.Errorf("%w: %s says %q, but %w", ErrStatus, status.Node, status.Verdict+": "+status.Headline, failing)
		}
	}
	return nil
}

func (r *Record) judgeReady() error {
	for _, poll := range r.readiness {
		failing := r.failing(poll.Span, Notice, func(s Stream) bool { return poll.Codes[s.Node] == http.StatusOK })
		if failing != nil {
			return fmt.Errorf("%w: %w", ErrReady, failing)
		}
	}
	return nil
}

func (r *Record) judgeNoneReady() error {
	for _, poll := range r.readiness {
		codes := slices.Compact(slices.Sorted(maps.Values(poll.Codes)))
		if slices.Equal(codes, []int{http.StatusServiceUnavailable}) {
			return fmt.Errorf("%w, %v into the fault", ErrNoneReady, poll.Began.Round(time.Second))
		}
	}
	return nil
}

func (r *Record) judgeRecovery() error {
	for _, poll := range r.readiness {
		if poll.Began < Recovery {
			continue
		}
		failing := r.failing(poll.Span, Relapse, poll.serves)
		if failing != nil {
			return fmt.Errorf("%w: %w", ErrNotServed, failing)
		}
	}
	return nil
}

// serves reports whether a load balancer would let the stream's requests through.
func (poll Readiness) serves(s Stream) bool {
	return s.Node == "" || poll.Codes[s.Node] == http.StatusOK
}

// readyAround reports whether the stream's node was ready from before a call until after it.
func (r *Record) readyAround(s Stream, call Span) bool {
	ready := false
	for _, poll := range r.readiness {
		if poll.Ended <= call.Began {
			ready = true
		}
		ready = ready && poll.serves(s)
		if poll.Began >= call.Ended {
			break
		}
	}
	return ready
}

// failing describes one of the chosen streams that had only failures from at least d before a call
// until after it. It returns nil if there is none.
func (r *Record) failing(call Span, d time.Duration, chosen func(Stream) bool) error {
	streams := slices.SortedFunc(maps.Keys(r.streams), func(a, b Stream) int { return strings.Compare(a.String(), b.String()) })
	for _, s := range streams {
		for _, o := range r.streams[s].outages {
			if o.Began <= call.Began-d && o.Ended >= call.Ended && chosen(s) {
				return fmt.Errorf("%v into the fault, each %v has failed for %v; the last error is: %w",
					call.Began.Round(time.Second), s, (call.Began - o.Began).Round(time.Second), o.last)
			}
		}
	}
	return nil
}
