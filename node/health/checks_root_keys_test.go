package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestRootKeyConditions(t *testing.T) {
	has := func(name string, wrapped uint64) *pb.RootKeyState {
		return &pb.RootKeyState{Name: name, Configured: true, Wrapped: wrapped}
	}
	keys := func(keys ...*pb.RootKeyState) *pb.RootKeyReport { return &pb.RootKeyReport{Keys: keys} }
	failing := has("A", 1)
	failing.Error = "status 503"
	for name, c := range map[string]struct {
		a, b *pb.RootKeyReport
		want []string
	}{
		"same":            {keys(has("A", 1)), keys(has("A", 1)), nil},
		"an old node":     {keys(has("A", 1)), nil, nil},
		"a second key":    {keys(has("A", 1), has("B", 0)), keys(has("A", 1)), nil},
		"a new first key": {keys(has("B", 0), has("A", 1)), keys(has("A", 1)), []string{"root-keys-differ b"}},
		"one lacks it":    {keys(has("A", 1)), keys(has("B", 0)), []string{"root-key-missing b", "root-keys-differ a"}},
		"all lack it":     {keys(has("B", 0), &pb.RootKeyState{Name: "A", Wrapped: 1}), keys(has("B", 0)), []string{"root-key-missing a, b"}},
		"Vault is sealed": {keys(has("A", 1)), keys(failing), []string{"root-key-unusable b"}},
	} {
		t.Run(name, func(t *testing.T) {
			facts := &Facts{
				Nodes: []*pb.NodeRow{{Id: 1, Name: "a"}, {Id: 2, Name: "b"}},
				Reports: map[placement.NodeID]*Report{
					1: {ReportReply: &pb.ReportReply{RootKeys: c.a}}, 2: {ReportReply: &pb.ReportReply{RootKeys: c.b}},
				},
			}
			var got []string
			for _, found := range findRootKeys(&view{Facts: facts}) {
				require.NotEqual(t, Info, found.Severity, "doctor must fail")
				got = append(got, found.Name+" "+list(found.Affected))
			}
			require.Equal(t, c.want, got)
		})
	}
}

// Only c1, whose release reports no keys, can have the key B.
func TestNoPromiseWhileARootKeyIsMissing(t *testing.T) {
	f := wellCluster(t, "a1", "b1", "c1")
	for _, node := range []placement.NodeID{1, 2} {
		f.Reports[node].RootKeys = &pb.RootKeyReport{Keys: []*pb.RootKeyState{{Name: "A", Configured: true}, {Name: "B", Wrapped: 1}}}
	}
	require.NotContains(t, Compute(f).Summary, "loss of 1 zone")
	require.False(t, without(t, f, 3).Readable())
	require.True(t, without(t, f, 3).LosesRootKey)
	require.False(t, without(t, f, 1).LosesRootKey, "a1 may restart, to be given the key")

	f.Reports[1].RootKeys.Keys[1].Configured = true
	require.True(t, without(t, f, 3).Readable())
	require.True(t, without(t, f, 1).LosesRootKey)
}

func TestUnavailableWhileStoredKeysCannotBeUnwrapped(t *testing.T) {
	works := &pb.RootKeyState{Name: "A", Configured: true, Wrapped: 1}
	for name, broken := range map[string]*pb.RootKeyState{
		"missing":  {Name: "A", Wrapped: 1},
		"unusable": {Name: "A", Configured: true, Wrapped: 1, Error: "status 503"},
	} {
		t.Run(name, func(t *testing.T) {
			f := wellCluster(t, "a1", "b1", "c1")
			report := func(states ...*pb.RootKeyState) *Status {
				for i, state := range states {
					f.Reports[placement.NodeID(i+1)].RootKeys = &pb.RootKeyReport{Keys: []*pb.RootKeyState{state}}
				}
				return Compute(f)
			}
			require.NotEqual(t, Unavailable, report(works, works, works).Verdict)

			s := report(works, broken, works)
			require.Equal(t, Unavailable, s.Verdict)
			require.NoError(t, s.Serving(true), "a1 is asked, and can serve everything")

			s = report(broken, broken, broken)
			require.Equal(t, Unavailable, s.Verdict)
			require.Contains(t, s.Summary, "root key A")
			require.Error(t, s.Serving(false))
			require.Error(t, s.Serving(true))
			require.False(t, without(t, f).Readable())
		})
	}
}
