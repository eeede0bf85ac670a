package space

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// askTimeout is how long a node has to answer.
	askTimeout = 2 * time.Second
	// maxItems bounds the lists in a reply.
	maxItems = 1 << 24
)

var formats = wire.Formats{Newest: 1}

// Report is what a node says about its space.
type Report struct {
	MetaFull bool
	// Queued is the payload, in bytes, that the groups it leads could delete now.
	Queued uint64
	Disks  []Disk
}

// Disk is the space of one disk that takes writes.
type Disk struct {
	ID placement.DiskID
	disk.Space
}

func (r *Report) wire(c *wire.Coder) {
	c.Bool(&r.MetaFull)
	wire.Uvarint(c, &r.Queued)
	wire.List(c, &r.Disks, maxItems, func(d *Disk) {
		wire.Uvarint(c, &d.ID)
		wire.Uvarint(c, &d.Room)
		wire.U64(c, &d.Filesystem)
		wire.Uvarint(c, &d.FilesystemRoom)
		wire.Uvarint(c, &d.Compactable)
		c.Bool(&d.Short)
	})
}

func (r *Report) wireWithReserve(c *wire.Coder) {
	r.wire(c)
	for i := range r.Disks {
		for _, rooms := range []*disk.Rooms{&r.Disks[i].WithReserve, &r.Disks[i].Reserve} {
			wire.Uvarint(c, &rooms.Disk)
			wire.Uvarint(c, &rooms.Filesystem)
		}
	}
}

// NodeReads are the reads that run on one node.
type NodeReads struct {
	Oldest time.Duration  // how long the oldest wide read has run; 0 if there is none
	Blobs  []store.BlobID // that narrowed reads need
}

func (r *NodeReads) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.Oldest)
	wire.List(c, &r.Blobs, maxItems, c.Blob)
}

// Serve registers the calls by which other nodes ask this one.
func Serve(f fabric.Fabric, space func() *Report, reads func() *NodeReads) {
	// Only release 0.3.0 asks without the reserve.
	rpc.SpaceReport.Handle(f, func(context.Context, fabric.Peer, *pb.Empty) ([]byte, error) {
		return reply(space().wire), nil
	})
	rpc.SpaceReportReserve.Handle(f, func(context.Context, fabric.Peer, *pb.Empty) ([]byte, error) {
		return reply(space().wireWithReserve), nil
	})
	rpc.SpaceReads.Handle(f, func(context.Context, fabric.Peer, *pb.Empty) ([]byte, error) {
		return reply(reads().wire), nil
	})
}

func reply(fields func(*wire.Coder)) []byte {
	c := wire.NewWriter(formats.Newest)
	fields(c)
	return c.B
}

// Ask returns the reports of those nodes that answer.
func Ask(ctx context.Context, f fabric.Fabric, nodes []placement.NodeID) map[placement.NodeID]*Report {
	return askAll(ctx, f, nodes, rpc.SpaceReportReserve, (*Report).wireWithReserve)
}

func askAll[T any](ctx context.Context, f fabric.Fabric, nodes []placement.NodeID, m *rpc.Method[*pb.Empty, []byte], fields func(*T, *wire.Coder)) map[placement.NodeID]*T {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var mu sync.Mutex
	out := map[placement.NodeID]*T{}
	parallel.Do(len(nodes), nodes, func(node placement.NodeID) {
		msg, err := m.Call(ctx, f, node, nil)
		if err != nil {
			return
		}
		v := new(T)
		if formats.Decode(msg, func(c *wire.Coder) { fields(v, c) }, store.KindInternal, "space report") != nil {
			return
		}
		mu.Lock()
		defer mu.Unlock()
		out[node] = v
	})
	return out
}
