package machine

import (
	"context"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

// scanned is the tally according to the rows themselves.
func (e *env) scanned() (all Tally) {
	for cursor, more := []byte(nil), true; more; more = cursor != nil {
		page, next, err := e.c.Holdings(ctx, e.ns, cursor)
		require.NoError(e.t, err)
		for _, h := range page {
			if h.Kind != HeldPart && h.Kind != HeldData {
				all.Objects++
			}
			if h.Kind != HeldData {
				all.Bytes += h.Size
			}
		}
		cursor = next
	}
	return all
}

// count is a step of a model. It counts further rows, and checks the tally once it has all.
func (e *env) count(*rapid.T) {
	if got, err := e.c.Count(ctx, e.ns); err != nil || !got.Partial {
		require.NoError(e.t, err)
		require.Equal(e.t, e.scanned(), got)
	}
}

func (e *env) countAll() (all Tally, calls int) {
	for all.Partial = true; all.Partial; calls++ {
		var err error
		all, err = e.c.Count(ctx, e.ns)
		require.NoError(e.t, err)
	}
	return all, calls
}

func TestCountGoesPageByPage(t *testing.T) {
	e := newEnvOn(t, New())
	for i := range 2*countPage + 1 {
		e.put(fmt.Sprint(i), "abc")
	}
	e.upload("upload", "12345", "678")
	got, calls := e.countAll()
	require.Equal(t, Tally{Objects: 2*countPage + 2, Bytes: 3*(2*countPage+1) + 8}, got)
	require.Equal(t, 3, calls)

	e.put("0", "a")
	e.c = NewClient(queriesOnly{e.s})
	got, calls = e.countAll()
	require.Equal(t, e.scanned(), got)
	require.Equal(t, 1, calls)
}

func TestTheTallyOutlivesASplit(t *testing.T) {
	e := newEnv(t, 1)
	e.put("a", "1")
	e.put("z", "22")
	e.countAll()
	e.s.Split(e.ns, []byte("m"))
	e.put("b", "333")
	e.c = NewClient(queriesOnly{e.s})
	got, _ := e.countAll()
	require.Equal(t, Tally{Objects: 3, Bytes: 6}, got)
}

func TestTallyHoldsMoreThanTheLargestObject(t *testing.T) {
	for _, bytes := range []int64{1 << 60, -1} {
		got, err := decodeTallyRec((&tallyRec{bytes: bytes}).encode())
		require.NoError(t, err)
		require.Equal(t, bytes, got.bytes)
	}
}

func TestSealEndsTheTally(t *testing.T) {
	e := newEnv(t, 1)
	e.upload("k", "12345")
	e.countAll()
	require.NoError(t, e.c.Seal(ctx, e.ns))
	_, err := e.c.walkRanges(ctx, e.ns, opUnseal)
	require.NoError(t, err)
	got, err := decodeTallyReply(e.s.Ask(ctx, e.ns, nil, []byte{formatV1, byte(askTally)}))
	require.NoError(t, err)
	require.Equal(t, Tally{Partial: true}, got.Tally)
}

// queriesOnly fails all commands.
type queriesOnly struct{ store.Rows }

func (queriesOnly) Do(context.Context, store.NS, []byte, []byte, ...store.Placed) ([]byte, error) {
	return nil, errCaptured
}
