// Package version has the two versions of Cairn: the release, and the cluster version that says
// which stored and wire formats the nodes of a cluster may write.
//
// A binary runs at the cluster versions from [Min] to [Max], and reads what any release has stored.
// The root Raft group holds the active version. It only grows, by `cairn upgrade finalize`, when every
// member knows the new one. Until then a node can go back to the binary that it had. A cluster below
// Min is raised to Max when it starts; see docs/internals/old-data.md.
//
// # Adding a format
//
// Make the format a new command, field or method, and send it only at the version of the next
// release: a state machine implements [Gated], and other code calls root.Client.Require. Applying a
// log entry never looks at a version, so all replicas switch at the same entry: the first one in the
// new format. After a release, Min becomes its Max, and the checks for that version are deleted.
package version

import (
	"fmt"
	"strings"

	"golang.org/x/mod/semver"

	"github.com/cairn-storage/cairn/store"
)

const (
	// Release is the semantic version of this source.
	Release = "0.4.0"
	// Previous is the release before it, and the oldest whose programs work with this one.
	Previous = "0.3.0"
)

// Cluster is a cluster version. The numbers are stored.
type Cluster uint32

const (
	// V4 has the formats of release 0.3.0.
	V4 Cluster = 4
	// V5 has the formats of release 0.4.0.
	V5 Cluster = 5
)

// The range that this binary runs at.
const (
	Min = V4
	Max = V5
)

// Active returns the version of a cluster that stores a number. The first release stored 1 or
// nothing, and its formats are those of version 2.
func Active(stored uint32) Cluster { return max(Cluster(stored), 2) }

// Gated is a state machine with commands that a cluster at [Min] must not have in its logs.
type Gated interface {
	// Requires returns the version that introduced a command, or 0. It is called for every command.
	Requires(cmd []byte) Cluster
}

// Reason marks the errors of this package.
const Reason = "cluster-version"

// NotFinalized is the error for something that needs a later version than the active one.
func NotFinalized(op string, need, active Cluster) error {
	return &store.Error{
		Op: op, Kind: store.KindPrecondition, Reason: Reason,
		Err:  fmt.Errorf("it needs cluster version %d, and the cluster is at %d", need, active),
		Hint: "upgrade all nodes, then run `cairn upgrade finalize`",
	}
}

// Supported reports whether a program of the given [Build] is of release [Previous] or later.
// The first release names only a revision.
func Supported(build string) bool {
	return strings.Contains(build, ".") && semver.Compare("v"+build, "v"+Previous) >= 0
}

// Range is the cluster versions that a binary knows.
type Range struct{ Min, Max Cluster }

// Check rejects a binary of the given build that does not know the active version. release is the
// one that made it active.
func (r Range) Check(build string, active Cluster, release string) error {
	e := &store.Error{Op: "check version", Kind: store.KindConflict, Reason: Reason}
	switch {
	case r.Max < active:
		e.Err = fmt.Errorf("the cluster is at version %d, and cairn %s knows only versions up to %d", active, build, r.Max)
		e.Hint = fmt.Sprintf("install cairn %s or later; a finalized upgrade cannot be undone", release)
	case r.Min > active:
		e.Err = fmt.Errorf("the cluster is at version %d, and cairn %s needs at least version %d", active, build, r.Min)
		e.Hint = fmt.Sprintf("stop all nodes, install cairn %s on each, and start them", build)
	default:
		return nil
	}
	return e
}
