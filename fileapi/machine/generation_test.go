package machine

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// renumber begins a generation in the first range.
func (e *env) renumber(era store.Era) {
	e.probe.before = func(c *change) { require.NoError(e.t, e.probe.Renumber(c.tx, era)) }
	_, err := e.c.Format(ctx, &Format{})
	require.NoError(e.t, err)
}

// populate makes files and directories at several depths, and returns their numbers.
func (e *env) populate(prefix string, dirs []Ino) (made []Ino) {
	for i, dir := range dirs {
		sub := e.make(dir, fmt.Sprint(prefix, "dir", i), TypeDir, 0o777)
		made = append(made, sub, e.make(dir, fmt.Sprint(prefix, "file", i), TypeFile, 0o666), e.make(sub, "file", TypeFile, 0o666))
	}
	return made
}

func TestGenerationsShareNoInodeNumbers(t *testing.T) {
	for _, layout := range []string{whole, regions, split} {
		t.Run(layout, func(t *testing.T) {
			e := newEnv(t)
			if layout != whole {
				require.NoError(t, e.c.Divide(ctx))
			}
			before, err := e.c.Layout(ctx)
			require.NoError(t, err)
			top := e.make(Root, "top", TypeDir, 0o777)
			dirs := []Ino{Root, top, e.make(top, "deep", TypeDir, 0o777)}
			for era := store.Era(1); era <= 3; era++ {
				e.renumber(era)
				if layout == split {
					e.s.Split(e.ns, regionSize.Key())
				}
				e.first = e.session("host")
				made := e.populate(fmt.Sprint(era), dirs)
				for _, n := range made {
					require.EqualValues(t, era, n/eraSize, "%v", n)
				}
				require.Equal(t, era, store.EraOf(e.attr(top).Data))
				dirs = append(dirs, made[0], made[6])

				snapshot, err := e.c.TakeSnapshot(ctx, &TakeSnapshot{Name: fmt.Sprint(era)})
				require.NoError(t, err)
				require.Equal(t, era, store.EraOf(uint64(snapshot.ID)))
				past, err := e.c.Lookup(ctx, &Caller{}, SnapshotsOf(made[0]), fmt.Sprint(era))
				require.NoError(t, err)
				require.Equal(t, []string{"file"}, e.names(past.Ino))
				if layout == split {
					e.s.Merge(e.ns, regionSize.Key())
				}
			}
			after, err := e.c.Layout(ctx)
			require.NoError(t, err)
			require.Equal(t, Layout{First: before.First, Split: layout == split}, after, "older mounts must be able to read it")
		})
	}
}

func TestSessionsOfAnEarlierGenerationEnd(t *testing.T) {
	e := newEnv(t)
	e.renumber(1)
	_, err := e.c.Renew(ctx, &Renew{Session: e.first})
	requireFails(t, err, store.KindPrecondition, ReasonSession)
	_, err = e.c.Make(ctx, &Make{Caller: e.as(0), Dir: Root, Name: "f", Type: TypeFile})
	requireFails(t, err, store.KindPrecondition, ReasonSession)

	next := e.session("host")
	for range 2 {
		e.alive(20*time.Second, next)
		e.reap()
	}
	e.inspect(func(v view) error {
		f, err := load[fsRec](v, colFS, Root, nil, "filesystem row")
		require.EqualValues(t, 1, f.sessions)
		return err
	})
}
