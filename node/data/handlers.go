package data

import (
	"context"
	"encoding/binary"
	"math"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// entryLen is the length of a shard in the reply of a listing, hourLen of an
// hour in that of a digest.
const (
	entryLen = 16 + 1 + 1 + 4
	hourLen  = 4 + 4 + 16
)

func blobID(b []byte) (store.BlobID, error) {
	if len(b) != len(store.BlobID{}) {
		return store.BlobID{}, store.Errorf(store.KindInvalid, "data call", "blob id of %d bytes", len(b))
	}
	return store.BlobID(b), nil
}

func shardID(blob []byte, shard uint32) (disk.ShardID, error) {
	id, err := blobID(blob)
	if err == nil && shard > math.MaxUint8 {
		err = store.Errorf(store.KindInvalid, "data call", "shard %d", shard)
	}
	return disk.ShardID{Blob: id, Index: uint8(shard)}, err
}

func (s *Server) write(ctx context.Context, _ fabric.Peer, req rpc.Bulk[*pb.WriteShardRequest]) (*pb.Empty, error) {
	r := req.Head
	d, err := s.disk(r.Disk)
	if err != nil {
		return nil, err
	}
	id, err := shardID(r.Blob, r.Shard)
	if err != nil {
		return nil, err
	}
	if r.K == 0 || r.K > placement.MaxShards || r.M > placement.MaxShards || r.K+r.M > placement.MaxShards {
		return nil, store.Errorf(store.KindInvalid, "write shard", "code (%d,%d)", r.K, r.M)
	}
	sh := disk.Shard{
		ShardID: id, K: uint8(r.K), M: uint8(r.M), BlobLen: r.BlobLen,
		Owner: store.Owner{NS: store.NS(r.OwnerNs), Key: r.OwnerKey},
	}
	if d.hung() {
		return nil, d.hungError()
	}
	if err := d.Write(ctx, sh, r.Gen, req.Body, r.Crc); err != nil {
		return nil, err
	}
	return nil, nil
}

func (s *Server) writeReserve(ctx context.Context, from fabric.Peer, req rpc.Bulk[*pb.WriteShardRequest]) (*pb.Empty, error) {
	return s.write(capacity.WithReserve(ctx), from, req)
}

// read answers with the bytes in a buffer of the arena, which the fabric frees
// once they are sent.
func (s *Server) read(ctx context.Context, _ fabric.Peer, r *pb.ReadShardRequest) (rpc.Bulk[*pb.ReadShardReply], error) {
	var none rpc.Bulk[*pb.ReadShardReply]
	d, err := s.disk(r.Disk)
	if err != nil {
		return none, err
	}
	id, err := shardID(r.Blob, r.Shard)
	if err != nil {
		return none, err
	}
	if r.Len > disk.MaxShard || r.Off > disk.MaxShard {
		return none, store.Errorf(store.KindInvalid, "read shard", "bytes %d+%d", r.Off, r.Len)
	}
	return query(d, func() (rpc.Bulk[*pb.ReadShardReply], error) {
		body, crc, err := d.Read(ctx, id, int(r.Off), int(r.Len))
		if err != nil {
			return none, err
		}
		return rpc.Bulk[*pb.ReadShardReply]{
			Head: &pb.ReadShardReply{Crc: crc}, Body: [][]byte{body}, Free: func() { arena.Put(body) },
		}, nil
	})
}

func (s *Server) describe(_ context.Context, _ fabric.Peer, r *pb.DescribeShardRequest) (*pb.DescribeShardReply, error) {
	d, err := s.disk(r.Disk)
	if err != nil {
		return nil, err
	}
	id, err := shardID(r.Blob, r.Shard)
	if err != nil {
		return nil, err
	}
	return query(d, func() (*pb.DescribeShardReply, error) {
		sh, _, err := d.Describe(id)
		if err != nil {
			return nil, err
		}
		return &pb.DescribeShardReply{
			K: uint32(sh.K), M: uint32(sh.M), BlobLen: sh.BlobLen, OwnerNs: uint64(sh.Owner.NS), OwnerKey: sh.Owner.Key,
		}, nil
	})
}

func (s *Server) remove(ctx context.Context, _ fabric.Peer, r *pb.DeleteBlobsRequest) (*pb.Empty, error) {
	d, err := s.disk(r.Disk)
	if err != nil {
		return nil, err
	}
	const n = len(store.BlobID{})
	if len(r.Blobs)%n != 0 {
		return nil, store.Errorf(store.KindInvalid, "delete blobs", "ids of %d bytes", len(r.Blobs))
	}
	blobs := make([]store.BlobID, 0, len(r.Blobs)/n)
	for b := r.Blobs; len(b) > 0; b = b[n:] {
		blobs = append(blobs, store.BlobID(b))
	}
	return nil, d.change(func() error { return d.Delete(ctx, blobs) })
}

func (s *Server) dropTombstone(ctx context.Context, _ fabric.Peer, r *pb.DeleteBlobsRequest) (*pb.Empty, error) {
	d, err := s.disk(r.Disk)
	if err != nil {
		return nil, err
	}
	if len(r.Blobs) != len(store.BlobID{}) {
		return nil, store.Errorf(store.KindInvalid, "drop tombstone", "blob id of %d bytes", len(r.Blobs))
	}
	return nil, d.change(func() error { return d.DropTombstone(ctx, store.BlobID(r.Blobs)) })
}

func (s *Server) fence(ctx context.Context, _ fabric.Peer, r *pb.FenceRequest) (*pb.Empty, error) {
	d, err := s.disk(r.Disk)
	if err != nil {
		return nil, err
	}
	return nil, d.change(func() error {
		_, err := d.Fence(ctx, r.Pg, r.Gen)
		return err
	})
}

func (s *Server) list(ctx context.Context, _ fabric.Peer, r *pb.ListShardsRequest) (*pb.ListShardsReply, error) {
	d, err := s.disk(r.Disk)
	if err != nil {
		return nil, err
	}
	var after store.BlobID
	if len(r.After) > 0 {
		if after, err = blobID(r.After); err != nil {
			return nil, err
		}
	}
	return query(d, func() (*pb.ListShardsReply, error) { return listShards(ctx, d.Disk, r, after) })
}

func listShards(ctx context.Context, d *disk.Disk, r *pb.ListShardsRequest, after store.BlobID) (*pb.ListShardsReply, error) {
	entries, more, err := d.List(ctx, r.Pg, after, int(min(r.Limit, disk.MaxList)), true)
	if err != nil {
		return nil, err
	}
	out := make([]byte, 0, len(entries)*entryLen)
	for _, e := range entries {
		out = append(append(out, e.Blob[:]...), e.Index, byte(e.State))
		out = binary.BigEndian.AppendUint32(out, e.Len)
	}
	return &pb.ListShardsReply{Entries: out, More: more}, nil
}

func (s *Server) digest(ctx context.Context, _ fabric.Peer, r *pb.DigestRequest) (*pb.DigestReply, error) {
	d, err := s.disk(r.Disk)
	if err != nil {
		return nil, err
	}
	return query(d, func() (*pb.DigestReply, error) { return digestGroup(ctx, d.Disk, r.Pg) })
}

func digestGroup(ctx context.Context, d *disk.Disk, pg uint32) (*pb.DigestReply, error) {
	hours, err := d.Digest(ctx, pg)
	if err != nil {
		return nil, err
	}
	out := make([]byte, 0, len(hours)*hourLen)
	for _, h := range hours {
		out = binary.BigEndian.AppendUint32(out, h.Hour)
		out = binary.BigEndian.AppendUint32(out, h.Blobs)
		out = append(out, h.Xor[:]...)
	}
	return &pb.DigestReply{Hours: out}, nil
}
