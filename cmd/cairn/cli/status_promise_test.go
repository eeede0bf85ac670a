package cli

import (
	"context"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/promise"
	"github.com/cairn-storage/cairn/node/health"
)

type fixedStatusLine struct {
	promise.Cluster
	line string
}

func (f fixedStatusLine) StatusLine(context.Context) (string, error) { return f.line, nil }

// requireSamePromise checks that the oracle of chaos runs reads the promise of the summary from the headline.
func requireSamePromise(t *testing.T, s *health.Status) {
	var nodes []promise.Node
	for _, z := range s.Zones {
		for _, n := range z.Nodes {
			nodes = append(nodes, promise.Node{Name: n.Name, Zone: z.Name})
		}
	}
	read := func(text string) *promise.Promise {
		c := fixedStatusLine{line: string(s.Verdict) + ": " + text}
		p, err := promise.Ask(t.Context(), c, promise.StatusLine, nodes, rand.New(rand.NewPCG(1, 1)))
		require.NoError(t, err)
		if p != nil {
			p.Said = ""
		}
		return p
	}
	require.Equal(t, read(s.Summary), read(s.Headline), s.Headline)
}
