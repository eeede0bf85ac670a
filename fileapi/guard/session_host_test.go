package guard

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/internal/version"
)

func TestSessionsNameTheirAccessPointFromVersion4(t *testing.T) {
	w := newWorld(t, catalog.AccessPoint{ID: "fsap-a", Path: "/a"})
	c, _ := w.mount("fsap-a")
	stored := func() string {
		page, err := w.inside.Sessions(t.Context(), w.session(c)-1, 1)
		require.NoError(t, err)
		return page.List[0].Host
	}
	require.Contains(t, stored(), "fsap-a")
	w.IAM.Require = func(_ context.Context, op string, need version.Cluster) error {
		return version.NotFinalized(op, need, version.V3)
	}
	require.Empty(t, stored())
	w.IAM.Require = func(ctx context.Context, _ string, _ version.Cluster) error {
		_, limited := ctx.Deadline()
		require.True(t, limited)
		return context.DeadlineExceeded
	}
	require.Empty(t, stored(), "the root group does not answer")
}
