package root

import (
	"time"

	"github.com/cairn-storage/cairn/internal/clustertime"
	"github.com/cairn-storage/cairn/placement"
)

// Presumed returns the state of a node as [Live.Node] does, but counts the silence of an Unknown
// node from when the leader began. A node that died before or with the last leader stays Unknown.
func (l *Live) Presumed(id placement.NodeID) Liveness {
	age := l.Age(time.Now()) // an old picture says nothing about the time since
	state, since := l.Node(id)
	if state != Unknown || since.IsZero() {
		return state
	}
	if missed := stateAfter(clustertime.Since(since) - age); missed != Up {
		return missed
	}
	return Unknown
}

// stateAfter returns the state of a node that has been silent for some time.
func stateAfter(silent time.Duration) Liveness {
	switch {
	case silent >= downAfter:
		return Down
	case silent >= suspectAfter:
		return Suspect
	}
	return Up
}
