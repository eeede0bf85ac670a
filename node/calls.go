package node

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
)

// call makes an RPC whose request and reply are protobuf messages.
func call(ctx context.Context, f fabric.Fabric, to placement.NodeID, m fabric.Method, req, reply proto.Message) error {
	head, err := proto.Marshal(req)
	if err != nil {
		return err
	}
	msg, err := f.Call(ctx, to, m, &fabric.Message{Head: head, Idempotent: m == methodHandshake})
	if err != nil {
		return err
	}
	defer msg.Release()
	return proto.Unmarshal(msg.Head, reply)
}

func encode(m proto.Message) (*fabric.Message, error) {
	head, err := proto.Marshal(m)
	return &fabric.Message{Head: head}, err
}
