package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// methodRenewLapsed is [MethodRenew] for a node whose certificate is outside its dates, so that it
// can make no other call. It changes nothing. Nodes of release 0.2.0 reject it.
const methodRenewLapsed fabric.Method = 0x022a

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
	head, err := proto.Marshal(request)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, handshakeTimeout)
	defer cancel()
	addr, anonymous := addrs[rand.IntN(len(addrs))], n.opts.Credentials.AnyMemberTLS()
	anonymous.GetClientCertificate = nil
	msg, err := fabric.CallOpen(ctx, addr, anonymous, methodRenewLapsed, &fabric.Message{Head: head})
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", addr, err)
	}
	defer msg.Release()
	var reply pb.RenewReply
	err = proto.Unmarshal(msg.Head, &reply)
	return reply.NodeCert, err
}

func (n *Node) serveLapsedRenewal(_ context.Context, _ fabric.Peer, req *fabric.Message) (*fabric.Message, error) {
	var r pb.RenewRequest
	if err := proto.Unmarshal(req.Head, &r); err != nil {
		return nil, store.Errorf(store.KindInvalid, "renew certificate", "%w", err)
	}
	node, err := n.opts.Credentials.VerifyRenewal(r.PublicKey, r.LapsedCert, r.Signature)
	if err != nil {
		return nil, store.Errorf(store.KindDenied, "renew certificate", "%w", err)
	}
	if n.fence.blocks(node) {
		return nil, n.fence.removedError(node)
	}
	return n.renewalFor(node, r.PublicKey)
}
