package meta

import (
	"context"
	"encoding/binary"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Expected tells, linearizably, whether a shard must be at its holder by now: its owner
// refers to the blob, and the shard is not owed (invariant 1).
func (c *Client) Expected(ctx context.Context, o store.Owner, blob store.BlobID, slot uint8) (bool, error) {
	if o.NS == store.PackNS {
		return anyMember(blob, o.Key, func(m store.Owned) (bool, error) { return c.Expected(ctx, m.Owner, m.Blob, slot) })
	}
	raw, err := c.routed(ctx, o.NS, o.Key, func(ctx context.Context, r *pb.RangeRow, to placement.NodeID) ([]byte, error) {
		return rpc.MetaExpected.Call(ctx, c.fabric, to, &pb.MetaAskRequest{
			Group: r.Group, Range: r.Id, Gen: r.Gen, Ns: uint64(o.NS), Key: o.Key, Query: blob[:],
		})
	})
	switch {
	case isAbsent(err):
		return false, nil
	case err != nil:
		return false, err
	case len(raw) != 2:
		return false, store.Errorf(store.KindInternal, "ask for shards", "an answer of %d bytes", len(raw))
	}
	return binary.BigEndian.Uint16(raw)&(1<<slot) != 0, nil
}

// expected answers with a mask of a blob's slots, u16.
func (s *Server) expected(ctx context.Context, _ fabric.Peer, req *pb.MetaAskRequest) ([]byte, error) {
	q, err := s.question(req)
	if err != nil {
		return nil, err
	}
	if len(q.Query) != len(store.BlobID{}) {
		return nil, store.Errorf(store.KindInvalid, "metadata call", "blob id of %d bytes", len(q.Query))
	}
	blob := store.BlobID(q.Query)
	return q.onSnapshot(ctx, q.group.ReadIndex, func(rd *reader) ([]byte, error) {
		named, err := q.machine.References(rd, q.Key, []store.BlobID{blob})
		if err != nil || !named[0] {
			return []byte{0, 0}, err
		}
		var owed uint16
		row, ok, err := rd.rows.Get(debtKey(blob))
		if ok {
			owed, err = decodeDebt(row)
		}
		return binary.BigEndian.AppendUint16(nil, ^owed), err
	})
}
