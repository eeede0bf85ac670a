package health

import (
	"encoding/json"
	"errors"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
)

const refusedCall = `call node 6: unavailable [refused]: rpc error: code = Unavailable desc = connection error: ` +
	`desc = "transport: Error while dialing: dial tcp 127.0.0.1:7400: connect: connection refused"`

func TestPlainError(t *testing.T) {
	nodes := sixNodes(t).Nodes
	for _, c := range []struct{ text, want string }{
		{refusedCall, "node c2 does not respond (connection refused)"},
		{refusedCall + "\n" + refusedCall + "\ndelete shards disk 4: corrupt", "node c2 does not respond (connection refused); delete shards disk 4: corrupt"},
		{"fill slot: unavailable: get blob 7: timed out: " + refusedCall, "node c2 does not respond (connection refused)"},
		{"2 blobs are left; read shard: unavailable: " + refusedCall, "2 blobs are left; node c2 does not respond (connection refused)"},
		{"call node 3: timed out: context deadline exceeded", "node b1 does not respond"},
		{`call node 3: unavailable: desc = "transport: tls: bad certificate"`, "node b1 does not respond (tls: bad certificate)"},
		{"repair shards: unavailable: node 3: the disk is full", "node b1: the disk is full"},
		{"inode 3 is not on node 77", "inode 3 is not on node 77"},
	} {
		assert.Equal(t, c.want, PlainError(c.text, nodes))
	}
}

func TestStatusHasNoTransportErrors(t *testing.T) {
	f := sixNodes(t)
	f.Reports[6] = &Report{Err: errors.New(refusedCall)}
	f.Reports[1].Fills = []*pb.FillReport{{Waits: refusedCall}}
	f.Reports[1].Replicas[1].Owed = &pb.OwedReport{Why: refusedCall, Debts: &pb.JobReport{Error: refusedCall}}
	f.Reports[1].Disks[0].Scrub = &pb.ScrubReport{Comparison: &pb.ComparisonReport{Error: refusedCall}}
	f.Cluster.Backup = &pb.BackupRecord{Error: refusedCall}
	s := Compute(f)
	text, err := json.Marshal([]any{s, f.Scrubs()})
	require.NoError(t, err)
	assert.NotRegexp(t, `rpc error|node 6`, string(text))
	assert.Equal(t, "node c2 does not respond (connection refused)", s.Zones[2].Nodes[1].Error)
	assert.Equal(t, "node c2 is up but unreachable from a1 (connection refused)", conditionNamed(t, s, "node-unreachable").What)
}
