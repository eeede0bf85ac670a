package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
)

// The aws command line makes a volume, takes snapshots of it and finds out what
// changed between them.
func testVolumeAWS(t *testing.T, c *testproc.Cluster) {
	aws := newAWS(t, c, "a1")
	call := func(result any, args ...string) {
		t.Helper()
		require.NoError(t, json.Unmarshal([]byte(aws.run(t, append(args, "--output", "json")...)), result))
	}
	var v struct{ VolumeId, State string }
	call(&v, "ec2", "create-volume", "--size", "2", "--availability-zone", "a", "--volume-type", "gp3")
	d := workload.NewDisk(t.Context(), v.VolumeId, 0, nbdAddresses(c))
	defer d.Close()
	const changed = 3 << 20 // block 6 of 512 KiB
	snapshot := func(operation string, args ...string) (id string) {
		t.Helper()
		var s struct{ SnapshotId string }
		call(&s, append([]string{"ec2", operation}, args...)...)
		require.Eventually(t, func() bool {
			var list struct{ Snapshots []struct{ State string } }
			call(&list, "ec2", "describe-snapshots", "--snapshot-ids", s.SnapshotId)
			return list.Snapshots[0].State == "completed"
		}, time.Minute, time.Second)
		return s.SnapshotId
	}
	require.NoError(t, d.Write(random(1, 4096), 0, false))
	first := snapshot("create-snapshot", "--volume-id", v.VolumeId)
	data := random(2, 4096)
	require.NoError(t, d.Write(data, changed, false))
	second := snapshot("create-snapshot", "--volume-id", v.VolumeId)

	var blocks struct {
		BlockSize     int
		ChangedBlocks []struct {
			BlockIndex       int
			SecondBlockToken string
		}
	}
	call(&blocks, "ebs", "list-changed-blocks", "--first-snapshot-id", first, "--second-snapshot-id", second)
	require.Len(t, blocks.ChangedBlocks, 1)
	require.Equal(t, changed/blocks.BlockSize, blocks.ChangedBlocks[0].BlockIndex)
	file := filepath.Join(t.TempDir(), "block")
	aws.run(t, "ebs", "get-snapshot-block", "--snapshot-id", second, "--block-index", "6",
		"--block-token", blocks.ChangedBlocks[0].SecondBlockToken, file)
	got, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, data, got[:len(data)])

	// An encrypted copy of the plain snapshot outlives it; in the archive it has the same.
	sealed := snapshot("copy-snapshot", "--source-region", "us-east-1", "--source-snapshot-id", second, "--encrypted")
	aws.run(t, "ec2", "delete-snapshot", "--snapshot-id", second)
	tier := func(status string) {
		t.Helper()
		require.Eventually(t, func() bool {
			var list struct {
				SnapshotTierStatuses []struct{ LastTieringOperationStatus string }
			}
			call(&list, "ec2", "describe-snapshot-tier-status", "--filters", "Name=snapshot-id,Values="+sealed)
			return list.SnapshotTierStatuses[0].LastTieringOperationStatus == status
		}, time.Minute, time.Second)
	}
	aws.run(t, "ec2", "modify-snapshot-tier", "--storage-tier", "archive", "--snapshot-id", sealed)
	tier("archival-completed")
	aws.run(t, "ec2", "restore-snapshot-tier", "--permanent-restore", "--snapshot-id", sealed)
	tier("permanent-restore-completed")
	call(&v, "ec2", "create-volume", "--availability-zone", "a", "--snapshot-id", sealed)
	copied := workload.NewDisk(t.Context(), v.VolumeId, 0, nbdAddresses(c))
	defer copied.Close()
	again := make([]byte, len(data))
	require.NoError(t, copied.Read(again, changed))
	require.Equal(t, data, again)
}
