package host

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/nbd"
)

// TestPresences wants all clients to be known, wherever they are connected and whether
// they do anything or not, until they leave, or are told to.
func TestPresences(t *testing.T) {
	inBubble(t, gp3, func(t *testing.T, w *world, id catalog.VolumeID, p [3]*process) {
		connect := func(to *process, from string) nbd.Export {
			e, err := to.Exports().Attach(t.Context(), nbd.Peer{Remote: from}, id.String())
			require.NoError(t, err)
			return e
		}
		clients := func() (list []string) {
			all, err := p[0].Presences(t.Context(), id)
			require.NoError(t, err)
			for _, at := range all {
				for _, c := range at.Clients {
					list = append(list, c.Address+" at "+at.Process)
				}
			}
			return list
		}
		one, two, three := connect(p[1], "one"), connect(p[1], "two"), connect(p[2], "three")
		defer one.Detach()
		defer three.Detach()
		time.Sleep(time.Hour)
		require.Empty(t, owner(t, w, id), "nobody does anything")
		require.Equal(t, []string{"one at b.1", "two at b.1", "three at c.1"}, clients())
		two.Detach()
		p[2].Hang()
		require.Equal(t, []string{"one at b.1"}, clients())
		p[2].Resume()
		require.Equal(t, []string{"one at b.1", "three at c.1"}, clients())
		require.NoError(t, p[0].Release(t.Context(), id))
		require.Empty(t, clients())
		require.ErrorIs(t, one.Flush(t.Context()), errReleased)
	})
}
