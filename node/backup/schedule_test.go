package backup

import (
	"context"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/offsite"
)

func TestPruneKeepsTheNewestAndAllThatAreNotItsOwn(t *testing.T) {
	const label, newest = "auto-c1-", "meta-20300110-120000-auto-c1-N"
	dir := offsite.Dir(t.TempDir())
	var kept []string
	for id, b := range map[string]struct{ complete, stays bool }{
		newest:                           {true, true},
		"meta-20300110-115900-auto-c1-A": {false, true}, // another node is writing it
		"meta-20300110-060000-auto-c1-B": {false, false},
		"meta-20300109-120000-auto-c1-C": {true, true},
		"meta-20300108-120000-auto-c1-D": {true, false},
		"meta-20300101-120000-MANUAL":    {true, true},
		"meta-20300101-120000-auto-c2-E": {true, true},
	} {
		require.NoError(t, dir.Put(t.Context(), id+"/"+pageName(0, 0), []byte("page")))
		if b.complete {
			require.NoError(t, dir.Put(t.Context(), id+"/"+manifestName, []byte("manifest")))
		}
		if b.stays {
			kept = append(kept, id)
		}
	}
	require.NoError(t, prune(t.Context(), dir, "", label, newest, 2))
	left, err := dir.Names(t.Context(), "")
	require.NoError(t, err)
	require.ElementsMatch(t, kept, left)
}

// racedDir loses a backup just after it was listed.
type racedDir struct {
	offsite.Dir
	pruned string
}

func (d racedDir) Names(ctx context.Context, folder string) ([]string, error) {
	defer os.RemoveAll(d.Where(d.pruned))
	return d.Dir.Names(ctx, folder)
}

func TestTwoNodesCanPruneAtOnce(t *testing.T) {
	ids := []string{"meta-20300107-120000-auto-c1-A", "meta-20300108-120000-auto-c1-B", "meta-20300109-120000-auto-c1-C"}
	dir := racedDir{offsite.Dir(t.TempDir()), ids[1]}
	for _, id := range ids {
		require.NoError(t, dir.Put(t.Context(), id+"/"+manifestName, []byte("manifest")))
	}
	require.NoError(t, prune(t.Context(), dir, "", "auto-c1-", ids[2], 1))
	left, err := dir.Names(t.Context(), "")
	require.NoError(t, err)
	require.Equal(t, ids[2:], left)
}
