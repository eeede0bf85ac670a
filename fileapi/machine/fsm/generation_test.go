package fsm

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// renumber begins a generation in the first range.
func (e *env) renumber(era store.Era) {
	e.probe.before = func(c *change) { require.NoError(e.t, e.probe.Renumber(c.tx, era)) }
	_, err := e.c.Format(ctx, &machine.Format{})
	require.NoError(e.t, err)
}

// populate makes files and directories at several depths, and returns their numbers.
func (e *env) populate(prefix string, dirs []machine.Ino) (made []machine.Ino) {
	for i, dir := range dirs {
		sub := e.make(dir, fmt.Sprint(prefix, "dir", i), machine.TypeDir, 0o777)
		made = append(made, sub, e.make(dir, fmt.Sprint(prefix, "file", i), machine.TypeFile, 0o666), e.make(sub, "file", machine.TypeFile, 0o666))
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
			top := e.make(machine.Root, "top", machine.TypeDir, 0o777)
			dirs := []machine.Ino{machine.Root, top, e.make(top, "deep", machine.TypeDir, 0o777)}
			for era := store.Era(1); era <= 3; era++ {
				e.renumber(era)
				if layout == split {
					e.s.Split(e.ns, machine.RegionSize.Key())
				}
				e.first = e.session("host")
				made := e.populate(fmt.Sprint(era), dirs)
				for _, n := range made {
					require.EqualValues(t, era, n/machine.EraSize, "%v", n)
				}
				require.Equal(t, era, store.EraOf(e.attr(top).Data))
				dirs = append(dirs, made[0], made[6])

				snapshot, err := e.c.TakeSnapshot(ctx, &machine.TakeSnapshot{Name: fmt.Sprint(era)})
				require.NoError(t, err)
				require.Equal(t, era, store.EraOf(uint64(snapshot.ID)))
				past, err := e.c.Lookup(ctx, &machine.Caller{}, machine.SnapshotsOf(made[0]), fmt.Sprint(era))
				require.NoError(t, err)
				require.Equal(t, []string{"file"}, e.names(past.Ino))
				if layout == split {
					e.s.Merge(e.ns, machine.RegionSize.Key())
				}
			}
			after, err := e.c.Layout(ctx)
			require.NoError(t, err)
			require.Equal(t, machine.Layout{First: before.First, Split: layout == split}, after, "mounts must be able to read it")
		})
	}
}

func TestSessionsOfAnEarlierGenerationEnd(t *testing.T) {
	e := newEnv(t)
	e.renumber(1)
	_, err := e.c.Renew(ctx, &machine.Renew{Session: e.first})
	requireFails(t, err, store.KindPrecondition, machine.ReasonSession)
	_, err = e.c.Make(ctx, &machine.Make{Caller: e.as(0), Dir: machine.Root, Name: "f", Type: machine.TypeFile})
	requireFails(t, err, store.KindPrecondition, machine.ReasonSession)

	next := e.session("host")
	for range 2 {
		e.alive(20*time.Second, next)
		e.reap()
	}
	e.inspect(func(v view) error {
		f, err := load[fsRec](v, machine.ColFS, machine.Root, nil, "filesystem row")
		require.EqualValues(t, 1, f.sessions)
		return err
	})
}
