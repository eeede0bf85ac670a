package cluster

import (
	"bytes"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/data"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/node/topology"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func (o operator) reencode() error {
	n := o.c.Node("a1")
	plan, err := topology.Reencode(o.t.Context(), o.facts(), data.NewClient(n.Fabric()))
	if err != nil {
		return err
	}
	o.t.Logf("to re-encode: %+v", plan.Reencode)
	return n.Root().Propose(o.t.Context(), plan.Command, nil)
}

// awaitStrays moves the clocks on until so many shards are not where the map says.
func awaitStrays(t *testing.T, c *testcluster.Cluster, step time.Duration, want int) {
	t.Helper()
	require.Eventually(t, func() bool {
		c.Advance(step)
		_, strays := shards(t, c)
		return strays == want
	}, patience, time.Second)
}

// Under load three nodes become six and nine, and each time one is killed in the middle of
// the re-encoding. No request fails. When the old shards are gone, the data of all services
// survives a zone and one more node (invariants 2, 15 and 17).
func TestReencodeFromThreeToSixToNine(t *testing.T) {
	t.Parallel()
	var held atomic.Bool
	c := testcluster.Start(t, testcluster.Options{
		Zones: 3, Nodes: 1, Machines: func() []store.Machine { return append(objects(), blocks.New(), filefsm.New()) },
		Equip: func(name string, o *node.Options) {
			o.Killpoint = func(point string) {
				for point == "reencode/shard-stored" && name != "b2" && held.Load() {
					time.Sleep(50 * time.Millisecond)
				}
			}
		},
	})
	defer held.Store(false)
	cl, view, o := gateway(t, c, "a1"), c.Node("a1").Root().View(), operator{t: t, c: c}
	_, err := cl.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String(bucket)})
	require.NoError(t, err)
	checks := []func(){storeMultipart(t, cl), storeVolumes(t, c), storeFiles(t, c.Node("a1").Store())}
	readBack := func() {
		for _, check := range checks {
			check()
		}
	}
	w := writePaced(cl, 1, 400*time.Millisecond)
	defer w.stop()
	w.await(t, 10)
	first := view.PGs()

	for i, code := range []string{"RS(3,3)", "RS(5,4)"} {
		for _, zone := range []string{"a", "b", "c"} {
			c.Grow(zone, i+2)
		}
		c.WaitReady()
		held.Store(true)
		require.EventuallyWithT(t, func(t *assert.CollectT) { require.NoError(t, o.reencode()) }, patience, 200*time.Millisecond)
		o.await(func(p *topology.Progress) bool { return p.Reencoding != nil && p.Reencoding.Done > 0 })
		readBack()
		c.Kill("b2")
		held.Store(false)
		o.await(func(p *topology.Progress) bool {
			return strings.Contains(fmt.Sprint(p.Reencoding), "of b2 returns or is marked out")
		})
		c.Restart("b2")
		o.complete(code)
		for _, pg := range first {
			require.Equal(t, code, view.Policy(view.PG(pg.ID).Policy).Code())
		}
		require.Len(t, view.Policies(), 3, "standard, small and economy")
	}

	l := w.stop()
	require.Empty(t, l.failed)
	require.Eventually(t, func() bool { return isHome(c) }, patience, 100*time.Millisecond)
	waitPaid(t, c)
	awaitStrays(t, c, 13*time.Hour, 0)
	requireWhole(t, c, l)
	for _, name := range []string{"c1", "c2", "c3", "b3"} {
		c.Kill(name)
	}
	l.check(t, cl)
	readBack()
}

// reencodeGroup has one group re-encoded into the economy code, on the disks it has.
func reencodeGroup(t *testing.T, n *node.Node, pg *placement.PG) (switched func() bool) {
	ctx, view := t.Context(), n.Root().View()
	to, _ := placement.Select(view.Policies(), store.ClassEconomy, store.MaxBlob)
	plan := &pb.ApplyPlan{Plan: &pb.PlanRow{Number: 1, DoneMs: 1, Reencoding: &pb.Reencoding{}}}
	require.NoError(t, n.Root().Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: plan}}, nil))
	require.NoError(t, n.Root().SetPG(ctx, new(pg.Targeted(to, pg.Holders))))
	return func() bool { return view.PG(pg.ID).Policy == to.ID }
}

