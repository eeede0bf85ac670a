package raftgroup

import "github.com/cairn-storage/cairn/node/fabric"

// Replicates reports whether a method is part of the Raft protocol. A [Host] makes and serves
// all of these through its Options.Fabric, and nothing else does.
func Replicates(m fabric.Method) bool {
	return m == methodAppend || m == methodVote || m == methodTimeoutNow || m == methodPage || m == methodBeat || m == methodExport ||
		m == methodStanding || m == methodTail || m == methodVacancy
}
