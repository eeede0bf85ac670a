package console

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/root"
)

func TestPagesWhileTheZoneOfTheRootLeaderDies(t *testing.T) {
	const transportError = `(?i)rpc error|\bnode \d|\[refused\]|context deadline`
	c := start(t)
	c.root.act(t, "/new/bucket", "name", "bucket")
	time.Sleep(2 * root.BeatInterval) // until each node has learned of the others' first heartbeats
	s, err := c.api.Status(t.Context())
	require.NoError(t, err)
	assert.Contains(t, c.root.see(t, "/operations/upgrade").text(), "restart one node after the other")
	leader := s.Metadata.Groups[0].Leader
	zone := leader[:1]
	require.NoError(t, failure(c.api.KillZone(t.Context(), zone)))

	isDown := func(z client.Zone) bool { return z.Nodes[0].State == "down" && z.Nodes[1].State == "down" }
	for deadline := time.Now().Add(time.Minute); !slices.ContainsFunc(s.Zones, isDown); time.Sleep(100 * time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "the nodes are not reported as down")
		s, err = c.api.Status(t.Context())
		require.NoError(t, err)
		require.Regexp(t, `^Zone `+zone+` (does not respond|is down)\. `, s.Headline)
		require.NotContains(t, s.Headline, "may become unreadable")
		overview := strings.Replace(c.root.see(t, "/").text(), "of the slowest node", "", 1) // the numbers of its chart follow
		require.NotRegexp(t, transportError, overview)
	}
	for path := range strings.FieldsSeq("/nodes/" + leader + " /what-if /operations /operations/repair /operations/jobs /operations/metadata /operations/upgrade") {
		assert.NotRegexp(t, transportError, c.root.see(t, path).text(), path)
	}
	upgrade := c.root.see(t, "/operations/upgrade").text()
	assert.Contains(t, upgrade, "Bring them back before you restart another one")
	assert.NotContains(t, upgrade, "restart one node after the other")
	node := c.root.see(t, "/nodes/"+leader).text()
	assert.Contains(t, node, "Node "+leader+" does not respond")
	assert.NotContains(t, node, "leader of")
	assert.NotRegexp(t, transportError, c.root.submit(t, "/operations/scrub", "speed", "start").text())

	other := s.Zones[(slices.IndexFunc(s.Zones, isDown)+1)%len(s.Zones)]
	require.NoError(t, failure(c.api.KillZone(t.Context(), other.Name)))
	assert.Contains(t, c.root.see(t, "/operations/upgrade").text(), "The mounts cannot be listed now")
	assert.Contains(t, c.root.see(t, "/operations/repair").text(), "cannot be read in full now")
}
