package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Only a volume's journal names a blob, and too many of its disks are on removed nodes. Its group is
// not re-encoded without it.
func TestReencodingWaitsForAJournaledBlobOnAbsentDisks(t *testing.T) {
	t.Parallel()
	for name, o := range map[string]struct{ stay, lost []string }{
		"listed":   {[]string{"a1", "b1", "c1"}, []string{"a2", "b2", "c2"}},
		"unlisted": {[]string{"c1"}, []string{"a1", "b1", "a2", "b2", "c2"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startWithBucket(t, testcluster.Options{
				Machines: func() []store.Machine { return append(objects(), blocks.New()) },
				Configure: func(cfg *config.Config) {
					cfg.FormatEmptyDisks = false
					cfg.MetaGroups = 1
					cfg.Disks = []config.Disk{{Path: cfg.Dir + "-disk", Bytes: 1 << 30, Class: "ssd"}}
				},
			})
			ctx, n := t.Context(), c.Node("c1")
			c.st = n.Store()
			id, rows := newVolume(t, c.st), blocks.NewClient(c.st)
			v, err := rows.Volume(ctx, id.Family, id.Branch)
			require.NoError(t, err)
			claimed, err := rows.Claim(ctx, id.Family, &blocks.Claim{Branch: id.Branch, Owner: "gone", Epoch: v.Volume.Epoch, Lease: 1000})
			require.NoError(t, err)
			c.ns = id.Family
			p := c.blob(string(blocks.Key), 1<<20)
			direct := &blocks.Direct{Branch: id.Branch, Epoch: claimed.Volume.Epoch, Since: p.Blob.Created()}
			require.NoError(t, rows.Direct(ctx, id.Family, direct))

			var stay []placement.DiskID
			for _, name := range o.stay {
				d, _ := diskOf(c.Cluster, name)
				stay = append(stay, d)
			}
			c.forget(p.Blob, slices.Index(c.group(p.Blob).Holders, stay[len(stay)-1])) // five shards of six
			var lost []placement.DiskID
			for _, name := range o.lost {
				d, _ := diskOf(c.Cluster, name)
				lost = append(lost, d)
				restart(c.Cluster, name, func() { unmount(t, c.DiskPath(name)) })
			}
			for _, d := range lost {
				set := &pb.SetDisk{Disk: uint32(d), Admin: uint32(placement.DiskOut), Reason: root.RemovedReason}
				require.NoError(t, n.Root().Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_SetDisk{SetDisk: set}}, nil))
			}

			to, _ := placement.Select(n.Root().View().Policies(), store.ClassStandard, 1)
			to.ID = 99
			to.M = uint8(len(stay) - 1)
			to.State = placement.StateSealed
			plan := &pb.ApplyPlan{Plan: &pb.PlanRow{Number: 1, DoneMs: 1, Reencoding: &pb.Reencoding{}}}
			plan.Policies, _ = root.EncodePlacement([]placement.Policy{to}, nil)
			require.NoError(t, n.Root().Propose(ctx, &pb.RootCommand{Cmd: &pb.RootCommand_ApplyPlan{ApplyPlan: plan}}, nil))
			require.NoError(t, n.Root().SetPG(ctx, new(c.group(p.Blob).Targeted(to, stay))))
			switched := func() bool { return n.Root().View().PG(placement.PGID(p.Blob.PG())).Policy == to.ID }
			require.Eventually(t, func() bool {
				return switched() || strings.Contains(fmt.Sprint(factsOf(c.Cluster).FillWaits()), "the journal of a volume")
			}, patience, 100*time.Millisecond)
			require.False(t, switched())

			direct.Since += 3600 // the journal names it no more
			require.NoError(t, rows.Direct(ctx, id.Family, direct))
			c.await(switched)
		})
	}
}
