package machine

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// copies stores each blob of an object again.
func (e *env) copies(key string) (all []store.Copy) {
	o, _, err := e.read(key, Whole)
	require.NoError(e.t, err)
	for _, p := range o.Pieces {
		data := e.bytes([]Piece{p})
		all = append(all, store.Copy{Of: p.Ref.Blob, Placed: e.body(key, []byte(data), len(data)).Placed[0]})
	}
	return all
}

func (e *env) blobsOf(key string) (blobs []store.BlobID) {
	o, _, err := e.read(key, Whole)
	require.NoError(e.t, err)
	for _, p := range o.Pieces {
		blobs = append(blobs, p.Ref.Blob)
	}
	return blobs
}

func TestRepackSwitchesEveryKindOfBody(t *testing.T) {
	e := newEnv(t, 1)
	e.put("refs", "abc", 1)
	e.put("manifest", "abcdefgh", 1, 1, 1, 1, 1)
	e.put("parts", "abc", 1)
	e.append("parts", "def", 2)
	want := e.contents()
	for key := range want {
		before, stamp := e.blobsOf(key), e.stampOf(key)
		require.NoError(t, e.c.Repack(ctx, e.ns, key, store.ClassArchive, e.copies(key)))
		require.Equal(t, before, e.blobsOf(key), "copies in another class are of no use")

		copies, late := e.copies(key), e.copies(key)
		require.NoError(t, e.c.Repack(ctx, e.ns, key, store.ClassStandard, copies))
		require.NoError(t, e.c.Repack(ctx, e.ns, key, store.ClassStandard, late))
		for i, blob := range e.blobsOf(key) {
			require.Equal(t, copies[i].Blob, blob)
		}
		require.Equal(t, stamp, e.stampOf(key))
	}
	require.Equal(t, want, e.contents())
	e.requireAllIsFreed()
}

// A rename between ranges copies rows before it locks the object, and installs them afterwards.
func TestRepackAtAnyStepOfARename(t *testing.T) {
	for step := range transferCommands {
		synctest.Test(t, func(t *testing.T) {
			e, r := twoRanges(t)
			want, copies := e.contents(), e.copies("a")
			_, err := e.beforeCommand(func(n int) error {
				if n == step {
					require.NoError(t, e.c.Repack(ctx, e.ns, "a", store.ClassStandard, copies))
				}
				return nil
			}).Rename(ctx, e.ns, "z", r)
			if err == nil {
				want = map[string]string{"z": "newer"}
			} else {
				requireFails(t, err, store.KindConflict, ReasonChanged)
			}
			require.Equal(t, want, e.contents())
			e.requireAllIsFreed()
		})
	}
}
