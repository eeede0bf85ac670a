package raftgroup

import (
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
)

// Replicates reports whether a method is part of the Raft protocol. A [Host] makes and serves
// all of these through its Options.Fabric, and nothing else does.
func Replicates(m fabric.Method) bool {
	switch m {
	case rpc.RaftAppend.Number, rpc.RaftVote.Number, rpc.RaftTimeoutNow.Number, rpc.RaftPage.Number, rpc.RaftBeat.Number,
		rpc.RaftExport.Number, rpc.RaftStanding.Number, rpc.RaftTail.Number, rpc.RaftVacancy.Number:
		return true
	}
	return false
}
