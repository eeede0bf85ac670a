package space

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Methods that every node serves.
const (
	MethodSpace fabric.Method = 0x0640
	MethodReads fabric.Method = 0x0641
	// MethodReserve is MethodSpace with the figures of the reserve. It needs cluster version 4.
	MethodReserve fabric.Method = 0x0642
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
	f.Handle(MethodSpace, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
		return reply(space().wire), nil
	})
	f.Handle(MethodReserve, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
		return reply(space().wireWithReserve), nil
	})
	f.Handle(MethodReads, func(context.Context, fabric.Peer, *fabric.Message) (*fabric.Message, error) {
		return reply(reads().wire), nil
	})
}

func reply(fields func(*wire.Coder)) *fabric.Message {
	c := wire.NewWriter(formats.Newest)
	fields(c)
	return &fabric.Message{Head: c.B}
}

// Ask returns the reports of those nodes that answer.
func Ask(ctx context.Context, f fabric.Fabric, nodes []placement.NodeID) map[placement.NodeID]*Report {
	return askAll(ctx, f, nodes, MethodSpace, (*Report).wire)
}

func askAll[T any](ctx context.Context, f fabric.Fabric, nodes []placement.NodeID, m fabric.Method, fields func(*T, *wire.Coder)) map[placement.NodeID]*T {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	var mu sync.Mutex
	var calls sync.WaitGroup
	out := map[placement.NodeID]*T{}
	for _, node := range nodes {
		calls.Go(func() {
			msg, err := f.Call(ctx, node, m, &fabric.Message{})
			if err != nil {
				return
			}
			defer msg.Release()
			v := new(T)
			if formats.Decode(msg.Head, func(c *wire.Coder) { fields(v, c) }, store.KindInternal, "space report") != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			out[node] = v
		})
	}
	calls.Wait()
	return out
}
