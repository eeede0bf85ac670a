package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// askLapsedRenewal has one other node, chosen at random, sign a public key.
func (n *Node) askLapsedRenewal(ctx context.Context, public []byte) (cert []byte, err error) {
	addrs := n.contacts(ctx, true)
	if len(addrs) == 0 {
		return nil, errors.New("the node has no cluster map yet, and knows no other node")
	}
	request := &pb.RenewRequest{PublicKey: public}
	if request.LapsedCert, request.Signature, err = n.opts.Credentials.SignRenewal(public); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	addr, anonymous := addrs[rand.IntN(len(addrs))], n.opts.Credentials.AnyMemberTLS()
	anonymous.GetClientCertificate = nil
	reply, err := rpc.IdentityRenewLapsed.CallAddr(ctx, addr, anonymous, request)
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", addr, err)
	}
	return reply.NodeCert, nil
}

func (n *Node) serveLapsedRenewal(_ context.Context, _ fabric.Peer, r *pb.RenewRequest) (*pb.RenewReply, error) {
	node, err := n.opts.Credentials.VerifyRenewal(r.PublicKey, r.LapsedCert, r.Signature)
	if err != nil {
		return nil, store.Errorf(store.KindDenied, "renew certificate", "%w", err)
	}
	if n.fence.blocks(node) {
		return nil, n.fence.removedError(node)
	}
	return n.renewalFor(node, r.PublicKey)
}
