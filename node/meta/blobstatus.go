package meta

import (
	"context"
	"encoding/binary"

	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A blob that was repacked is retained, because the newest backups still refer to it although nobody has
// changed its object. Its row of colRetained names the period in which that happened.
const (
	colRetained = 0x45 // period u32, stored blob 16 → format

	periodSeconds = 6 * 3600
	retainPeriods = 4 // whole ones
)

func periodOf(at store.Time) uint32 { return uint32(max(at.CreatedSeconds(), 0) / periodSeconds) }

func retainedKey(period uint32, blob store.BlobID) []byte {
	stored := blob.Stored()
	return append(binary.BigEndian.AppendUint32([]byte{colRetained}, period), stored[:]...)
}

// retain keeps a blob, or its pack, and returns until which second.
func retain(tx *raftgroup.Txn, at store.Time, blob store.BlobID) uint32 {
	tx.Put(retainedKey(periodOf(at), blob), []byte{rowFormat})
	return (periodOf(at) + 1 + retainPeriods) * periodSeconds
}

func retained(rows raftgroup.Rows, at store.Time, blob store.BlobID) (bool, error) {
	for ago := range min(periodOf(at), retainPeriods) + 1 {
		if _, ok, err := rows.Get(retainedKey(periodOf(at)-ago, blob)); ok || err != nil {
			return ok, err
		}
	}
	return false, nil
}

// forgetRetained drops at most limit rows whose time is over.
func forgetRetained(tx *raftgroup.Txn, at store.Time, limit int) error {
	return forgetBelow(tx, colRetained, periodOf(at)-min(periodOf(at), retainPeriods), limit)
}

// statuses returns the status of the blobs of those keys that are in the reader's range. Only an entry of
// the log may conclude from its time that a blob will never be referred to, as in [fsm.resolve].
func statuses(rd *reader, m store.Machine, q *pb.MetaBlobStatuses, at store.Time, logged bool) ([]byte, error) {
	var reply pb.MetaBlobStatusesReply
	for _, k := range q.Keys {
		of := &pb.KeyStatuses{}
		reply.Keys = append(reply.Keys, of)
		if !rd.rng.contains(k.Key) {
			continue
		}
		blobs, err := blobIDs(k.Blobs)
		if err == nil {
			of.Statuses, err = keyStatuses(rd, m, k.Key, blobs)
		}
		for i := 0; i < len(of.Statuses) && err == nil; i++ {
			if f := of.Statuses[i]; f.State == pb.BlobStatus_PENDING {
				f.State, err = unreferenced(rd.rows, blobs[i], at, logged)
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return proto.MarshalOptions{Deterministic: true}.Marshal(&reply)
}

// keyStatuses tells which blobs are movable or pinned, and calls all others pending.
func keyStatuses(rd *reader, m store.Machine, key []byte, blobs []store.BlobID) (all []*pb.BlobStatus, err error) {
	movable := make([]store.Movable, len(blobs))
	if r, ok := m.(store.Repacker); ok {
		movable, err = r.Movable(rd, key, blobs)
		if err != nil {
			return nil, err
		}
	}
	var named []bool
	for i, b := range movable {
		f := &pb.BlobStatus{State: pb.BlobStatus_MOVABLE, Class: uint32(b.Class), Len: b.Len, Crc: b.CRC}
		all = append(all, f)
		if b.Len > 0 {
			continue
		}
		if named == nil {
			named, err = m.References(rd, key, blobs)
			if err != nil {
				return nil, err
			}
		}
		f.State = pb.BlobStatus_PENDING
		if named[i] {
			f.State = pb.BlobStatus_PINNED
		}
	}
	return all, nil
}

// unreferenced returns the state of a blob to which no row refers.
func unreferenced(rows raftgroup.Rows, blob store.BlobID, at store.Time, logged bool) (pb.BlobStatus_State, error) {
	_, freed, err := rows.Get(freedKey(blob))
	if err != nil || !freed && !(logged && pastFence(blob, at)) {
		return pb.BlobStatus_PENDING, err
	}
	if kept, err := retained(rows, at, blob); kept || err != nil {
		return pb.BlobStatus_RETAINED, err
	}
	return pb.BlobStatus_DEAD, nil
}

// settle is the command that returns statuses.
func (f *fsm) settle(tx *raftgroup.Txn, at store.Time, c *pb.MetaBlobStatuses) ([]byte, error) {
	if len(c.Keys) == 0 {
		return nil, store.Errorf(store.KindInvalid, "settle blobs", "no key")
	}
	rd, m, err := f.readerOf(tx, store.NS(c.Ns), c.Keys[0].Key)
	if err != nil {
		return nil, err
	}
	return statuses(rd, m, c, at, true)
}

// statuses is the query that returns them.
func (s *Server) statuses(ctx context.Context, _ fabric.Peer, req *pb.MetaAskRequest) ([]byte, error) {
	q, err := s.question(req)
	if err != nil {
		return nil, err
	}
	var asked pb.MetaBlobStatuses
	if err := proto.Unmarshal(q.Query, &asked); err != nil {
		return nil, store.Errorf(store.KindInvalid, "metadata call", "%w", err)
	}
	return q.onSnapshot(ctx, q.group.ReadIndex, func(rd *reader) ([]byte, error) {
		return statuses(rd, q.machine, &asked, q.group.Now(), false)
	})
}

// retire queues a pack whose members are all dead.
func retire(tx *raftgroup.Txn, at store.Time, c *pb.MetaRetire) error {
	blobs, err := blobIDs(c.Pack)
	if err != nil || len(blobs) != 1 || blobs[0].IsMember() {
		return store.Errorf(store.KindInvalid, "retire pack", "id % x", c.Pack)
	}
	_, size := blobs[0].InPack()
	tx.Put(gcKey(uint32(max(at.CreatedSeconds(), 0))+graceSeconds, blobs[0]), encodeGC(uint32(size)))
	return nil
}

// blobIDs splits a list of at most maxUsed ids.
func blobIDs(list []byte) (blobs []store.BlobID, err error) {
	const n = len(store.BlobID{})
	if len(list)%n != 0 || len(list) > n*maxUsed {
		return nil, store.Errorf(store.KindInvalid, "metadata call", "blob ids of %d bytes", len(list))
	}
	for ; len(list) > 0; list = list[n:] {
		blobs = append(blobs, store.BlobID(list))
	}
	return blobs, nil
}
