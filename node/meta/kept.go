package meta

import (
	"context"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Kept tells, linearizably, whether something outside the rows of key may name a blob; see
// [store.Keeper].
func (c *Client) Kept(ctx context.Context, ns store.NS, key []byte, blob store.BlobID) (bool, error) {
	raw, err := c.routed(ctx, ns, key, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
		return rpc.MetaKept.Call(ctx, c.fabric, to, &pb.MetaAskRequest{
			Group: r.Group, Range: r.Id, Gen: r.Gen, Ns: uint64(ns), Key: key, Query: blob[:],
		})
	})
	if isAbsent(err) {
		return false, nil
	}
	if err == nil && len(raw) != 1 {
		err = store.Errorf(store.KindInternal, "ask for a kept blob", "%d answers for one blob", len(raw))
	}
	return err == nil && raw[0] == 1, err
}

// kept answers [Client.Kept].
func (s *Server) kept(ctx context.Context, _ fabric.Peer, req *pb.MetaAskRequest) ([]byte, error) {
	q, err := s.question(req)
	if err != nil {
		return nil, err
	}
	if len(q.Query) != len(store.BlobID{}) {
		return nil, store.Errorf(store.KindInvalid, "ask for a kept blob", "blob id of %d bytes", len(q.Query))
	}
	keeper, ok := q.machine.(store.Keeper)
	if !ok {
		return []byte{0}, nil
	}
	return q.onSnapshot(ctx, q.group.ReadIndex, func(rd *reader) ([]byte, error) {
		kept, err := keeper.Keeps(rd, q.Key, store.BlobID(q.Query))
		if kept {
			return []byte{1}, err
		}
		return []byte{0}, err
	})
}
