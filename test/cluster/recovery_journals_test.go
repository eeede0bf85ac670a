package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

// journaledVolume makes a volume with one journal segment on the disks of some nodes. Only the
// first two have its record.
func journaledVolume(t *testing.T, c *testcluster.Cluster, sealed bool, nodes ...string) string {
	ctx, n := t.Context(), c.Node("c1")
	rows, id := blocks.NewClient(n.Store()), newVolume(t, n.Store())
	taken, err := rows.Claim(ctx, id.Family, &blocks.Claim{Branch: id.Branch, Owner: "gone", Lease: 1000})
	require.NoError(t, err)
	epoch := taken.Volume.Epoch
	var holders []uint32
	for _, name := range nodes {
		disk, _ := diskOf(c, name)
		holders = append(holders, uint32(disk))
	}
	number, err := rows.Register(ctx, id.Family, &blocks.Register{Branch: id.Branch, Epoch: epoch, Segments: [][]uint32{holders}})
	require.NoError(t, err)
	segment := store.Segment{Log: store.Log{NS: id.Family, Num: uint32(id.Branch)}, Number: number, Start: 1}
	text := []byte("an acknowledged write")
	for _, h := range holders[:2] {
		record := store.Record{LSN: 1, CRC: store.RecordSum(nil, text), Body: text}
		require.NoError(t, n.Journals().Append(ctx, h, segment, epoch, []store.Record{record}))
	}
	if sealed {
		require.NoError(t, rows.Seal(ctx, id.Family, &blocks.Seal{Branch: id.Branch, Epoch: epoch, Number: number, End: 1}))
	}
	return id.String()
}

func TestRecoveryReportsJournalsOnTheLostNodes(t *testing.T) {
	inVirtualTime(t, testRecoveryReportsJournalsOnTheLostNodes)
}

func testRecoveryReportsJournalsOnTheLostNodes(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Machines: func() []store.Machine { return []store.Machine{blocks.New()} }})
	journaledVolume(t, c, false, "a1", "b2", "c1")
	journaledVolume(t, c, true, "c1", "a1", "b1")
	oneLeft := journaledVolume(t, c, false, "a1", "b1", "c1")
	sealedWithout := journaledVolume(t, c, true, "a1", "b1", "c1")
	noneLeft := journaledVolume(t, c, false, "a1", "b1")
	req := recovery.Request{Lost: []string{"a1", "a2", "b1"}}
	for _, name := range req.Lost {
		c.Kill(name)
	}

	plan, err := c.Node("c1").Recovery().Plan(t.Context(), req)
	require.NoError(t, err)
	require.ElementsMatch(t, []string{sealedWithout, noneLeft}, plan.VolumesAtRisk)
	require.Equal(t, []string{oneLeft}, plan.VolumesImpaired)
	require.Contains(t, fmt.Sprint(plan.Losses), noneLeft)
	_, err = c.Node("c1").Recovery().Recover(t.Context(), req)
	require.ErrorContains(t, err, "--accept-loss")
}

func TestRepeatedRecoveryReportsTheEarlierLoss(t *testing.T) {
	inVirtualTime(t, testRepeatedRecoveryReportsTheEarlierLoss)
}

func testRepeatedRecoveryReportsTheEarlierLoss(t *testing.T) {
	c := testcluster.Start(t, testcluster.Options{Zones: 3, Nodes: 1, Machines: objects})
	req := recovery.Request{Lost: []string{"a1", "b1"}, AcceptLoss: true}
	for _, name := range req.Lost {
		c.Kill(name)
	}
	require.EventuallyWithT(t, func(collect *assert.CollectT) {
		_, err := c.Node("c1").Recovery().Recover(t.Context(), req)
		require.NoError(collect, err)
	}, patience, 100*time.Millisecond)

	again, err := c.Node("c1").Recovery().Recover(t.Context(), req)
	require.NoError(t, err)
	require.Zero(t, again.Generation)
	require.True(t, again.CollectionHeld)
}
