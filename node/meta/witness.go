package meta

import (
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
)

// addWitness adds the term of this node's replica to a query, so that the leader need not ask for it.
func (c *Client) addWitness(req *pb.MetaAskRequest) {
	if c.Host == nil {
		return
	}
	if w := c.Host.Witness(raftgroup.GroupID(req.Group)); w.Term != 0 {
		req.Incarnation = w.Incarnation[:]
		req.Term = w.Term
	}
}

// witnessOf returns the witness that came with a query, or the zero value.
func witnessOf(from fabric.Peer, req *pb.MetaAskRequest) raftgroup.Witness {
	if len(req.Incarnation) != len(raftgroup.Incarnation{}) {
		return raftgroup.Witness{}
	}
	replica := raftgroup.Member{Node: from.Node, Incarnation: raftgroup.Incarnation(req.Incarnation)}
	return raftgroup.Witness{Member: replica, Term: req.Term}
}
