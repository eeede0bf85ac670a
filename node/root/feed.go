package root

import (
	"container/list"
	"encoding/binary"
	"iter"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// maxFeedBytes bounds the changes that a replica keeps for watchers; one that
// is further behind gets all rows again.
const maxFeedBytes = 8 << 20

// feed keeps the newest changes of a root replica for those who watch it. A watcher
// moves to the newest epoch at once, so only the last change of each row is kept.
type feed struct {
	mu      sync.Mutex
	epoch   uint64
	floor   uint64                   // all rows that changed behind this epoch are in changes
	changes list.List                // of *rowChange, the oldest first
	byKey   map[string]*list.Element // of changes
	bytes   int
	changed chan struct{} // closed when epoch grows
}

type rowChange struct {
	epoch uint64
	row   *pb.Row
}

// size returns about how much memory the change takes.
func (c *rowChange) size() int { return 256 + 2*len(c.row.Key) + len(c.row.Value) }

func newFeed() *feed {
	return &feed{byKey: map[string]*list.Element{}, changed: make(chan struct{})}
}

// Restored starts over at the epoch of the rows.
func (f *fsm) Restored(rows raftgroup.Rows) error {
	v, ok, err := rows.Get(keyEpoch)
	if err != nil || !ok {
		return err
	}
	f.feed.reset(binary.BigEndian.Uint64(v))
	return nil
}

// Committed passes the changed rows on to the watchers.
func (f *fsm) Committed(_ uint64, _ store.Time, changes iter.Seq[raftgroup.Change]) {
	var rows []*pb.Row
	var epoch uint64
	for c := range changes {
		switch {
		case len(c.Key) == 1 && c.Key[0] == colEpoch:
			epoch = binary.BigEndian.Uint64(c.Value)
		case c.Key[0] != colCounters:
			rows = append(rows, &pb.Row{
				Key: append([]byte(nil), c.Key...), Value: append([]byte(nil), c.Value...), Deleted: c.Deleted(),
			})
		}
	}
	switch {
	case epoch == 0:
	case epoch>>epochBits != f.feed.now()>>epochBits:
		f.feed.reset(epoch) // a watcher of the last generation may have rows of lost entries
	default:
		f.feed.add(epoch, rows)
	}
}

func (f *feed) reset(epoch uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.changes.Init()
	clear(f.byKey)
	f.floor, f.bytes = epoch, 0
	f.moveLocked(epoch)
}

func (f *feed) add(epoch uint64, rows []*pb.Row) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, row := range rows {
		if old := f.byKey[string(row.Key)]; old != nil {
			f.dropLocked(old)
		}
		c := &rowChange{epoch, row}
		f.byKey[string(row.Key)] = f.changes.PushBack(c)
		f.bytes += c.size()
	}
	for f.bytes > maxFeedBytes {
		f.floor = f.dropLocked(f.changes.Front()).epoch
	}
	f.moveLocked(epoch)
}

func (f *feed) dropLocked(e *list.Element) *rowChange {
	c := f.changes.Remove(e).(*rowChange)
	delete(f.byKey, string(c.row.Key))
	f.bytes -= c.size()
	return c
}

func (f *feed) moveLocked(epoch uint64) {
	f.epoch = epoch
	close(f.changed)
	f.changed = make(chan struct{})
}

// now returns the epoch.
func (f *feed) now() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.epoch
}

// since returns the rows changed behind epoch; ok is false if that is further
// back than the feed goes. With nothing new, wait is closed once there is.
func (f *feed) since(epoch uint64) (rows []*pb.Row, now uint64, ok bool, wait <-chan struct{}) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if epoch >= f.epoch { // a watcher that was at a faster replica waits for this one
		return nil, epoch, true, f.changed
	}
	if epoch < f.floor {
		return nil, f.epoch, false, nil
	}
	for e := f.changes.Back(); e != nil && e.Value.(*rowChange).epoch > epoch; e = e.Prev() {
		rows = append(rows, e.Value.(*rowChange).row)
	}
	slices.Reverse(rows)
	return rows, f.epoch, true, nil
}
