package admin_test

import (
	"encoding/binary"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/local"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// directWrite returns the first record of a journal, which names a blob.
func directWrite(p store.Placed) store.Record {
	be := binary.BigEndian
	head := be.AppendUint64(be.AppendUint64([]byte{1, 2}, 0), uint64(p.Len))
	body := be.AppendUint16(be.AppendUint32(be.AppendUint32(be.AppendUint32(p.Blob[:], p.Len), p.CRC), p.Gen), p.Missing)
	return store.Record{LSN: 1, CRC: store.RecordSum(head, body), Head: head, Body: body}
}

// Only a journal names a blob that has no shards in zone a. The journal's replicas are up, and its
// owner and another node are down.
func TestLastShardsOfADirectWriteAreNotGivenUp(t *testing.T) {
	cluster, info := startCluster(t, local.Layout{Zones: 3, Nodes: 2})
	c, ctx := must(client.New(client.Config{Address: info.URL, Token: info.Token}))(t), t.Context()
	eventually := func(check func(*assert.CollectT)) {
		t.Helper()
		require.EventuallyWithT(t, check, 2*time.Minute, 200*time.Millisecond)
	}
	view, rows := cluster.Live()[0].Root().View(), machine.NewClient(cluster.Store())
	diskOf := func(name string) *disk.Disk {
		live := cluster.Live()
		return live[slices.IndexFunc(live, func(n *node.Node) bool { return uint32(n.ID()) == view.NodeNamed(name).Id })].Data().Disks()[0]
	}
	id := must(catalog.ParseVolumeID(must(c.CreateVolume(ctx, client.CreateVolumeRequest{Name: "v", SizeGiB: 1}))(t).ID))(t)
	var p store.Placed
	eventually(func(t *assert.CollectT) {
		var err error
		p, err = cluster.Store().Put(ctx, store.Owner{NS: id.Family, Key: machine.Key}, store.ClassStandard, make([]byte, 1<<20))
		require.NoError(t, err)
		require.Zero(t, p.Missing)
		require.Len(t, view.PG(placement.PGID(p.Blob.PG())).Holders, 6)
	})
	pg := view.PG(placement.PGID(p.Blob.PG()))
	var holders []uint32
	for _, name := range []string{"a1", "a2"} {
		d := diskOf(name)
		holders = append(holders, uint32(d.Identity().Disk))
		shard := disk.ShardID{Blob: p.Blob, Index: pg.Encoding.Index(slices.Index(pg.Holders, d.Identity().Disk))}
		require.NoError(t, d.Evict(ctx, p.Blob.PG(), pg.Gen, []disk.ShardID{shard}))
	}
	claim := &machine.Claim{Branch: id.Branch, Owner: fmt.Sprint(view.NodeNamed("b2").Id, ".1"), Lease: 60_000}
	epoch := must(rows.Claim(ctx, id.Family, claim))(t).Volume.Epoch
	must(rows.Register(ctx, id.Family, &machine.Register{Branch: id.Branch, Epoch: epoch, Segments: [][]uint32{holders}}))(t)
	require.NoError(t, rows.Direct(ctx, id.Family, &machine.Direct{Branch: id.Branch, Epoch: epoch, Since: p.Blob.Created()}))
	segment := store.Segment{Log: store.Log{NS: id.Family, Num: uint32(id.Branch)}, Number: 1, Start: 1}
	for _, h := range holders {
		require.NoError(t, cluster.Journals().Append(ctx, h, segment, epoch, []store.Record{directWrite(p)}))
	}
	require.NoError(t, cluster.Kill("b2"))
	require.NoError(t, cluster.Kill("c2"))

	eventually(func(t *assert.CollectT) {
		_, err := c.RemoveNode(ctx, "c2")
		require.ErrorContains(t, err, "the last copy of the newest writes to "+id.String()+": a large write")
	})
	eventually(func(t *assert.CollectT) {
		status, err := c.Status(ctx)
		require.NoError(t, err)
		require.EqualValues(t, "unavailable", status.Verdict)
		require.Contains(t, status.Summary, id.String())
	})
	eventually(func(t *assert.CollectT) {
		check, err := c.CheckRestore(ctx, nil)
		require.NoError(t, err)
		require.Len(t, check.Dangling, 1)
		require.Equal(t, id.String(), check.Dangling[0].Container)
	})

	require.NoError(t, cluster.Start("b2"))
	eventually(func(t *assert.CollectT) {
		_, err := c.RemoveNode(ctx, "c2")
		require.NoError(t, err, "three shards are enough")
	})
}
