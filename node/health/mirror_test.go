package health

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNewerMirrorIsReportedBesideAWorkingOne(t *testing.T) {
	f := oneMachine(t, 3)
	f.Reports[1].MetaMirrored = true
	f.Reports[1].MirrorProblem = NewerMirror + "/srv/disk1/metadata/A"
	s := Compute(f)
	require.NotEqual(t, Healthy, s.Verdict)
	require.Contains(t, conditionNamed(t, s, "metadata-out-of-date").What, "/srv/disk1/metadata/A")
}

func TestGroupIsNotSaidToRunWithoutItsOnlyVoter(t *testing.T) {
	f := oneMachine(t, 3)
	f.Reports[1].MetaFull = true
	require.Contains(t, conditionNamed(t, Compute(f), "group-reduced").What, "has no replica that accepts all writes")
}