func TestReencodedShardsAreScrubbed(t *testing.T) { inVirtualTime(t, testReencodedShardsAreScrubbed) }

func testReencodedShardsAreScrubbed(t *testing.T) {
	c := startScrubbed(t, 0)
	blob := c.object("k", 1<<20)
	want := c.read("k")
	c.await(reencodeGroup(t, c.Node("a1"), c.group(blob)))
	c.rot(blob, 0)
	c.forget(blob, 1)
	require.Len(t, c.check(), 2)
	c.forget(blob, 2)
	c.forget(blob, 3)
	require.True(t, want == c.read("k"), "decoded from what was mended")
}

// One group is re-encoded by hand. It has an object of which too few shards are left, and
// a blob that is not committed yet.
func TestReencodingLeavesNoBlobBehind(t *testing.T) {
	t.Parallel()
	c, cl := start(t, testcluster.Options{})
	ctx, n, key := t.Context(), c.Node("a1"), aws.String("lost")
	_, err := cl.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String(bucket), Key: key, Body: bytes.NewReader(noise(600_000))})
	require.NoError(t, err)
	row, err := n.Store().ReadName(ctx, store.NameBucket, bucket)
	require.NoError(t, err)
	ns := store.MakeNS(store.KindObject, row.ID)
	object, err := machine.NewClient(n.Store()).Get(ctx, ns, *key, machine.Whole)
	require.NoError(t, err)
	lost, view := object.Pieces[0].Ref.Blob, n.Root().View()
	require.Eventually(t, func() bool { have, _ := shards(t, c); return have[lost] == 1<<6-1 }, patience, 100*time.Millisecond)
	waitPaid(t, c)
	pg, zeros := view.PG(placement.PGID(lost.PG())), make([]byte, 4096)
	holder := func(slot int) *disk.Disk {
		return c.Node(view.Node(placement.NodeID(view.Disk(pg.Holders[slot]).Node)).Name).Data().Disks()[0]
	}
	forged := func(seq uint32) store.BlobID { return store.MakeBlobID(lost.PG(), lost.Created(), 999, seq) }
	write := func(blob store.BlobID, slot int) error {
		sh := disk.Shard{ShardID: disk.ShardID{Blob: blob, Index: uint8(slot)}, K: 3, M: 3, BlobLen: 9000, Owner: store.Owner{NS: ns, Key: []byte("k")}}
		return holder(slot).Write(ctx, sh, pg.Gen, [][]byte{zeros}, disk.CRC(zeros))
	}
	for slot := range 4 {
		require.NoError(t, write(forged(1), slot))
		require.NoError(t, holder(slot).Evict(ctx, lost.PG(), pg.Gen, []disk.ShardID{{Blob: lost, Index: uint8(slot)}}))
	}
	require.NoError(t, write(forged(2), 0))

	switched := reencodeGroup(t, n, pg)
	require.Eventually(t, func() bool {
		return switched() || strings.Contains(fmt.Sprint(operator{t: t, c: c}.facts().FillWaits()), `key "lost"`)
	}, patience, 100*time.Millisecond)
	require.False(t, switched())
	require.Equal(t, store.KindStaleMap, store.KindOf(write(forged(3), 0)), "a writer with the old row")

	_, err = cl.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: aws.String(bucket), Key: key})
	require.NoError(t, err)
	require.Eventually(t, switched, patience, 100*time.Millisecond)
	have, _ := shards(t, c)
	require.EqualValues(t, 1<<6-1, have[forged(1)])
	awaitStrays(t, c, 11*time.Minute, 1) // the shard without a successor
	awaitStrays(t, c, 25*time.Hour, 0)
}
