package fsm

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

// trashNew creates a file and removes it a little later than all before.
func (e *ranged) trashNew(dir machine.Ino, name string) {
	time.Sleep(time.Millisecond)
	e.make(dir, name, machine.TypeFile, 0o666)
	require.NoError(e.t, e.remove(dir, name, false))
}

// fillTrash removes files in all ranges in turn, and returns their names.
func (e *ranged) fillTrash(files int) (names []string) {
	e.setTrash(time.Hour)
	for i := range files {
		names = append(names, fmt.Sprint(i))
		e.trashNew([]machine.Ino{e.a, e.b, machine.Root}[i%3], names[i])
	}
	return names
}

// during calls change before each query that list sends, and returns how many those were.
func (e *ranged) during(list func(), change func(query int)) (queries int) {
	var hook func()
	hook = func() {
		queries++
		e.host.asked = nil
		change(queries)
		e.host.asked = hook
	}
	e.host.asked = hook
	defer func() { e.host.asked = nil }()
	list()
	return queries
}

func trashNames(t *testing.T, c *machine.Client, pageSize int) (names []string) {
	trash, err := c.Trash(ctx, pageSize)
	require.NoError(t, err)
	require.EqualValues(t, time.Hour.Milliseconds(), trash.Keep)
	for _, x := range trash.List {
		names = append(names, x.Name)
	}
	return names
}

func TestRemovalsDelayNoListingOfTheTrash(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		want := e.fillTrash(30)
		e.during(func() {
			require.Equal(t, want, trashNames(t, e.c, machine.MaxPage)[:len(want)])
		}, func(query int) {
			require.LessOrEqual(t, query, 3, "there is one query for each range")
			e.trashNew(e.a, "later")
			e.trashNew(e.b, "later")
		})
	})
}

func TestTrashIsListedOnceWhileRangesChange(t *testing.T) {
	for _, change := range []string{"split", "merge"} {
		for at, reached := 1, true; reached; at++ {
			for _, first := range []bool{true, false} {
				inRanges(t, func(t *testing.T, e *ranged) {
					want, bound := e.fillTrash(15), max(e.a, e.b).Key()
					if first {
						bound = min(e.a, e.b).Key()
					}
					reshape := e.s.Merge
					if change == "split" {
						e.s.Merge(e.ns, bound)
						reshape = e.s.Split
					}
					reached = at <= e.during(func() {
						require.Equal(t, want, trashNames(t, e.c, 2), "%s before query %d", change, at)
					}, func(query int) {
						if query == at {
							reshape(e.ns, bound)
						}
					})
				})
			}
		}
	}
}

// An operator may split at the middle of all keys, where the numbers of snapshots begin.
func TestRangeBehindAllInodes(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		want := e.fillTrash(6)
		e.s.Split(e.ns, machine.PastBit.Key())
		e.during(func() {
			require.Equal(t, want, trashNames(t, e.c, machine.MaxPage))
		}, func(query int) { require.LessOrEqual(t, query, 3) })
		commands := 0
		e.host.sending = func(context.Context, []byte, []byte) error {
			commands++
			require.Less(t, commands, 100)
			return nil
		}
		e.reap()
	})
}
