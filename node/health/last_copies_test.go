package health

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func lastCopies(t *testing.T, f *Facts, loss Loss, journals VolumeJournals) LastCopies {
	t.Helper()
	last, err := f.LastCopies(loss, journals)
	require.NoError(t, err)
	return last
}

func TestLastCopiesCountBlobsWithMissingShards(t *testing.T) {
	for name, loss := range map[string]Loss{"node": {Nodes: []uint32{2}}, "disk": {Disks: []uint32{2}}} {
		f := sixNodes(t)
		takeDown(f, 2, 4)
		require.Zero(t, lastCopies(t, f, loss, nil).Groups, name)
		lack(f, groupFor(f, store.ClassStandard, store.MaxBlob), 0, 5, 6)
		require.Equal(t, 1, lastCopies(t, f, loss, nil).Groups, name)
		require.Zero(t, lastCopies(t, f, Loss{}, nil), "nothing is given up")
	}
}

func TestLastCopiesDoNotVouchForBlobsThatOnlyAJournalNames(t *testing.T) {
	f := sixNodes(t)
	journals, loss := VolumeJournals{"elsewhere": {{1, 3, 5}}, "here": {{2, 4}}}, Loss{Disks: []uint32{2}}
	takeDown(f, 2)
	require.Zero(t, lastCopies(t, f, loss, journals), "every acknowledged write survives one node")
	takeDown(f, 4)
	require.Equal(t, LastCopies{Journals: []string{"here"}, Unproven: []string{"elsewhere"}}, lastCopies(t, f, loss, journals))
}

func TestLastCopiesDoNotVouchForOneReplicaOfThree(t *testing.T) {
	f := sixNodes(t)
	takeDown(f, 2)
	f.Beats[4].Journal = nil
	last := lastCopies(t, f, Loss{Disks: []uint32{2}}, VolumeJournals{"one": {{2, 4, 6}}, "two": {{2, 3, 5}}})
	require.Equal(t, LastCopies{Unproven: []string{"one"}}, last)
}
