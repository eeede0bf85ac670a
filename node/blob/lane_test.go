package blob

import (
	"bytes"
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const syncTime = 2 * time.Millisecond

// syncing are disks whose writes take time.
type syncing struct{ Shards }

func (s syncing) Write(ctx context.Context, node placement.NodeID, d placement.DiskID, sh disk.Shard, gen uint32, body []byte, crc uint32) error {
	time.Sleep(syncTime)
	return s.Shards.Write(ctx, node, d, sh, gen, body, crc)
}

func packingBench(t *testing.T) *bench {
	b := newBench(t, 2)
	b.shards, b.packed = syncing{b.fake}, []store.Kind{store.KindObject}
	return b
}

// crowd has 32 writers put 10 blobs each, reads them back, and returns how many blobs the disks got.
func (b *bench) crowd(t *testing.T, ns store.NS) int {
	var stored sync.Map
	var writers sync.WaitGroup
	for w := range 32 {
		writers.Go(func() {
			for i := range 10 {
				o := store.Owner{NS: ns, Key: fmt.Append(nil, w, "/", i)}
				want := bytes.Repeat(o.Key, 2000+w)
				p, err := b.Put(t.Context(), o, store.ClassStandard, want)
				if !assert.NoError(t, err) {
					return
				}
				stored.Store(p.Blob.Stored(), true)
				assert.Equal(t, want, b.read(t, p.Ref, 0, len(want)))
				assert.Equal(t, want[70:4000], b.read(t, p.Ref, 70, 3930))
				got, err := b.Owner(t.Context(), p.Blob)
				assert.NoError(t, err)
				assert.Equal(t, o.Key, got.Key)
				assert.True(t, !p.Blob.IsMember() || got.MemberLen == p.Len)
			}
		})
	}
	writers.Wait()
	n := 0
	for range stored.Range {
		n++
	}
	return n
}

func TestConcurrentSmallPutsShareBlobs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := packingBench(t)
		require.Less(t, b.crowd(t, 1), 32)
		require.Equal(t, 320, b.crowd(t, store.MakeNS(store.KindBlock, 1)), "its rows cannot follow a pack")

		time.Sleep(maxLinger)
		for range 3 {
			began := time.Now()
			p, err := b.Put(t.Context(), store.Owner{NS: 1}, store.ClassStandard, b.payload(5000))
			require.NoError(t, err)
			require.False(t, p.Blob.IsMember())
			require.Equal(t, syncTime, time.Since(began), "a lone put does not wait")
		}
	})
}

func TestPackIDsAreNeverReused(t *testing.T) {
	b, now := newBench(t, 2), time.Now()
	b.created = func() time.Time { return now }
	seen := map[store.BlobID]bool{}
	for _, step := range []time.Duration{0, time.Second, -time.Second, 0} {
		now = now.Add(step)
		for range store.PackNumbers + 1 {
			id, err := b.newPackID(1, store.PackUnit)
			require.NoError(t, err)
			require.False(t, seen[id])
			seen[id] = true
		}
	}
	for range 1 << 15 {
		require.False(t, seen[b.newID(1)] || store.IsPackSeq(b.seq.Load()))
	}
	now = now.Add(-time.Hour)
	_, err := b.newPackID(1, store.PackUnit)
	require.ErrorIs(t, err, errNoPackID)
}
