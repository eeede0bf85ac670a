package meta

import (
	"iter"
	"maps"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/store"
)

// maxTapped bounds the bytes of the keys that a tap keeps.
const maxTapped = 128 << 20

// tap notes which rows of a range change while it is copied. It lives in the memory of one replica,
// so a move that loses it begins again.
type tap struct {
	rng *rangeRow

	mu    sync.Mutex
	keys  map[string]struct{}
	bytes int
	err   error
}

func (t *tap) note(changes iter.Seq[raftgroup.Change]) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for c := range changes {
		if c.End != nil || t.err != nil { // only other ranges are dropped
			continue
		}
		if _, known := t.keys[string(c.Key)]; !known && (t.rng.has(c.Key) || !c.Deleted() && slices.Contains(carried, c.Key[0])) {
			t.keys[string(c.Key)] = struct{}{}
			t.bytes += len(c.Key)
		}
	}
	if t.bytes > maxTapped {
		t.keys, t.err = nil, errOutrun
	}
}

var errOutrun = store.Errorf(store.KindUnavailable, "move range", "it changes faster than it can be copied")

func (t *tap) fail(why string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.err = store.Errorf(store.KindUnavailable, "move range", "%s", why)
}

// take returns the keys that have changed since the last call, in order.
func (t *tap) take() ([]string, error) {
	t.mu.Lock()
	keys, err := t.keys, t.err
	t.keys, t.bytes = map[string]struct{}{}, 0
	t.mu.Unlock()
	return slices.Sorted(maps.Keys(keys)), err
}
