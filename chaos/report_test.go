package chaos

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/nemesis"
	"github.com/cairn-storage/cairn/client"
)

func TestFailureShowsSeedAndHistory(t *testing.T) {
	r := Report{Seed: 7}
	r.judge([]history.Op{
		{Workload: "s3", Key: 4, Kind: history.Write, Value: 9, Return: 1e9},
		{Workload: "s3", Key: 4, Client: 1, Kind: history.Read, Call: 2e9, Return: 3e9},
	})
	require.False(t, r.Passed)
	require.Contains(t, r.String(), `FAILED with seed 7:
  keys whose history is not linearizable: 1
The shortest non-linearizable history, of s3 key 4:
  0.0000s to 1.0000s  client 0  write #9
  2.0000s to 3.0000s  client 1  read nothing
`)
}

func TestWhatNeedsASandboxIsNamedOutsideOfOne(t *testing.T) {
	t.Setenv("CHAOS_SANDBOX", "1") // a claim is not enough
	host, err := probe(t.Context(), Options{})
	require.NoError(t, err)
	all, err := nemesis.Choose(nemesis.Names())
	require.NoError(t, err)
	possible, left := host.sift(all)
	require.Len(t, possible, len(all)-16)
	for _, name := range []string{"power-loss", "disk-full", "slow-disk", "cut", "one-way-cut", "cluster-full", "mount-kill", "mount-cut",
		"hung-meta-disk", "hung-data-disk", "full-data-disk", "contention", "fuse", "small-files",
		"link-cut", "one-way-link-cut", "packet-size", "link-packet-size"} {
		require.Contains(t, (&Report{LeftOut: left}).String(), "left out: "+name+" needs root")
	}
}

func TestRunThatChecksNoPromiseFails(t *testing.T) {
	r := Report{Promises: &nemesis.PromiseCounts{Declined: 4}}
	r.judge(nil)
	require.False(t, r.Passed)
	require.Contains(t, r.String(), "no promise was checked")

	r = Report{Promises: &nemesis.PromiseCounts{Checked: 1}}
	r.judge(nil)
	require.True(t, r.Passed)
	require.Contains(t, r.String(), "promises: 1 checked")
}

func TestOrphansCountOnceUnlessQueuedAnywhere(t *testing.T) {
	require.Equal(t, 2, orphans([]*client.OrphanCensus{
		{Unreferenced: []string{"a", "b"}, Queued: []string{"c"}},
		{Unreferenced: []string{"a", "c"}},
	}))
}
