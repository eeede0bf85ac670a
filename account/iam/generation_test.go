package iam

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/store"
)

func TestOnlyPoliciesOfAnEarlierGenerationSkipVersions(t *testing.T) {
	first := store.Era(1).First()
	for name, c := range map[string]struct {
		era  store.Era
		row  store.Name
		next int
	}{
		"no recovery":             {0, store.Name{ID: 7, Gen: 2}, 2},
		"restored":                {1, store.Name{ID: 7, Gen: 2}, 1_000_001},
		"recovered a moment ago":  {0, store.Name{ID: 7, Gen: first}, 1_000_001},
		"created since":           {1, store.Name{ID: first + 1, Gen: first + 1}, 2},
		"about to be created":     {1, store.Name{}, 2},
		"recovered a second time": {2, store.Name{ID: first + 1, Gen: 2 * first}, 2_000_001},
	} {
		s := &Service{Generation: func() store.Era { return c.era }}
		p := &Policy{Versions: []PolicyVersion{{ID: "v1"}}}
		s.SkipLostVersions(p, c.row)
		require.Equal(t, c.next, len(p.Versions)+p.Deleted+1, name)
	}
}

func TestDeactivationEndsTheSessionsOfLostEpochs(t *testing.T) {
	s := &Service{Generation: func() store.Era { return 1 }}
	lost := KeyEpoch{Switches: 2}
	var k KeyRow
	s.SwitchKey(&k, true)
	s.SwitchKey(&k, false)
	require.False(t, KeyEpoch{Switches: k.Switches}.Continues(lost))
}
