package machine

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// The blobs of a refused command go with the delete queue, and cannot be used meanwhile.
// Not so if it is the repetition of one that took effect.
func TestRefusedBlobsAreDiscarded(t *testing.T) {
	e := newEnv(t, 1)
	put := func(p *Put, c Cond) error {
		p.Cond = c
		_, err := e.c.Put(ctx, e.ns, "k", p)
		return err
	}
	winner, loser := e.object("k", "first", 2), e.object("k", "second", 2)
	require.NoError(t, put(winner, Cond{Absent: true}))
	requireFails(t, put(winner, Cond{Absent: true}), store.KindPrecondition, ReasonExists)
	requireFails(t, put(loser, Cond{Absent: true}), store.KindPrecondition, ReasonExists)
	require.Error(t, put(loser, Cond{}))
	twice := &Body{Placed: []store.Placed{winner.Placed[0], winner.Placed[0]}}
	requireFails(t, e.c.discard(ctx, e.ns, []byte("k"), twice), store.KindInvalid, ReasonMalformed)
	_, err := e.c.PutPart(ctx, e.ns, "k", testUpload, &PutPart{Body: e.body("k", []byte("p"), 1), Number: 1, Size: 1})
	requireFails(t, err, store.KindNotFound, ReasonUpload)
	require.NoError(t, e.c.discard(ctx, e.ns, []byte("k"), &winner.Body))

	e.now = e.now.Add(time.Hour)
	deleted, err := e.s.Collect()
	require.NoError(t, err)
	require.Equal(t, 3, deleted)
	_, data, err := e.read("k", Whole)
	require.NoError(t, err)
	require.Equal(t, "first", data)
}
