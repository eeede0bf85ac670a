package guard

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/catalog"
)

func TestSessionsNameTheirAccessPoint(t *testing.T) {
	w := newWorld(t, catalog.AccessPoint{ID: "fsap-a", Path: "/a"})
	c, _ := w.mount("fsap-a")
	page, err := w.inside.Sessions(t.Context(), w.session(c)-1, 1)
	require.NoError(t, err)
	require.Contains(t, page.List[0].Host, "fsap-a")
}
