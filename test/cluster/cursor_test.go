package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// A fill goes on behind its cursor, and moves it. The cursor is forged here, so that what
// was skipped shows.
func TestFillGoesOnBehindItsCursor(t *testing.T) {
	t.Parallel()
	c, _ := start(t, testcluster.Options{})
	diskOf := func(name string) (*disk.Disk, placement.DiskID) {
		d := c.Node(name).Data().Disks()[0]
		return d, d.Identity().Disk
	}
	from, fromID := diskOf("a1")
	to, toID := diskOf("a2")
	root := c.Node("a1").Root()
	pgs := root.View().PGs()
	pg := pgs[slices.IndexFunc(pgs, func(pg *placement.PG) bool {
		return pg.Class == placement.PGNormal && len(pg.Holders) == 3 && pg.Has(fromID)
	})]
	slot, body := slices.Index(pg.Holders, fromID), []byte("shard")
	var ids []disk.ShardID
	for i := range uint32(2) {
		blob := store.MakeBlobID(uint32(pg.ID), uint32(store.TimeOf(c.Now()).CreatedSeconds()), 999, i)
		sh := disk.Shard{ShardID: disk.ShardID{Blob: blob, Index: uint8(slot)}, K: 1, M: 2, BlobLen: uint32(len(body))}
		require.NoError(t, from.Write(t.Context(), sh, pg.Gen, [][]byte{body}, disk.CRC(body)))
		ids = append(ids, sh.ShardID)
	}
	next, err := pg.Begin(placement.Move{PG: pg.ID, Slot: slot, From: fromID, To: toID})
	require.NoError(t, err)
	require.NoError(t, to.SetFillCursor(next.Gen, ids[0].Blob))
	require.NoError(t, root.SetPG(t.Context(), &next))
	require.Eventually(t, func() bool { return root.View().PG(pg.ID).Gen > next.Gen }, patience, 10*time.Millisecond)

	states, err := to.Has(t.Context(), ids)
	require.NoError(t, err)
	require.NotEqual(t, disk.Present, states[0])
	require.Equal(t, disk.Present, states[1])
	cursor, err := to.FillCursor(uint32(pg.ID), next.Gen)
	require.NoError(t, err)
	require.Equal(t, ids[1].Blob, cursor)
}
