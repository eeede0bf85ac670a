package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// A blob is acknowledged but not committed yet, and too many of its disks are marked out. Its group
// is not re-encoded without it.
func TestReencodingWaitsForAnUncommittedBlobOnAbsentDisks(t *testing.T) {
	inVirtualTime(t, testReencodingWaitsForAnUncommittedBlobOnAbsentDisks)
}

func testReencodingWaitsForAnUncommittedBlobOnAbsentDisks(t *testing.T) {
	c := startWithBucket(t, testcluster.Options{Machines: objects, Configure: func(cfg *config.Config) {
		cfg.FormatEmptyDisks = false
		cfg.MetaGroups = 1
		cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
	}})
	ctx, n := t.Context(), c.Node("a1")
	setState := func(id placement.DiskID, s placement.AdminState) {
		set := &pb.SetDisk{Disk: uint32(id), Admin: uint32(s), Reason: "test"}
		require.NoError(t, n.Root().Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{SetDisk: set}}, nil))
	}
	p := c.blob("k", 1<<20)
	var stay []placement.DiskID
	for _, name := range []string{"a1", "b1", "c1"} {
		id, _ := diskOf(c.Cluster, name)
		stay = append(stay, id)
	}
	missing := slices.Index(c.group(p.Blob).Holders, stay[2])
	c.forget(p.Blob, missing) // it was acknowledged with five shards of six
	p.Missing = 1 << missing
	mounts := map[placement.DiskID]func(){}
	for _, name := range []string{"a2", "b2", "c2"} {
		id, _ := diskOf(c.Cluster, name)
		restart(c.Cluster, name, func() { mounts[id] = unmount(t, c.DiskPath(name)) })
		setState(id, placement.DiskOut)
	}

	to, _ := placement.Select(n.Root().View().Policies(), store.ClassStandard, 1)
	plan := &pb.ApplyPlan{Plan: &pb.PlanRow{Number: 1, DoneMs: 1, Reencoding: &pb.Reencoding{}}}
	require.NoError(t, n.Root().Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: plan}}, nil))
	require.NoError(t, n.Root().SetPG(ctx, new(c.group(p.Blob).Targeted(to, stay))))
	switched := func() bool { return c.group(p.Blob).Policy == to.ID }
	require.Eventually(t, func() bool {
		return switched() || strings.Contains(fmt.Sprint(factsOf(c.Cluster).FillWaits()), "not committed yet")
	}, patience, 100*time.Millisecond)
	require.False(t, switched())

	_, err := machine.NewClient(c.st).Put(ctx, c.ns, "k", &machine.Put{Body: machine.Body{Placed: []store.Placed{p}}, Size: 1 << 20})
	require.NoError(t, err)
	for id, mount := range mounts {
		mount()
		setState(id, placement.DiskIn)
	}
	c.await(switched)
	b, err := c.st.Get(ctx, p.Ref, 0, 1<<20)
	require.NoError(t, err)
	b.Release()
}
