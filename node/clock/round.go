package clock

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/placement"
)

// round holds the readings of one poll. All its times are origins; see [state].
type round struct {
	voters, panel []placement.NodeID
	own           reading
	floor         time.Time // the latest time of the node's Raft groups; set while starting

	readings []reading // of the panel, earliest first
	passedOn time.Time // a peer's agreed cluster time; zero if none has one
}

func (r *round) add(x reading) {
	if r.passedOn.IsZero() {
		r.passedOn = x.cluster
	}
	if slices.Contains(r.panel, x.node) {
		r.readings = append(r.readings, x)
		slices.SortFunc(r.readings, func(a, b reading) int { return a.origin.Compare(b.origin) })
	}
}

func majorityOf(nodes []placement.NodeID) int { return len(nodes)/2 + 1 }

func (r *round) count(match func(reading) bool) (n int) {
	for _, x := range r.readings {
		if match(x) {
			n++
		}
	}
	return n
}

// bounds returns the latest time that a majority of the panel has reached, and the
// earliest that a majority has not passed. ok is false without a majority.
func (r *round) bounds() (low, high time.Time, ok bool) {
	n, majority := len(r.readings), majorityOf(r.panel)
	if n < majority {
		return low, high, false
	}
	return r.readings[n-majority].origin, r.readings[majority-1].origin, true
}

// conclusive reports whether further readings would not change the outcome.
func (r *round) conclusive() bool {
	low, high, ok := r.bounds()
	return ok && high.Sub(low) <= tolerance
}

// confirmsSystem reports whether a majority agrees with this node's system clock.
func (r *round) confirmsSystem() bool {
	return r.count(func(x reading) bool { return x.origin.Sub(r.own.origin).Abs() <= tolerance+x.slack }) >= majorityOf(r.panel)
}

// decide returns the state after the round. The package comment has the rules.
func (r *round) decide(previous *state) *state {
	low, high, majority := r.bounds()
	s := &state{system: r.own.origin, trust: agreed, majority: majority}
	switch {
	case r.confirmsSystem():
		s.cluster, s.follows = r.own.origin, true
		return s
	case previous.trust == agreed:
		s.cluster = previous.cluster
	case !r.passedOn.IsZero():
		s.cluster = r.passedOn
	case majority && high.Sub(low) <= plausible:
		s.cluster = low
	case majority:
		s.cluster, s.trust = r.guess(low, high), guessed
	case r.count(func(x reading) bool { return slices.Contains(r.voters, x.node) }) >= majorityOf(r.voters):
		// The root group works, and only the nodes that pad the panel are missing.
		s.cluster = r.guess(r.readings[0].origin, r.readings[len(r.readings)-1].origin)
		s.trust = guessed
	case len(r.readings) >= minPanel && 2*len(r.readings) == len(r.panel):
		// Half of the root group serves reads, and their median outvotes one wrong clock.
		s.cluster = r.readings[len(r.readings)/2].origin
		s.trust = guessed
	case previous.trust == guessed:
		s.cluster, s.trust = previous.cluster, guessed
	default:
		s.cluster, s.trust = r.own.origin, unknown
	}
	switch {
	case majority && s.cluster.Before(low):
		s.cluster = low
	case majority && s.cluster.After(high):
		s.cluster = high
	}
	return s
}

// guess chooses the earlier of two clocks, unless only the later one fits the Raft groups.
func (r *round) guess(early, late time.Time) time.Time {
	if floor := r.floor.Add(-plausible); early.Before(floor) && !late.Before(floor) {
		return late
	}
	return early
}
