package remote

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/internal/arena"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/remote/protocol"
	"github.com/cairn-storage/cairn/store"
)

// Do implements [store.Rows]. It sends the command again, under its name, for as
// long as the cluster is sure to know it.
func (c *Client) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := c.mine("run command", ns); err != nil {
		return nil, err
	}
	name := c.names.Begin()
	defer c.names.End(name.Seq)
	head := &pb.RemoteDo{Seq: name.Seq, Low: name.Low, Key: key}
	for i := range placed {
		head.Placed = append(head.Placed, protocol.ReceiptToWire(&placed[i]))
	}
	return c.answer(ctx, &request{path: protocol.PathDo, head: head, tail: cmd, reply: &pb.RemoteDone{}})
}

// Ask implements [store.Rows].
func (c *Client) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if err := c.mine("ask", ns); err != nil {
		return nil, err
	}
	q := &request{path: protocol.PathAsk, head: &pb.RemoteAsk{Key: key}, tail: query, reply: &pb.RemoteDone{}}
	if patience := c.cfg.Service.Patience(query); patience > 0 {
		q.waits, q.held = true, max(patience-store.Patience, 0)
	}
	return c.answer(ctx, q)
}

// answer returns what is behind the reply to q.
func (c *Client) answer(ctx context.Context, q *request) ([]byte, error) {
	if err := c.call(ctx, q); err != nil {
		return nil, err
	}
	return q.got, nil
}

// Put implements [store.Blobs]. The payload is sent as it lies, and encoded by the
// node; the receipt's checksum is compared with what was sent.
func (c *Client) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	const op = "put blob"
	if err := c.mine(op, owner.NS); err != nil {
		return store.Placed{}, err
	}
	if len(payload) == 0 || len(payload) > store.MaxBlob {
		return store.Placed{}, store.Errorf(store.KindInvalid, op, "payload of %d bytes; 1 to %d are allowed", len(payload), store.MaxBlob)
	}
	release, err := c.reserve(ctx, len(payload))
	if err != nil {
		return store.Placed{}, err
	}
	defer release()
	var receipt pb.RemoteReceipt
	var placed store.Placed
	crc := protocol.Sum(payload)
	err = c.call(ctx, &request{
		path: protocol.PathPut, head: &pb.RemotePut{Key: owner.Key, Class: uint32(class)}, tail: payload, reply: &receipt,
		check: func() (err error) {
			if placed, err = protocol.ReceiptFromWire(&receipt); err == nil && (placed.CRC != crc || int(placed.Len) != len(payload)) {
				err = damaged(op, placed.Blob)
			}
			return err
		},
	})
	if err != nil {
		return store.Placed{}, err
	}
	return placed, nil
}

// reserve waits for room for n bytes of a blob. Small ones do not wait: the larger ones may be held
// up for long by the filesystem's throughput.
func (c *Client) reserve(ctx context.Context, n int) (release func(), err error) {
	if n <= protocol.SmallCall {
		return func() {}, nil
	}
	return func() { c.room.Release(int64(n)) }, c.room.Acquire(ctx, int64(n))
}

// Get implements [store.Blobs].
func (c *Client) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	const op = "get blob"
	if off < 0 || n < 0 || off > int(ref.Len) || n > int(ref.Len)-off {
		return nil, store.Errorf(store.KindInvalid, op, "%s: bytes %d+%d of %d", ref.Blob, off, n, ref.Len)
	}
	if n == 0 {
		return store.NewBytes(nil, nil), nil
	}
	release, err := c.reserve(ctx, n)
	if err != nil {
		return nil, err
	}
	defer release()
	b := arena.Get(n)
	var reply pb.RemoteBytes
	q := &request{path: protocol.PathGet, head: protocol.GetOf(ref, off, n), reply: &reply, into: b}
	q.check = func() error {
		if crc := q.crc; crc != reply.Crc || n == int(ref.Len) && ref.Summed() && crc != ref.CRC {
			return damaged(op, ref.Blob)
		}
		return nil
	}
	if err := c.call(ctx, q); err != nil {
		arena.Put(b)
		return nil, err
	}
	return store.NewBytes([][]byte{b}, func() { arena.Put(b) }), nil
}

// damaged is the error of bytes that another node may send, or take, unchanged.
func damaged(op string, blob store.BlobID) error {
	return &store.Error{Op: op, Kind: store.KindCorrupt, Resource: blob.String(), Err: fmt.Errorf("the data was corrupted in transit")}
}

// Buffer implements [store.Blobs]. The node encodes, so no capacity is spared.
func (c *Client) Buffer(n int) []byte { return arena.Get(n) }

// FreeBuffer implements [store.Blobs].
func (c *Client) FreeBuffer(b []byte) { arena.Put(b) }

// Lookup implements [store.Names] for the name of the filesystem.
func (c *Client) Lookup(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	return c.readName(ctx, kind, name, false)
}

// ReadName implements [store.Names] for the name of the filesystem.
func (c *Client) ReadName(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	return c.readName(ctx, kind, name, true)
}

func (c *Client) readName(ctx context.Context, kind store.NameKind, name string, linear bool) (store.Name, error) {
	if kind != store.NameFilesystem || name != c.cfg.Filesystem {
		return store.Name{}, denied("read name")
	}
	var row pb.NameRow
	err := c.call(ctx, &request{path: protocol.PathName, head: &pb.RemoteName{Linear: linear}, reply: &row})
	if err != nil {
		return store.Name{}, err
	}
	return store.Name{
		Kind: store.NameKind(row.Kind), Name: row.Name, ID: row.Id, Owner: row.Owner,
		State: store.NameState(row.State), Gen: row.Gen, Created: store.Time(row.CreatedMs), Attrs: row.Attrs,
	}, nil
}

// CreateName is denied.
func (c *Client) CreateName(context.Context, store.Name) (store.Name, error) {
	return store.Name{}, denied("create name")
}

// ListNames is denied.
func (c *Client) ListNames(context.Context, store.NameKind, string, string, int) ([]store.Name, error) {
	return nil, denied("list names")
}

// CountNames is denied.
func (c *Client) CountNames(context.Context, store.NameKind, string) (int, error) {
	return 0, denied("count names")
}

// UpdateName is denied.
func (c *Client) UpdateName(context.Context, store.Name) (store.Name, error) {
	return store.Name{}, denied("update name")
}

// DeleteName is denied.
func (c *Client) DeleteName(context.Context, store.NameKind, string, uint64) error {
	return denied("delete name")
}

// CommitNames is denied.
func (c *Client) CommitNames(context.Context, ...store.NameChange) error {
	return denied("commit names")
}

// AddWorker assigns nothing: background jobs run on nodes.
func (c *Client) AddWorker(store.JobSpec, store.Worker) (remove func()) { return func() {} }

// Retries returns nil: a client logs its own failures.
func (c *Client) Retries() store.Retries { return nil }

// ListJobs is denied.
func (c *Client) ListJobs(context.Context) (store.JobList, error) {
	return store.JobList{}, denied("list jobs")
}
