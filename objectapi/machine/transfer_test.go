package machine

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// reshape returns a step of a model that splits or merges at one of some keys.
func (e *env) reshape(keys ...string) func(*rapid.T) {
	return func(t *rapid.T) {
		if at := []byte(rapid.SampledFrom(keys).Draw(t, "boundary")); rapid.Bool().Draw(t, "merge") {
			e.s.Merge(e.ns, at)
		} else {
			e.s.Split(e.ns, at)
		}
	}
}

func TestMergeKeepsOnlyACommonSeal(t *testing.T) {
	e := newEnv(t, 1)
	e.s.Split(e.ns, []byte("m"))
	e.put("z", "data")
	_, err := e.s.Do(ctx, e.ns, nil, []byte{formatV1, byte(opSeal)})
	require.NoError(t, err)
	e.s.Merge(e.ns, []byte("m"))
	e.put("y", "data")
	require.Equal(t, store.KindNotEmpty, store.KindOf(e.c.Seal(ctx, e.ns)))
}

// twoRanges has an object of two parts at "a", and one at "z" in another range.
func twoRanges(t *testing.T) (*env, *Rename) {
	e := newEnv(t, 1)
	e.s.SetClock(func() time.Time { return time.Now().AddDate(26, 0, 0) })
	e.s.Split(e.ns, []byte("m"))
	e.put("a", "new", 1)
	e.append("a", "er", 1)
	e.put("z", "old", 1)
	e.countAll()
	return e, &Rename{From: "a", Stamp: e.stampOf("a"), Target: e.stampOf("z")}
}

// beforeCommand returns a client that calls f before each of its commands, which it counts from 0.
func (e *env) beforeCommand(f func(n int) error) *Client {
	n := -1
	return NewClient(&memstore.Faulty{Store: e.s, BeforeDo: func(context.Context, []byte, []byte) error { n++; return f(n) }})
}

// contents returns the objects, as a listing and reads show them.
func (e *env) contents() map[string]string {
	page, err := e.c.List(ctx, e.ns, List{Max: MaxPage})
	require.NoError(e.t, err)
	all := map[string]string{}
	for _, x := range page.Entries {
		_, all[x.Key], err = e.read(x.Key, Whole)
		require.NoError(e.t, err)
	}
	return all
}

// requireAllIsFreed deletes the objects. Then no key may keep a blob.
func (e *env) requireAllIsFreed() {
	for key := range e.contents() {
		_, err := e.c.Delete(ctx, e.ns, key, Removal{})
		require.NoError(e.t, err)
	}
	require.NoError(e.t, e.c.Sweep(ctx, e.ns))
	require.NoError(e.t, e.s.Audit())
	require.Zero(e.t, e.s.Stats().Referenced)
	require.NoError(e.t, NewClient(queriesOnly{e.s}).Sweep(ctx, e.ns), "nothing is left to do")
}

// The commands are: the plain rename, stage, leave, arrive, left, and the ticket's removal.
const arriveCommand, transferCommands = 3, 6

func TestRenameAcrossRangesIsAtomicIfTheGatewayDies(t *testing.T) {
	for dies := range transferCommands + 1 {
		for _, swept := range []bool{false, true} {
			t.Run(fmt.Sprint(dies, swept), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					e, r := twoRanges(t)
					_, err := e.beforeCommand(func(n int) error {
						if n >= dies {
							return errCaptured
						}
						return nil
					}).Rename(ctx, e.ns, "z", r)
					want := map[string]string{"z": "newer"}
					if require.Equal(t, dies <= arriveCommand, err != nil); err != nil {
						want = map[string]string{"a": "newer", "z": "old"}
					}
					if !swept {
						require.Equal(t, want, e.contents())
					}
					time.Sleep(sweepPatience)
					require.NoError(t, e.c.Sweep(ctx, e.ns))
					e.c = NewClient(queriesOnly{e.s})
					require.Equal(t, want, e.contents())
					tally, _ := e.countAll()
					require.Equal(t, e.scanned(), tally)
					require.NoError(t, e.c.sweepTickets(ctx, e.ns), "no ticket is left")
					e.c = NewClient(e.s)
					e.requireAllIsFreed()
				})
			})
		}
	}
}

// A reader has given the rename up and seen the old key, so it must not complete.
func TestStalledRenameCannotArriveLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e, r := twoRanges(t)
		before := e.contents()
		_, err := e.beforeCommand(func(n int) error {
			if n == arriveCommand {
				require.Equal(t, before, e.contents())
			}
			return nil
		}).Rename(ctx, e.ns, "z", r)
		requireFails(t, err, store.KindConflict, ReasonChanged)
		require.Equal(t, before, e.contents())
	})
}

func TestRenameSurvivesAMergeAtAnyStep(t *testing.T) {
	for step := range transferCommands {
		e, r := twoRanges(t)
		_, err := e.beforeCommand(func(n int) error {
			if n == step {
				e.s.Merge(e.ns, []byte("m"))
			}
			return nil
		}).Rename(ctx, e.ns, "z", r)
		require.NoError(t, err)
		require.Equal(t, map[string]string{"z": "newer"}, e.contents())
		e.requireAllIsFreed()
	}
}
