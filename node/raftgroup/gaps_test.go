package raftgroup

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// scripted is a replica whose commands are functions.
type scripted struct {
	replica
	t       *testing.T
	index   uint64
	pending []func(*Txn)
	entries int // that its iterators have looked at
}

func newScripted(t *testing.T) *scripted {
	s := &scripted{replica: replica{mem: vfs.NewCrashableMem()}, t: t}
	s.open(t)
	s.f.app = s
	t.Cleanup(s.h.Kill)
	return s
}

func (s *scripted) Restored(Rows) error { return nil }

func (s *scripted) Apply(tx *Txn, _ store.Time, _ []byte) ([]byte, error) {
	s.pending[0](tx)
	s.pending = s.pending[1:]
	return nil, nil
}

// batch applies n commands in one batch.
func (s *scripted) batch(n int, command func(*Txn)) {
	entry := appendCommand(appendEntryHeader(nil, 0, 1), &Command{Data: []byte{0}})
	var logs []*raft.Log
	for range n {
		s.index++
		s.pending = append(s.pending, command)
		logs = append(logs, &raft.Log{Index: s.index, Type: raft.LogCommand, Data: entry})
	}
	s.f.ApplyBatch(logs)
	require.NoError(s.t, s.f.haltError())
}

// snapshot returns the rows as a query sees them.
func (s *scripted) snapshot() Rows {
	snap, gaps := s.f.gaps.snapshot(s.h.db)
	s.t.Cleanup(func() { _ = snap.Close() })
	return storedRows{groupRows{r: snap, id: testGroup, gaps: gaps}}
}

func numbered(n int) []byte { return fmt.Appendf(nil, "\x12%06d", n) }

// read returns the numbers of at most limit rows with from ≤ number < to.
func (s *scripted) read(rows Rows, from, to, limit int) (found []int) {
	it, err := rows.Iter([]byte{0x12}, numbered(to))
	require.NoError(s.t, err)
	for ok := it.SeekGE(numbered(from)); ok; ok = len(found) < limit && it.Next() {
		n := 0
		for _, digit := range it.Key()[1:] {
			n = 10*n + int(digit-'0')
		}
		found = append(found, n)
	}
	s.entries += it.entries()
	require.NoError(s.t, it.Close())
	return found
}

func (s *scripted) fill(n int) {
	s.batch(1, func(tx *Txn) {
		for i := range n {
			tx.Put(numbered(i), nil)
		}
	})
}

// Each pattern would look at millions of entries if every read stepped over all dead ones.
func TestDeadEntriesAreSteppedOverOnce(t *testing.T) {
	const n = 4000
	shuffled := rand.New(rand.NewPCG(1, 2)).Perm(n)
	patterns := map[string]struct {
		rows  int
		write func(tx *Txn, i int)
	}{
		"deleted from the front": {n, func(tx *Txn, i int) { tx.Delete(numbered(i)) }},
		"deleted from the back": {n, func(tx *Txn, i int) {
			tx.Delete(numbered(max(n-1-i, 1)))
			if i == 0 {
				tx.DeleteRange(numbered(1), numbered(n/2))
			}
		}},
		"deleted at random": {n, func(tx *Txn, i int) { tx.Delete(numbered(shuffled[i])) }},
		"a queue that is often empty": {0, func(tx *Txn, i int) {
			if i%200 < 100 {
				tx.Put(numbered(i), nil)
			} else {
				tx.Delete(numbered(i - 100))
			}
		}},
		"a stack": {0, func(tx *Txn, i int) {
			if i%2 == 0 {
				tx.Put(numbered(n-i), nil)
			} else {
				tx.Delete(numbered(n - i + 1))
			}
		}},
		"a row that comes and goes": {0, func(tx *Txn, i int) {
			if i%2 == 0 {
				tx.Put(numbered(7), nil)
			} else {
				tx.Delete(numbered(7))
			}
		}},
		"an overwritten row": {2, func(tx *Txn, _ int) { tx.Put(numbered(0), nil) }},
	}
	for name, p := range patterns {
		for _, perBatch := range []int{1, n} {
			t.Run(fmt.Sprintf("%s, commands in batches of %d", name, perBatch), func(t *testing.T) {
				s := newScripted(t)
				s.fill(p.rows)
				i := 0
				for i < n {
					s.batch(perBatch, func(tx *Txn) {
						s.read(tx, 0, 2*n, 2)
						p.write(tx, i)
						i++
					})
				}
				require.Less(t, s.entries, n*minGap*2)
			})
		}
		t.Run(name+", queries that lag by a command", func(t *testing.T) {
			s := newScripted(t)
			s.fill(p.rows)
			for i := range n {
				rows := s.snapshot()
				s.batch(1, func(tx *Txn) { p.write(tx, i) })
				s.read(rows, 0, 2*n, 2)
			}
			require.Less(t, s.entries, n*minGap*2)
		})
	}
}

