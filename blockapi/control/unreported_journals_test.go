package control

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

func TestUnreportedJournals(t *testing.T) {
	e := newEnv(t)
	written := e.volume(alice, "written", 1)
	e.volume(bob, "unused", 1)
	rows, family := e.Service.families, written.ID.Family
	own, err := rows.Claim(ctx, family, &machine.Claim{Branch: written.Branch, Owner: "1.1", Lease: 1000})
	require.NoError(t, err)
	epoch := own.Volume.Epoch
	first, err := rows.Register(ctx, family, &machine.Register{Branch: written.Branch, Epoch: epoch, Segments: [][]uint32{{1, 2}, {3, 4}}})
	require.NoError(t, err)
	require.NoError(t, rows.Seal(ctx, family, &machine.Seal{Branch: written.Branch, Epoch: epoch, Number: first}))

	journals, _, err := e.UnreportedJournals(ctx, func(v *Volume) bool { return v.Owner == "1.1" })
	require.NoError(t, err)
	require.Empty(t, journals)
	journals, _, err = e.UnreportedJournals(ctx, func(*Volume) bool { return false })
	require.NoError(t, err)
	require.Len(t, journals, 1)
	require.Equal(t, written.ID, journals[0].Volume.ID)
	require.Equal(t, [][]uint32{{3, 4}}, journals[0].Segments, "the empty segment is not needed")
}
