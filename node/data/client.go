package data

import (
	"context"
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Client calls data nodes. It is safe for concurrent use.
type Client struct {
	fabric fabric.Fabric
}

// NewClient returns a client that calls over f.
func NewClient(f fabric.Fabric) *Client { return &Client{fabric: f} }

// Write stores a shard; see [disk.Disk.Write]. The row's generation is gen, and
// crc is the [disk.CRC] of body.
func (c *Client) Write(ctx context.Context, to placement.NodeID, d placement.DiskID, sh disk.Shard, gen uint32, body []byte, crc uint32) error {
	req := &pb.WriteShardRequest{
		Disk: uint32(d), Gen: gen, Blob: sh.Blob[:], Shard: uint32(sh.Index), K: uint32(sh.K), M: uint32(sh.M),
		BlobLen: sh.BlobLen, OwnerNs: uint64(sh.Owner.NS), OwnerKey: sh.Owner.Key, Crc: crc,
	}
	method := rpc.DataWrite
	if capacity.UsesReserve(ctx) {
		method = rpc.DataWriteReserve
	}
	_, err := method.Call(ctx, c.fabric, to, rpc.Bulk[*pb.WriteShardRequest]{Head: req, Body: [][]byte{body}})
	return err
}

// Read returns n bytes of a shard from off, checked here. The caller releases
// them. Errors as [disk.Disk.Read].
func (c *Client) Read(ctx context.Context, to placement.NodeID, d placement.DiskID, id disk.ShardID, off, n int) (*store.Bytes, error) {
	req := &pb.ReadShardRequest{
		Disk: uint32(d), Blob: id.Blob[:], Shard: uint32(id.Index), Off: uint32(off), Len: uint32(n),
	}
	msg, err := rpc.DataRead.Call(ctx, c.fabric, to, req)
	if err != nil {
		return nil, err
	}
	// A disk of this node has just checked the same memory.
	if msg.BodyLen() != n || to != c.fabric.Self() && disk.CRC(msg.Body...) != msg.Head.Crc {
		msg.Release()
		return nil, store.Errorf(store.KindCorrupt, "read shard", "the reply from node %d was corrupted in transit", to)
	}
	return store.NewBytes(msg.Body, msg.Free).WithCRC(msg.Head.Crc), nil
}

// Describe returns what a shard's record says of it.
func (c *Client) Describe(ctx context.Context, to placement.NodeID, d placement.DiskID, id disk.ShardID) (disk.Shard, error) {
	r, err := rpc.DataDescribe.Call(ctx, c.fabric, to, &pb.DescribeShardRequest{Disk: uint32(d), Blob: id.Blob[:], Shard: uint32(id.Index)})
	if err != nil {
		return disk.Shard{ShardID: id}, err
	}
	return disk.Shard{
		ShardID: id, K: uint8(r.K), M: uint8(r.M), BlobLen: r.BlobLen,
		Owner: store.Owner{NS: store.NS(r.OwnerNs), Key: r.OwnerKey},
	}, nil
}

// Delete removes all shards of the blobs; see [disk.Disk.Delete].
func (c *Client) Delete(ctx context.Context, to placement.NodeID, d placement.DiskID, blobs []store.BlobID) error {
	var ids []byte
	for _, b := range blobs {
		ids = append(ids, b[:]...)
	}
	_, err := rpc.DataDelete.Call(ctx, c.fabric, to, &pb.DeleteBlobsRequest{Disk: uint32(d), Blobs: ids})
	return err
}

// DropTombstone lets a disk take shards of a blob again; see [disk.Disk.DropTombstone].
func (c *Client) DropTombstone(ctx context.Context, to placement.NodeID, d placement.DiskID, blob store.BlobID) error {
	_, err := rpc.DataDropTombstone.Call(ctx, c.fabric, to, &pb.DeleteBlobsRequest{Disk: uint32(d), Blobs: blob[:]})
	return err
}

// Fence makes a disk refuse writes of a group under rows older than gen.
func (c *Client) Fence(ctx context.Context, to placement.NodeID, d placement.DiskID, pg placement.PGID, gen uint32) error {
	_, err := rpc.DataFence.Call(ctx, c.fabric, to, &pb.FenceRequest{Disk: uint32(d), Pg: uint32(pg), Gen: gen})
	return err
}

// List returns a page of a group's shards and tombstones behind after; see
// [disk.Disk.List].
func (c *Client) List(ctx context.Context, to placement.NodeID, d placement.DiskID, pg placement.PGID, after store.BlobID, limit int) ([]disk.Entry, bool, error) {
	req := &pb.ListShardsRequest{Disk: uint32(d), Pg: uint32(pg), Limit: uint32(limit)}
	if after != (store.BlobID{}) {
		req.After = after[:]
	}
	r, err := rpc.DataList.Call(ctx, c.fabric, to, req)
	if err != nil {
		return nil, false, err
	}
	if len(r.Entries)%entryLen != 0 {
		return nil, false, store.Errorf(store.KindInternal, "list shards", "reply of %d bytes from node %d", len(r.Entries), to)
	}
	out := make([]disk.Entry, 0, len(r.Entries)/entryLen)
	for b := r.Entries; len(b) > 0; b = b[entryLen:] {
		out = append(out, disk.Entry{
			ShardID: disk.ShardID{Blob: store.BlobID(b[:16]), Index: b[16]},
			State:   disk.State(b[17]), Len: binary.BigEndian.Uint32(b[18:]),
		})
	}
	return out, r.More, nil
}

// Digest returns the digests of a group's hours; see [disk.Disk.Digest].
func (c *Client) Digest(ctx context.Context, to placement.NodeID, d placement.DiskID, pg placement.PGID) ([]disk.HourDigest, error) {
	r, err := rpc.DataDigest.Call(ctx, c.fabric, to, &pb.DigestRequest{Disk: uint32(d), Pg: uint32(pg)})
	if err != nil {
		return nil, err
	}
	if len(r.Hours)%hourLen != 0 {
		return nil, store.Errorf(store.KindInternal, "digest", "reply of %d bytes from node %d", len(r.Hours), to)
	}
	var out []disk.HourDigest
	for b := r.Hours; len(b) > 0; b = b[hourLen:] {
		out = append(out, disk.HourDigest{
			Hour: binary.BigEndian.Uint32(b), Blobs: binary.BigEndian.Uint32(b[4:]), Xor: store.BlobID(b[8:24]),
		})
	}
	return out, nil
}