// Commands and queries of any age see exactly their rows, whichever gaps the others have recorded.
func TestGapsHideNoRow(t *testing.T) {
	const keys = 400
	type past struct {
		rows Rows
		want map[int]bool
	}
	for seed := range uint64(5) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			s := newScripted(t)
			want := map[int]bool{}
			check := func(rows Rows, want map[int]bool) {
				from, to := random.IntN(keys), random.IntN(2*keys)
				var expected []int
				for _, n := range slices.Sorted(maps.Keys(want)) {
					if from <= n && n < to {
						expected = append(expected, n)
					}
				}
				require.Equal(t, expected, s.read(rows, from, to, keys))
			}
			pasts := []past{{s.snapshot(), nil}}
			query := func() {
				p := pasts[len(pasts)-1-random.IntN(min(len(pasts), 5))]
				check(p.rows, p.want)
			}
			sawGaps := false
			for round := range 150 {
				committed := maps.Clone(want)
				s.batch(1+random.IntN(4), func(tx *Txn) {
					check(tx, want)
					query()
					pasts = append(pasts, past{s.snapshot(), committed})
					first, count := random.IntN(keys), []int{0, 1, 100}[random.IntN(3)]
					for n := first; n < first+count; n++ {
						tx.Delete(numbered(n))
						delete(want, n)
					}
					for range random.IntN(4) {
						n := random.IntN(keys)
						tx.Put(numbered(n), nil)
						want[n] = true
					}
				})
				query()
				sawGaps = sawGaps || s.f.gaps.gaps.size > 0
				if round%50 == 49 {
					require.NoError(t, s.h.flush())
				}
			}
			require.True(t, sawGaps)
		})
	}
}

// A query cannot vouch for its gap if the writes since its snapshot are unknown.
func TestOldQueryRecordsNoGap(t *testing.T) {
	for name, write := range map[string]func(s *scripted){
		"many writes": func(s *scripted) {
			s.batch(1, func(tx *Txn) { tx.Put(numbered(50), nil) })
			s.batch(3, func(tx *Txn) { tx.Put(append([]byte{0x13}, make([]byte, writeLogHalf)...), nil) })
		},
		"rows are installed": func(s *scripted) {
			s.f.gaps.suspend()
			s.read(s.snapshot(), 0, 100, 1)
			require.NoError(t, s.h.db.Set(rowKey(testGroup, numbered(50)), nil, pebble.NoSync))
			require.Equal(t, []int{50}, s.read(s.snapshot(), 0, 100, 1))
			require.NoError(t, s.f.load())
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScripted(t)
			i := 0
			s.batch(100, func(tx *Txn) {
				tx.Delete(numbered(i))
				i++
			})
			old := s.snapshot()
			write(s)
			require.Empty(t, s.read(old, 0, 100, 1))
			require.Equal(t, []int{50}, s.read(s.snapshot(), 0, 100, 1))
		})
	}
}

func TestGapSetKeepsWhatIsUsed(t *testing.T) {
	var s gapSet
	s.add(numbered(0), numbered(1), minGap, 0)
	for i := range int64(50_000) {
		s.after(numbered(0)).used.Store(i + 1)
		s.add(numbered(int(2*i+2)), numbered(int(2*i+3)), minGap, i)
	}
	require.Equal(t, numbered(1), s.after(numbered(0)).hi)
	require.Less(t, s.size, maxGapBytes+1024)
}
