package journal

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/rounds"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/journal/holder"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Client is [store.Journals] over the holders of the cluster. It is safe for
// concurrent use.
type Client struct {
	fabric fabric.Fabric
	view   *root.View
	live   *root.Live

	mu      sync.Mutex
	lanes   map[uint32]*lane               // by holder
	avoided map[placement.DiskID]time.Time // until when
}

var _ store.Journals = (*Client)(nil)

// NewClient returns the client of the node that f belongs to.
func NewClient(f fabric.Fabric, view *root.View, live *root.Live) *Client {
	return &Client{fabric: f, view: view, live: live, lanes: map[uint32]*lane{}, avoided: map[placement.DiskID]time.Time{}}
}

// call sends a request to the node of a holder.
func call[Q, R any](ctx context.Context, c *Client, id uint32, m *rpc.Method[Q, R], req Q) (reply R, err error) {
	to := c.nodeOf(id)
	if to == 0 {
		return reply, &store.Error{Op: "call journal", Kind: store.KindUnavailable, Reason: data.ReasonNoDisk, Resource: fmt.Sprintf("holder %d", id)}
	}
	reply, err = m.Call(ctx, c.fabric, to, req)
	if err != nil {
		c.failed(id, to, err)
	}
	return reply, err
}

// nodeOf returns the node that a holder's disk is on, 0 if there is no such disk.
func (c *Client) nodeOf(id uint32) placement.NodeID {
	d := c.view.Disk(placement.DiskID(id))
	if d == nil || placement.AdminState(d.Admin) == placement.DiskRetired {
		return 0
	}
	return placement.NodeID(d.Node)
}

// badReply is the error of an answer that no holder of ours gives.
func badReply(id uint32, format string, args ...any) error {
	return store.Errorf(store.KindInternal, "call journal", "reply of holder %d: %w", id, fmt.Errorf(format, args...))
}

// callBytes bounds the records of one log in a call.
const callBytes = 8 << 20

// Append implements [store.Journals].
func (c *Client) Append(ctx context.Context, id uint32, s store.Segment, epoch uint64, records []store.Record) error {
	_, err := c.lane(id).appendRecords(ctx, s, epoch, records)
	return err
}

// AppendSync implements [store.Journals].
func (c *Client) AppendSync(ctx context.Context, id uint32, s store.Segment, epoch uint64, records []store.Record) (uint64, error) {
	return c.lane(id).syncing.appendRecords(ctx, s, epoch, records)
}

// appendRecords sends records in as many calls as they need. It returns the life in the last reply.
func (l *lane) appendRecords(ctx context.Context, s store.Segment, epoch uint64, records []store.Record) (uint64, error) {
	if err := s.Check(records); err != nil {
		return 0, err
	}
	rest := holder.Encode(records)
	for {
		var b holder.Batch
		b, rest = rest.Split(callBytes)
		life, err := l.append(ctx, &pb.JournalAppend{
			Ns: uint64(s.Log.NS), Num: s.Log.Num, Segment: s.Number, Start: s.Start, Epoch: epoch,
			Lsn: b.LSN, Count: uint32(b.Count), Table: b.Table,
		}, b.Body)
		if err != nil || rest.Count == 0 {
			return life, err
		}
	}
}

// Sync implements [store.Journals]. Callers that wait at the same time share a
// call.
func (c *Client) Sync(ctx context.Context, id uint32) (uint64, error) {
	l := c.lane(id)
	err := l.syncs.Do(ctx)
	return l.life.Load(), err
}

// lane returns what appends and syncs go by to a holder.
func (c *Client) lane(id uint32) *lane {
	c.mu.Lock()
	defer c.mu.Unlock()
	l := c.lanes[id]
	if l == nil {
		l = &lane{c: c, id: id, syncing: &lane{c: c, id: id, withSync: true}}
		l.syncs = rounds.New(l.sync)
		c.lanes[id] = l
	}
	return l
}

// Fence implements [store.Journals].
func (c *Client) Fence(ctx context.Context, id uint32, l store.Log, epoch uint64) ([]store.HeldSegment, error) {
	r, err := call(ctx, c, id, rpc.JournalFence, &pb.FenceJournalRequest{Disk: id, Ns: uint64(l.NS), Num: l.Num, Epoch: epoch})
	if err != nil {
		return nil, err
	}
	var out []store.HeldSegment
	for i, x := range r.Segments {
		if x.Start == 0 || x.Last < x.Start-1 || i > 0 && x.Number <= out[i-1].Number {
			return nil, badReply(id, "segment %d from LSN %d to %d", x.Number, x.Start, x.Last)
		}
		out = append(out, store.HeldSegment{Number: x.Number, Start: x.Start, Last: x.Last, Whole: x.Whole})
	}
	return out, nil
}

// Read implements [store.Journals]. It copies what came, so that each body is in
// one piece.
func (c *Client) Read(ctx context.Context, id uint32, l store.Log, segment uint32, from uint64, max int) (*store.Records, error) {
	msg, err := call(ctx, c, id, rpc.JournalRead, &pb.ReadJournalRequest{
		Disk: id, Ns: uint64(l.NS), Num: l.Num, Segment: segment, From: from, Max: uint32(min(uint64(max), 1<<31)),
	})
	if err != nil {
		return nil, err
	}
	defer msg.Release()
	b := holder.Batch{LSN: from, Count: int(msg.Head.Count), Table: msg.Head.Table, Body: msg.Body}
	if err := b.Check(); err != nil {
		return nil, store.Errorf(store.KindCorrupt, "read journal", "reply of holder %d: %w", id, err)
	}
	body := arena.Get(msg.BodyLen())
	at := body
	for _, p := range msg.Body {
		at = at[copy(at, p):]
	}
	return store.NewRecords(b.Records(body), func() { arena.Put(body) }), nil
}

// Drop implements [store.Journals].
func (c *Client) Drop(ctx context.Context, id uint32, l store.Log, last uint32) error {
	_, err := call(ctx, c, id, rpc.JournalDrop, &pb.DropJournalRequest{Disk: id, Ns: uint64(l.NS), Num: l.Num, Last: last})
	return err
}

// Logs implements [store.Journals].
func (c *Client) Logs(ctx context.Context, id uint32, after store.Log, max int) ([]store.Log, error) {
	if c.view.Cluster().CollectionHeld { // logs are listed to be dropped, and a newer backup may need them
		return nil, store.Errorf(store.KindUnavailable, "list journals", "garbage collection is suspended after a restore")
	}
	r, err := call(ctx, c, id, rpc.JournalLogs, &pb.ListJournalsRequest{Disk: id, Ns: uint64(after.NS), Num: after.Num, Max: uint32(max)})
	if err != nil {
		return nil, err
	}
	if len(r.Ns) != len(r.Num) || len(r.Ns) > max {
		return nil, badReply(id, "%d and %d halves of %d logs", len(r.Ns), len(r.Num), max)
	}
	var out []store.Log
	for i := range r.Ns {
		l := store.Log{NS: store.NS(r.Ns[i]), Num: r.Num[i]}
		if l.Compare(after) <= 0 {
			return nil, badReply(id, "log %v behind %v", l, after)
		}
		out, after = append(out, l), l
	}
	return out, nil
}
