package host

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"sync"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
)

// Device is a volume or a snapshot to read and write, wherever it is served. Its
// methods mean what those of [nbd.Export] do. While the volume has no owner they
// wait, and go on with the next one.
type Device interface {
	blockIO
	// Close ends the use. No other method may run or be called then.
	Close()
}

// blockIO is the requests that a [Device] passes on to an [engine].
type blockIO interface {
	Size() int64
	Read(ctx context.Context, p []byte, off int64, holes *nbd.Holes) error
	Write(ctx context.Context, p []byte, off int64, fua bool) error
	Flush(ctx context.Context) error
	Trim(ctx context.Context, off, n int64, fua bool) error
	Zero(ctx context.Context, off, n int64, how nbd.ZeroMode) error
	Cache(ctx context.Context, off, n int64) error
	// Extents compares with a volume or snapshot of the same lineage, or, if since
	// is nil, tells what is allocated.
	Extents(ctx context.Context, since *machine.Target, off, n int64) iter.Seq2[nbd.Extent, error]
}

// Open opens a volume. It fails if there is none, and waits until it is served.
func (h *Host) Open(ctx context.Context, id catalog.VolumeID) (Device, error) {
	return h.openFor(ctx, id, nil)
}

// openFor opens a volume for a client, if there is one.
func (h *Host) openFor(ctx context.Context, id catalog.VolumeID, c *Client) (Device, error) {
	p := h.use(id)
	for {
		s, err := p.findFor(ctx, nil)
		if err == errNoOwner {
			var row *machine.Unowned
			if row, err = h.rows.Unowned(ctx, id.Family, id.Branch); err == nil {
				p.grow(int64(row.Volume.Size) << 30)
				break
			}
		}
		if err = errors.Join(err, ctx.Err()); err != nil {
			h.unuse(p)
			return nil, err
		}
		if s.own != nil || s.remote.holds(ctx, s) {
			break
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if c != nil {
		p.mu.clients = append(p.mu.clients, c)
	}
	return &device{place: p, life: p.mu.life, client: c}, nil
}

// device is a use of a place.
type device struct {
	place  *place
	life   *life
	client *Client
	epoch  *uint64 // see [request]
	once   sync.Once
}

// errReleased ends the devices of a volume that was released for good.
var errReleased = &store.Error{Op: "use volume", Kind: store.KindMoved, Hint: "the volume was released for deletion; connect again if it was not deleted"}

func (d *device) do(ctx context.Context, q *request) error {
	if d.life.over.Load() {
		return errReleased
	}
	q.epoch = d.epoch
	if d.client != nil {
		q.host, q.attachment = d.client.id, d.client.attachment
		q.reverted = d.client.reverted
	}
	return d.place.doNoting(ctx, q)
}

func (d *device) Size() int64 { return d.place.currentSize() }

func (d *device) Read(ctx context.Context, p []byte, off int64, holes *nbd.Holes) error {
	return d.do(ctx, &request{op: opRead, off: off, n: int64(len(p)), p: p, holes: holes})
}

func (d *device) Write(ctx context.Context, p []byte, off int64, fua bool) error {
	q := request{op: opWrite, off: off, n: int64(len(p)), p: p, fua: fua}
	err := d.do(ctx, &q)
	arena.Put(q.p)
	return err
}

func (d *device) Flush(ctx context.Context) error {
	return d.do(ctx, &request{op: opFlush})
}

func (d *device) Trim(ctx context.Context, off, n int64, fua bool) error {
	return d.do(ctx, &request{op: opTrim, off: off, n: n, fua: fua})
}

func (d *device) Zero(ctx context.Context, off, n int64, how nbd.ZeroMode) error {
	return d.do(ctx, &request{op: opZero, off: off, n: n, how: how, fua: how.FUA})
}

func (d *device) Cache(ctx context.Context, off, n int64) error {
	return d.do(ctx, &request{op: opCache, off: off, n: n})
}

func (d *device) Extents(ctx context.Context, since *machine.Target, off, n int64) iter.Seq2[nbd.Extent, error] {
	return func(yield func(nbd.Extent, error) bool) {
		q := request{op: opExtents, off: off, n: n}
		if since != nil {
			q.since = *since
		}
		if err := d.do(ctx, &q); err != nil {
			yield(nbd.Extent{}, err)
			return
		}
		for _, e := range q.extents {
			if !yield(e, nil) {
				return
			}
		}
	}
}

func (d *device) Close() {
	d.once.Do(func() {
		d.place.leave(d.client)
		d.place.host.unuse(d.place)
	})
}

// control has something done at the owner that is not I/O. The result may be nil.
func (h *Host) control(ctx context.Context, id catalog.VolumeID, o op, arg, result any) error {
	p := h.use(id)
	defer h.unuse(p)
	q := request{op: o}
	if arg != nil {
		var err error
		if q.arg, err = json.Marshal(arg); err != nil {
			return err
		}
	}
	if err := p.do(ctx, &q); err != nil || result == nil {
		return err
	}
	return json.Unmarshal(q.result, result)
}
