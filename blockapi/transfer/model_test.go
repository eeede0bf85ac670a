package transfer

import (
	"fmt"
	"net/http"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/store"
)

// world is a volume, its snapshots, and those that must be in the archive.
type world struct {
	*env
	a      *Archive
	v      *volume
	taken  []*snapshot
	stored []*snapshot
}

// TestModel exports snapshots while, between any two requests, others are deleted and
// their data is collected, days pass, or the connection dies. What an export said is stored
// must be there until it is deleted.
func TestModel(t *testing.T) {
	e, number := newEnv(t), 0
	rapid.Check(t, func(t *rapid.T) {
		number++
		w := &world{env: e, v: newVolume("1", 1)}
		name := fmt.Sprintf("model-%d", number)
		e.bucket(name)
		w.a = e.archive(name, nil)
		t.Repeat(map[string]func(*rapid.T){
			"write": func(t *rapid.T) {
				w.v.chunks[rapid.IntRange(0, 3).Draw(t, "chunk")*200%(w.v.gib*chunksAMap)] = rapid.Uint64Range(0, 5).Draw(t, "contents")
			},
			"grow":     func(*rapid.T) { w.v.gib = min(w.v.gib+1, 3) },
			"snapshot": w.snapshot,
			"export":   w.exportOne,
			"delete": func(t *rapid.T) {
				w.deleteOne(t, rapid.IntRange(0, 3).Draw(t, "which"), nil)
				w.check(t)
			},
			"day": func(t *rapid.T) { e.days.Add(rapid.Int64Range(1, 9).Draw(t, "days")) },
		})
	})
}

// snapshot takes one. The cluster may have deleted older ones.
func (w *world) snapshot(t *rapid.T) {
	known := slices.DeleteFunc(slices.Clone(w.taken), func(*snapshot) bool { return rapid.Bool().Draw(t, "forgotten") })
	w.taken = append(w.taken, w.v.snapshot(known...))
}

// exportOne exports a snapshot. Up to three things happen meanwhile.
func (w *world) exportOne(t *rapid.T) {
	if len(w.taken) == 0 {
		return
	}
	s := rapid.SampledFrom(w.taken).Draw(t, "snapshot")
	type event struct {
		at    int64 // before which request
		what  string
		which int
	}
	events := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) event {
		return event{rapid.Int64Range(1, 30).Draw(t, "request"), rapid.SampledFrom([]string{"delete", "day", "days", "cut"}).Draw(t, "what"), rapid.IntRange(0, 3).Draw(t, "which")}
	}), 0, 3).Draw(t, "events")
	var n atomic.Int64
	var inside, cut, late atomic.Bool
	w.during(func(*http.Request) bool {
		if inside.Load() {
			return true
		}
		at := n.Add(1)
		for _, x := range events {
			if x.at != at {
				continue
			}
			switch x.what {
			case "cut":
				cut.Store(true)
			case "day":
				w.days.Add(1)
				late.Store(true)
			case "days":
				w.days.Add(8)
				late.Store(true)
			case "delete":
				if inside.CompareAndSwap(false, true) {
					w.deleteOne(t, x.which, s)
					inside.Store(false)
				}
			}
		}
		return !cut.Load()
	})
	err := w.a.Export(t.Context(), s.Snapshot, s, &Progress{})
	w.during(nil)
	switch {
	case err == nil:
		w.stored = append(slices.DeleteFunc(w.stored, func(x *snapshot) bool { return x == s }), s)
	case late.Load() && store.Is(err, store.KindTimeout):
	case cut.Load():
		require.Equal(t, store.KindUnavailable, store.KindOf(err), "%v", err)
	default:
		require.NoError(t, err)
	}
	w.check(t)
}

// deleteOne deletes a snapshot, if there are so many and it is not the excepted one, and
// collects.
func (w *world) deleteOne(t *rapid.T, i int, but *snapshot) {
	if i < len(w.stored) && w.stored[i] != but {
		require.NoError(t, w.a.Delete(t.Context(), w.stored[i].ID))
		w.stored = slices.Delete(w.stored, i, i+1)
	}
	_, err := w.a.Clean(t.Context())
	require.NoError(t, err)
}

// sums are those of what contents are packed to.
var sums = map[uint64]string{}

func sumOf(contents uint64) string {
	if contents != 0 && sums[contents] == "" {
		plain := make([]byte, ChunkSize)
		content(plain, contents)
		sums[contents] = refOf("", (*offsite.Key)(nil).Pack(nil, plain, asData)).sum()
	}
	return sums[contents]
}

// check wants the archive to have all that was stored.
func (w *world) check(t *rapid.T) {
	there, err := w.a.listData(t.Context())
	require.NoError(t, err)
	for _, s := range w.stored {
		at, err := w.a.pointer(t.Context(), complete+s.key())
		require.NoError(t, err)
		m, err := w.a.manifest(t.Context(), complete+s.key(), at)
		require.NoError(t, err)
		for i, at := range m.Maps {
			refs, err := w.a.getMap(t.Context(), at)
			require.NoError(t, err, "%s, GiB %d", s.ID, i)
			for j, r := range refs {
				require.Equal(t, sumOf(s.chunks[i*chunksAMap+j]), r.sum(), "%s, GiB %d, chunk %d", s.ID, i, j)
				require.True(t, r == "" || there.has(r), "%s, GiB %d, chunk %d is gone", s.ID, i, j)
			}
		}
	}
}
