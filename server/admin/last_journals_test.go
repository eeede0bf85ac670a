package admin_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/local"
)

func TestJournalOnNodesThatAreDown(t *testing.T) {
	cluster, info := startCluster(t, local.Layout{Zones: 3, Nodes: 2})
	c, ctx := must(client.New(client.Config{Address: info.URL, Token: info.Token}))(t), t.Context()
	rows := machine.NewClient(cluster.Store())
	create := func(name string) catalog.VolumeID {
		v := must(c.CreateVolume(ctx, client.CreateVolumeRequest{Name: name, SizeGiB: 1}))(t)
		return must(catalog.ParseVolumeID(v.ID))(t)
	}
	written, impaired := create("written"), create("impaired")
	require.NoError(t, rows.SetVolume(ctx, impaired.Family, &machine.SetVolume{Branch: impaired.Branch, Impaired: new(true)}))
	affected := func(t require.TestingT, condition string) []string {
		status, err := c.Status(ctx)
		require.NoError(t, err)
		for _, x := range status.Conditions {
			if x.Name == condition {
				return x.Affected
			}
		}
		return nil
	}
	eventually := func(check func(*assert.CollectT)) {
		t.Helper()
		require.EventuallyWithT(t, check, time.Minute, 200*time.Millisecond)
	}
	eventually(func(t *assert.CollectT) {
		require.Equal(t, []string{impaired.String()}, affected(t, "volume-impaired"))
	})
	require.Equal(t, []string{impaired.String()}, must(c.CheckRestore(ctx, nil))(t).Impaired)
	require.NoError(t, rows.SetVolume(ctx, impaired.Family, &machine.SetVolume{Branch: impaired.Branch, Impaired: new(false)}))
	eventually(func(t *assert.CollectT) { require.Empty(t, affected(t, "volume-impaired")) })

	view := cluster.Live()[0].Root().View()
	var holders []uint32
	for _, d := range view.Disks() {
		if d.Node == view.NodeNamed("b2").Id || d.Node == view.NodeNamed("c2").Id {
			holders = append(holders, d.Id)
		}
	}
	owner := fmt.Sprint(view.NodeNamed("b2").Id, ".1")
	taken := must(rows.Claim(ctx, written.Family, &machine.Claim{Branch: written.Branch, Owner: owner, Lease: 60_000}))(t)
	must(rows.Register(ctx, written.Family, &machine.Register{Branch: written.Branch, Epoch: taken.Volume.Epoch, Segments: [][]uint32{holders}}))(t)
	require.NoError(t, cluster.Kill("b2"))
	require.NoError(t, cluster.Kill("c2"))

	eventually(func(t *assert.CollectT) {
		require.Equal(t, []string{written.String()}, affected(t, "journal-unavailable"))
		_, err := c.RemoveNode(ctx, "c2")
		require.ErrorContains(t, err, "the last copy of the newest writes to "+written.String())
	})
	check := must(c.CheckRestore(ctx, nil))(t)
	require.Len(t, check.Dangling, 1)
	require.Equal(t, written.String(), check.Dangling[0].Container)
}
