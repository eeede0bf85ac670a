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
func (c *certificates) askLapsedRenewal(ctx context.Context, public []byte) (cert []byte, err error) {
	addrs := c.contacts(ctx, true)
	if len(addrs) == 0 {
		return nil, errors.New("the node has no cluster map yet, and knows no other node")
	}
	request := &pb.RenewRequest{PublicKey: public}
	request.LapsedCert, request.Signature, err = c.opts.Credentials.SignRenewal(public)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	addr := addrs[rand.IntN(len(addrs))]
	anonymous := c.opts.Credentials.AnyMemberTLS()
	anonymous.GetClientCertificate = nil
	reply, err := rpc.IdentityRenewLapsed.CallAddr(ctx, addr, anonymous, request)
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", addr, err)
	}
	return reply.NodeCert, nil
}

func (c *certificates) serveLapsedRenewal(_ context.Context, _ fabric.Peer, r *pb.RenewRequest) (*pb.RenewReply, error) {
	node, err := c.opts.Credentials.VerifyRenewal(r.PublicKey, r.LapsedCert, r.Signature)
	if err != nil {
		return nil, store.Errorf(store.KindDenied, "renew certificate", "%w", err)
	}
	if c.fence.blocks(node) {
		return nil, c.fence.removedError(node)
	}
	return c.renewalFor(node, r.PublicKey)
}
