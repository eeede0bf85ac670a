package fsm

import (
	"context"
	"flag"
	"math/rand/v2"
	"slices"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// The layouts of a test's filesystem.
const (
	whole     = "whole"     // as earlier versions made it
	regions   = "regions"   // in one range
	split     = "split"     // between regions, anew before any step of any request
	shattered = "shattered" // so too, but at any inode, without regions
)

var layoutFlag = flag.String("layout", whole, "of the filesystems of all tests; some count on the default")

func newEnvInAnyLayout(t *rapid.T) *env {
	e := newEnv(t)
	if *layoutFlag == whole {
		e.arrange(rapid.SampledFrom([]string{whole, regions, split, shattered}).Draw(t, "layout"))
	}
	return e
}

func (e *env) arrange(layout string) {
	if layout == regions || layout == split {
		require.NoError(e.t, e.c.Divide(ctx))
	}
	if layout == split || layout == shattered {
		e.shaker = &shaker{e: e, anywhere: layout == shattered, rand: rand.New(rand.NewPCG(1, 2))}
		e.s.Split(e.ns, machine.RegionSize.Key())
	}
}

// shaker splits and merges ranges.
type shaker struct {
	e        *env
	anywhere bool
	rand     *rand.Rand
	bounds   []machine.Ino
}

func (s *shaker) shake() {
	if s == nil || s.rand.IntN(8) > 0 {
		return
	}
	if len(s.bounds) > 0 && s.rand.IntN(3) == 0 {
		i := s.rand.IntN(len(s.bounds))
		s.e.s.Merge(s.e.ns, s.bounds[i].Key())
		s.bounds = slices.Delete(s.bounds, i, i+1)
		return
	}
	s.e.inspect(func(v view) error {
		var inos []machine.Ino
		for n := machine.Root + 1; len(inos) < 100; n++ {
			n, _ = v.inodeFrom(n)
			if n == 0 {
				break
			}
			inos = append(inos, n)
		}
		if len(inos) == 0 {
			return nil
		}
		at := inos[s.rand.IntN(len(inos))]
		if !s.anywhere {
			at = v.layout.Region(at)
		}
		if at != machine.Root && !slices.Contains(s.bounds, at) {
			s.e.s.Split(s.e.ns, at.Key())
			s.bounds = append(s.bounds, at)
		}
		return nil
	})
}

func (p *probe) Do(ctx context.Context, call store.Call, cmd []byte) ([]byte, error) {
	p.e.shaker.shake()
	return p.Machine.Do(ctx, call, cmd)
}

func (p *probe) Ask(ctx context.Context, call store.Call, query []byte) ([]byte, error) {
	p.e.shaker.shake()
	return p.Machine.Ask(ctx, call, query)
}

// freeOrphans frees the removed files of a split filesystem, which a whole one with a single session frees at once.
func (e *env) freeOrphans() {
	for i := 0; i < 2 && e.shaker != nil; i++ {
		_, err := e.c.Renew(ctx, &machine.Renew{Session: e.first, Announced: store.TimeOf(e.now) + 1})
		require.NoError(e.t, err)
		e.reap()
	}
}

// ranges checks the rows of regions and ranges, and takes pending usage into account.
func (a *audit) ranges() {
	at := map[store.Col]int{machine.ColOrphan: 8, machine.ColTrash: 8, machine.ColKept: 8, machine.ColCandidate: 0, machine.ColHeld: 9}
	for col, offset := range at {
		a.each(col, func(key machine.Ino, suffix, _ []byte) {
			want := a.v.layout.Region(machine.InoOf(suffix[offset:]))
			if col == machine.ColHeld {
				want = a.v.heldKey(heldKind(suffix[8]), machine.InoOf(suffix[offset:]))
			}
			require.Equal(a.t, want, key, "the key of a row in column %#x", col)
		})
	}
	a.each(machine.ColDecisions, func(machine.Ino, []byte, []byte) { require.Fail(a.t, "a decision was left") })
	a.each(machine.ColIntents, func(_ machine.Ino, suffix, _ []byte) { require.NotEmpty(a.t, suffix, "locks were left") })
	a.each(machine.ColCopy, func(key machine.Ino, name, value []byte) {
		var got machine.ValueRec
		a.decode(value, &got)
		row, _, err := a.v.rd.Get(store.Col(name[0]), machine.Root.Key(), name[1:])
		require.NoError(a.t, err)
		row, err = project(store.Col(name[0]), row)
		require.NoError(a.t, err)
		require.Equal(a.t, row, got.Value, "a copy of a row in column %#x", name[0])
		l, err := a.v.copies(name)
		require.NoError(a.t, err)
		require.Contains(a.t, l.keys, key)
	})
	a.each(machine.ColPendingUsage, func(_ machine.Ino, _, value []byte) {
		var r pendingUsageRec
		a.decode(value, &r)
		for _, d := range r.deltas {
			a.post(d)
		}
	})
}

func (a *audit) post(d *usageDelta) {
	if d.dir == 0 {
		u, err := a.v.user(d.uid)
		require.NoError(a.t, err)
		a.withinLimit(d, u.limit)
		used := a.users[d.uid] // what the row should have
		used.Add(-d.bytes, -d.inodes)
		a.users[d.uid] = used
		return
	}
	for at := a.inodes[d.dir]; ; at = a.inodes[at.Parent] {
		if at == nil {
			at = a.inodes[machine.Root]
		}
		a.withinLimit(d, at.Limit)
		if at.Below.Add(d.bytes, d.inodes); at.Ino == machine.Root {
			return
		}
	}
}

func (a *audit) withinLimit(d *usageDelta, limit machine.Usage) {
	require.False(a.t, limit.Bytes > 0 && d.bytes > 0 || limit.Inodes > 0 && d.inodes > 0, "%+v is owed under the limit %+v", d, limit)
}
