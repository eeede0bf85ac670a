package storetest

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

// testRelay is for stores that are handed on: commands come with their names, by
// several ways, and blobs have owners.
func (s *suite) testRelay(t *testing.T) {
	relay, ok := s.Store.(store.Relay)
	if !ok {
		t.Skip("the store is not handed on")
	}
	ctx, ns, key := deadline(t), s.namespace(t), []byte("k")
	client := rand.Uint64() | 1<<62
	run := func(client, seq uint64) uint64 {
		reply, err := relay.DoNamed(ctx, store.CommandName{Client: client, Seq: seq, Low: 1}, ns, key, request(opAdd, key))
		require.NoError(t, err)
		return binary.BigEndian.Uint64(reply)
	}
	for seq := uint64(1); seq <= 3; seq++ {
		require.Equal(t, seq, run(client, seq))
		require.Equal(t, seq, run(client, seq), "the first reply, and no second effect")
	}
	require.EqualValues(t, 4, run(client-1, 3), "another client's")
	require.EqualValues(t, 2, run(client, 2))

	p, err := s.Put(ctx, store.Owner{NS: ns, Key: key}, store.ClassStandard, []byte("data"))
	require.NoError(t, err)
	owner, err := relay.Owner(ctx, p.Blob)
	require.NoError(t, err)
	require.Equal(t, store.Owner{NS: ns, Key: key}, owner)
	p.Blob[15]++
	p.Blob[12]++
	_, err = relay.Owner(ctx, p.Blob)
	requireKind(t, store.KindNotFound, err)

	done := relay.ReadingSince(time.Hour)
	done()
	done()
}
