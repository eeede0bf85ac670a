package blob

import (
	"bytes"
	"context"
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// targeted puts a blob in RS(3,3), and returns its row with RS(4,2) on the same disks as target.
func targeted(t *testing.T) (b *bench, pg placement.PG, ref store.Ref, want []byte) {
	b = newBench(t, 2)
	want = bytes.Clone(b.payload(300_001))
	placed, err := b.Put(t.Context(), store.Owner{}, store.ClassStandard, want)
	require.NoError(t, err)
	b.running.Wait()
	to, _ := placement.Select(b.view.Policies(), store.ClassEconomy, len(want))
	row := b.rowOf(placed.Blob)
	return b, row.Targeted(to, row.Holders), placed.Ref, want
}

func (b *bench) setRow(pg placement.PG) error {
	epoch, _ := b.view.Epoch()
	key := binary.BigEndian.AppendUint32([]byte{'P'}, uint32(pg.ID))
	return b.view.Update([]*pb.Row{{Key: key, Value: placement.AppendPG(nil, &pg)}}, epoch+1, false)
}

func TestEncodingsAreNeverMixed(t *testing.T) {
	b, pg, ref, want := targeted(t)
	b.fake.down[placement.NodeID(pg.Holders[5])] = true
	_, err := b.Reencode(t.Context(), &pg, ref.Blob)
	require.Equal(t, store.KindUnavailable, store.KindOf(err), "a shard is not stored")
	b.fake.mu.Lock()
	clear(b.fake.down)
	b.fake.bad[pg.Holders[0]] = true
	b.fake.mu.Unlock()
	require.True(t, bytes.Equal(want[:999], b.read(t, ref, 0, 999)), "decoded beside a part of the new shards")

	_, err = b.Reencode(t.Context(), &pg, ref.Blob)
	require.NoError(t, err)
	require.NoError(t, b.setRow(pg.Switched()))
	require.True(t, bytes.Equal(want, b.read(t, ref, 0, len(want))))
	_, err = b.Rebuild(t.Context(), ref.Blob, 1)
	require.Equal(t, store.KindInvalid, store.KindOf(err), "a repair that began before the switch")
}

func TestGetCatchesUpWithASwitch(t *testing.T) {
	b, pg, ref, want := targeted(t)
	_, err := b.Reencode(t.Context(), &pg, ref.Blob)
	require.NoError(t, err)
	b.fake.mu.Lock()
	for _, shards := range b.fake.shards {
		for id := range shards {
			if _, old := pg.Slot(id.Index); old {
				delete(shards, id)
			}
		}
	}
	b.fake.mu.Unlock()
	b.sync = func(context.Context) error { return b.setRow(pg.Switched()) }
	require.True(t, bytes.Equal(want, b.read(t, ref, 0, len(want))))
}

// An encoding is named by k alone.
func TestShardsDoNotDependOnM(t *testing.T) {
	b := newBench(t, 1)
	for k := uint8(1); k < 10; k++ {
		wide, _, err := b.cut(placement.Policy{K: k, M: 6}, b.payload(40_000))
		require.NoError(t, err)
		for m := uint8(1); m < 6; m++ {
			narrow, _, err := b.cut(placement.Policy{K: k, M: m}, b.payload(40_000))
			require.NoError(t, err)
			require.Equal(t, wide[:k+m], narrow)
		}
	}
}
