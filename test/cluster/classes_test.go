package cluster

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/control"
	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/node/topology"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// S3-05: each class is on its disks. The one-zone class survives a node and is lost with
// its zone; the others survive that zone and one more node.
func TestClassesAreKeptApart(t *testing.T) { inVirtualTime(t, testClassesAreKeptApart) }

func testClassesAreKeptApart(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Machines: objects, Configure: func(cfg *config.Config) {
		cfg.OneZone = "b"
		cfg.Disks = append(cfg.Disks, config.Disk{Path: filepath.Join(cfg.Dir, "archive"), Bytes: 1 << 30, Class: "archive"})
	}})
	n, want := c.Node("a1"), bytes.Repeat([]byte("class"), placement.SmallBlob)
	view, owner := n.Root().View(), store.Owner{NS: store.MakeNS(store.KindObject, 1), Key: []byte("k")}
	refs := map[store.Class]store.Ref{}
	for _, class := range []store.Class{store.ClassStandard, store.ClassWide, store.ClassOneZone, store.ClassArchive} {
		require.EventuallyWithT(t, func(ct *assert.CollectT) {
			placed, err := n.Store().Put(t.Context(), owner, class, want)
			require.NoError(ct, err)
			require.Zero(ct, placed.Missing)
			require.Equal(ct, placement.PGNormal, view.PG(placement.PGID(placed.Blob.PG())).Class)
			refs[class] = placed.Ref
		}, patience, 100*time.Millisecond)
		for _, id := range view.PG(placement.PGID(refs[class].Blob.PG())).Holders {
			d := view.Disk(id)
			require.Equal(t, class == store.ClassArchive, placement.DiskClass(d.Class) == placement.DiskArchive, class)
			require.True(t, class != store.ClassOneZone || view.Node(placement.NodeID(d.Node)).Zone == "b")
		}
	}
	require.Len(t, n.Journals().Holders(), 6, "archive disks have no journal")
	for _, cond := range health.Compute(operator{t: t, c: c}.facts()).Conditions {
		require.NotContains(t, []string{"journal-missing", "archive-unused"}, cond.Name)
	}

	read := func(class store.Class) error {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		got, err := n.Store().Get(ctx, refs[class], 0, len(want))
		if err == nil {
			defer got.Release()
			require.True(t, bytes.Equal(want, bytes.Join(got.Parts(), nil)))
		}
		return err
	}
	c.Kill("b1")
	require.NoError(t, read(store.ClassOneZone))
	c.Kill("b2")
	c.Kill("c2")
	require.Equal(t, store.KindUnavailable, store.KindOf(read(store.ClassOneZone)))
	for _, class := range []store.Class{store.ClassStandard, store.ClassWide, store.ClassArchive} {
		require.NoError(t, read(class), class)
	}
}

// Archive disks that come later are told of, taken up by a plan, and drained onto their like.
func TestArchiveDisksAreAddedAndDrained(t *testing.T) {
	inVirtualTime(t, testArchiveDisksAreAddedAndDrained)
}

func testArchiveDisksAreAddedAndDrained(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: func() []store.Machine { return append(objects(), blocks.New()) }})
	for _, name := range c.Names() {
		c.Kill(name)
		cfg := c.Config(name)
		for i := range 2 {
			cfg.Disks = append(cfg.Disks, config.Disk{Path: filepath.Join(cfg.Dir, fmt.Sprint("archive", i)), Bytes: 1 << 30, Class: "archive"})
		}
		c.Restart(name)
	}
	c.WaitReady()
	n := c.Node("a1")
	o, view := operator{t, c, control.New(control.Config{Store: n.Store(), Logger: testcluster.Logger(t)})}, n.Root().View()
	unused := func() bool {
		return slices.ContainsFunc(health.Compute(o.facts()).Conditions, func(c health.Condition) bool { return c.Name == "archive-unused" })
	}
	require.Eventually(t, func() bool { return len(view.Disks()) == 9 && unused() }, patience, 100*time.Millisecond)
	require.EventuallyWithT(t, func(t *assert.CollectT) { require.NoError(t, o.reencode()) }, patience, 200*time.Millisecond)
	o.await(func(p *topology.Progress) bool { return p.Plan == 1 && p.Complete })
	require.False(t, unused())

	var placed store.Placed
	want := bytes.Repeat([]byte("class"), placement.SmallBlob)
	require.EventuallyWithT(t, func(ct *assert.CollectT) {
		var err error
		placed, err = n.Store().Put(t.Context(), store.Owner{NS: store.MakeNS(store.KindObject, 1), Key: []byte("k")}, store.ClassArchive, want)
		require.NoError(ct, err)
		require.Zero(ct, placed.Missing)
		require.Equal(ct, placement.PGNormal, view.PG(placement.PGID(placed.Blob.PG())).Class)
	}, patience, 100*time.Millisecond)
	group := placement.PGID(placed.Blob.PG())
	leaves := view.PG(group).Holders[0]
	stays := view.Node(placement.NodeID(view.Disk(leaves).Node)).Name
	o.apply(topology.Change{Drain: []string{fmt.Sprint(leaves)}})
	o.await(func(p *topology.Progress) bool { return len(p.Drains) == 1 && p.Drains[0].Safe })

	reader := c.Node(stays)
	require.NoError(t, reader.Root().Sync(t.Context()))
	for _, d := range reader.Root().View().PG(group).Holders {
		require.NotEqual(t, leaves, d)
		require.EqualValues(t, placement.DiskArchive, view.Disk(d).Class)
	}
	for _, name := range c.Names() {
		if name != stays {
			c.Kill(name)
		}
	}
	got, err := reader.Store().Get(t.Context(), placed.Ref, 0, len(want))
	require.NoError(t, err)
	defer got.Release()
	require.True(t, bytes.Equal(want, bytes.Join(got.Parts(), nil)))
}
