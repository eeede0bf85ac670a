package host

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
)

// A volume that is handed over has no owner, and devices elsewhere go on without an error.
func TestHandOver(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		here := open(t, p[0], id)
		requireNumber(t, here, 0, 1)
		there := open(t, p[1], id)
		defer there.Close()
		here.Close()
		first := owner(t, w, id)
		require.NotEmpty(t, first)

		p[0].HandOver(t.Context())
		require.Empty(t, owner(t, w, id))
		requireNumber(t, there, 0, 1)
		require.NotContains(t, []string{"", first}, owner(t, w, id))
	})
}
