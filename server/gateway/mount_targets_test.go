package gateway

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store/memstore"
)

func TestStandbysAreOneOfEachZoneAndTheNearFirst(t *testing.T) {
	peers, nodes := memstore.NewPeers(), map[string]*targetFinder{}
	for _, name := range []string{"a1", "a2", "b1", "b2", "b3", "c1"} {
		nodes[name] = &targetFinder{peers: peers.Start(name)}
		nodes[name].serve(target{name, name[:1]})
	}
	first := map[string]bool{}
	for range 100 {
		got := nodes["b1"].standbys(t.Context())
		require.Regexp(t, `^b[23] (a. c1|c1 a.)$`, strings.Join(got, " "))
		first[got[0]] = true
	}
	require.Len(t, first, 2, "mounts spread")
}
