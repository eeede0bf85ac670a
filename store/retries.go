package store

import "time"

// Work names what a retry loop is trying to do.
type Work struct {
	Kind string // such as "backfill", or the name of a job
	// Resource is what it works on, such as "disk 7" or "bucket photos". It is empty for the work of
	// a node or of the cluster.
	Resource string
}

// Retries learns how the retry loops of a node fare, so that the status can name those that get
// nowhere. Loops use it through package internal/retry. Its methods do not block, and may be called
// concurrently. Nothing of it is stored.
type Retries interface {
	// Failed records an attempt that failed. since is when the work last made progress, or zero
	// if the caller keeps no record of that.
	Failed(w Work, since time.Time, err error)
	// Clear forgets the failures of work that has made progress, or is no longer this node's.
	Clear(w Work)
}

// The kinds of work that clients wait for. A cluster in which one of them is stuck is degraded.
const (
	WorkNodeStart     = "node-start"
	WorkVolumeOpen    = "volume-open"
	WorkVolumeFlush   = "volume-flush"
	WorkVolumeJournal = "volume-journal"
)
