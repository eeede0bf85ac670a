package blob

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// Shards is what the client needs of the data nodes; [data.Client] is one.
type Shards interface {
	// Write stores one shard at a disk and returns when it is fsynced; crc is the
	// [disk.CRC] of body. Writing it again with the same bytes is no error.
	// [store.KindStaleMap] means that gen, of the placement group's row, is older
	// than the holder's.
	Write(ctx context.Context, node placement.NodeID, d placement.DiskID, sh disk.Shard, gen uint32, body []byte, crc uint32) error

	// Read returns n bytes of a shard from off, each checked in this process. A
	// shard that is not there gives [store.KindNotFound], a damaged one
	// [store.KindCorrupt].
	Read(ctx context.Context, node placement.NodeID, d placement.DiskID, id disk.ShardID, off, n int) (*store.Bytes, error)

	// Describe returns what a shard's header says of its blob. Errors as Read.
	Describe(ctx context.Context, node placement.NodeID, d placement.DiskID, id disk.ShardID) (disk.Shard, error)
}

var _ Shards = (*data.Client)(nil)

const (
	// maxInFlight bounds the payload bytes being put at a time by one process.
	maxInFlight = 16 * store.MaxBlob
	// maxLate bounds the payload bytes of puts that have returned while a shard is
	// still being written. Without it, one slow disk would pin all that is put
	// within writeTimeout.
	maxLate = 2 * store.MaxBlob
	// maxHedging bounds the bytes of reads beyond those that were asked for: to
	// rebuild what cannot be read, and to overtake what is late. Without a bound,
	// a disk that is slow because it has much to read would be given several
	// times as much.
	maxHedging = 48 << 20
)

// Client puts and gets blobs. It is safe for concurrent use.
type Client struct {
	shards  Shards
	view    *root.View
	live    *root.Live
	self    placement.NodeID
	sync    func(context.Context) error
	writer  uint32
	clock   func() time.Time
	created func() time.Time

	meter   Meter
	log     *slog.Logger
	discard func(context.Context, placement.NodeID, placement.DiskID, []store.BlobID) error

	killpoint killpoint.Hook

	packed      []store.Kind
	lanes       [store.ClassArchive + 1]lane
	packNumbers packNumbers

	seq     atomic.Uint32
	room    *semaphore.Weighted // payload bytes of puts
	late    *semaphore.Weighted // payload bytes of puts with late shards
	hedging *semaphore.Weighted // bytes of reads beyond those asked for
	table   tableCache
	peers   peers
	codes   codes

	latencies latencies

	// running are shard writes that outlive their Put.
	running parallel.Group
	reads   readers
	stop    context.CancelFunc
	life    context.Context
}

var _ store.OwnedBlobs = (*Client)(nil)

// Config is what a client is made of.
type Config struct {
	Shards Shards
	View   *root.View
	Live   *root.Live
	// Self is the node of this process. Of equally good holders, the nearest to it is read.
	Self placement.NodeID
	// Sync waits until View has all that the root has committed.
	Sync func(context.Context) error
	// Writer is the number the root gave to this process; ids are made of it.
	Writer uint32
	Clock  func() time.Time
	// Created dates new blobs, and may block; nil means Clock.
	Created func() time.Time
	// Meter measures free space. Without one, a put does not wait for space to be reclaimed.
	Meter Meter
	// Discard deletes blobs at a disk. Without it, what a full cluster rejected stays as orphans.
	Discard func(context.Context, placement.NodeID, placement.DiskID, []store.BlobID) error
	// Packed are the kinds of namespaces whose small blobs may share packs.
	Packed []store.Kind
	Logger *slog.Logger // nil: the default

	Killpoint killpoint.Hook // nil but in tests
}

// New returns a client. Close it.
func New(cfg Config) *Client {
	life, stop := context.WithCancel(context.Background())
	if cfg.Created == nil {
		cfg.Created = cfg.Clock
	}
	return &Client{
		shards: cfg.Shards, view: cfg.View, live: cfg.Live, self: cfg.Self, sync: cfg.Sync, writer: cfg.Writer, clock: cfg.Clock, killpoint: cfg.Killpoint,
		room: semaphore.NewWeighted(maxInFlight), hedging: semaphore.NewWeighted(maxHedging), stop: stop, life: life,
		late: semaphore.NewWeighted(maxLate), meter: cfg.Meter, discard: cfg.Discard, created: cfg.Created,
		log: cmp.Or(cfg.Logger, slog.Default()), packed: cfg.Packed, packNumbers: packNumbers{last: map[placement.PGID]uint64{}},
	}
}

// Close breaks off what still runs and waits for it.
func (c *Client) Close() {
	c.stop()
	c.running.Wait()
}

// newID makes a blob id in a placement group. The id is unique as long as the
// writer number is: the sequence restarts only with a new number.
func (c *Client) newID(pg placement.PGID) store.BlobID {
	created, seq := c.second(), c.seq.Add(1)
	for store.IsPackSeq(seq) {
		seq = c.seq.Add(1)
	}
	return store.MakeBlobID(uint32(pg), created, c.writer, seq)
}

// second returns the date of a new blob.
func (c *Client) second() uint32 { return uint32(max(store.TimeOf(c.created()).CreatedSeconds(), 0)) }

// Buffer implements [store.Blobs].
func (c *Client) Buffer(n int) []byte { return Buffer(n) }

// FreeBuffer implements [store.Blobs].
func (c *Client) FreeBuffer(b []byte) { FreeBuffer(b) }

// Buffer returns a buffer that any client of the process can be given.
func Buffer(n int) []byte { return arena.Get(n + slack)[:n] }

// FreeBuffer gives back a buffer, whichever clients it was given to.
func FreeBuffer(b []byte) { pinned.free(b) }
