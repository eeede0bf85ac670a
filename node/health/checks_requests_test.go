package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func TestStatusFollowsWhatClientsGet(t *testing.T) {
	f := wellCluster(t, "a1", "b1", "c1")
	require.Contains(t, Compute(f).Headline, "Reads and writes work")

	reads := &pb.RequestReport{Kind: uint32(store.KindObject), Name: "photos", Failed: 3, Cause: uint32(store.KindCorrupt)}
	f.Reports[2].Requests = []*pb.RequestReport{reads}
	s := Compute(f)
	require.Equal(t, Degraded, s.Verdict)
	require.Contains(t, s.Headline, "Reads fail or hang on b1. Writes continue, but some reads may wait or fail.")
	c := conditionNamed(t, s, readsFailing)
	require.Equal(t, "reads fail or hang on b1: 3 failed because data is damaged, for bucket photos", c.What)
	require.Equal(t, []string{"b1", "bucket photos"}, c.Affected)

	f.Reports[2].Requests = []*pb.RequestReport{{Kind: uint32(store.KindBlock), Name: "db", Write: true, Hung: 2, UnbrokenMs: 6000}}
	s = Compute(f)
	require.Equal(t, Unavailable, s.Verdict)
	require.Equal(t, "Writes fail or hang on b1. Reads continue, but some writes fail.", s.Headline)
	require.NoError(t, s.Serving(true), "one volume takes no S3 traffic away")
}

func TestNodeIsBypassedOnlyForOneThatServes(t *testing.T) {
	f := wellCluster(t, "a1", "b1", "c1")
	f.Asked = 1
	for _, r := range f.Reports {
		r.Listeners = []*pb.ListenerReport{{Name: "s3", Address: "127.0.0.1:9000"}}
	}
	f.Reports[2].Bypassed = true
	require.True(t, Compute(f).AnotherNodeServes())
	require.Equal(t, []string{"b1"}, conditionNamed(t, Compute(f), "node-bypassed").Affected)
	f.Reports[3].Requests = []*pb.RequestReport{{Failed: 1}}
	require.False(t, Compute(f).AnotherNodeServes())
}

func TestFaultyLinkIsNamedOnce(t *testing.T) {
	f := wellCluster(t, "a1", "b1", "c1")
	f.Reports[1].Links = []*pb.LinkReport{{Peer: 2, Via: 3}}
	f.Reports[2].Links = []*pb.LinkReport{{Peer: 1, Via: 3}}
	s := Compute(f)
	require.Len(t, s.Problems, 1)
	require.Equal(t, "the link between a1 and b1 is down: their calls go through c1", s.Problems[0].What)
	require.Contains(t, s.Headline, "The link between a1 and b1 is down. Reads and writes continue.")
	require.NotContains(t, s.Headline, "survives")
	require.False(t, without(t, f, 3).Writable(), "the node in between must not stop")

	f.Reports[1].Links[0].SmallPass = true
	require.Contains(t, conditionNamed(t, Compute(f), linkLosing).Next, "MTU")
}

func TestHeadlineKeepsNamesThatLookLikeSeparators(t *testing.T) {
	f := wellCluster(t, "a: 1", "b1", "c1")
	f.Reports[1].Requests = []*pb.RequestReport{{Failed: 1}}
	require.Contains(t, Compute(f).Headline, "Reads fail or hang on a: 1.")
}
