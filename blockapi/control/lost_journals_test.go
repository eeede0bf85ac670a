package control

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

func TestLostJournals(t *testing.T) {
	e := newEnv(t)
	written, other := e.volume(alice, "written", 1), e.volume(bob, "other", 1)
	own, err := e.Service.families.Claim(ctx, written.ID.Family, &machine.Claim{Branch: written.Branch, Owner: "1", Lease: 1000})
	require.NoError(t, err)
	_, err = e.Service.families.Register(ctx, written.ID.Family, &machine.Register{Branch: written.Branch, Epoch: own.Volume.Epoch, Segments: [][]uint32{{1, 2}}})
	require.NoError(t, err)
	require.NoError(t, e.Set(ctx, Operator, other.ID, &machine.SetVolume{Impaired: new(true)}))

	unreadable, impaired, err := e.LostJournals(ctx, []uint32{1, 3})
	require.NoError(t, err)
	require.Empty(t, unreadable, "disk 2 has the segment")
	require.Equal(t, []string{other.ID.String()}, impaired)
	unreadable, _, err = e.LostJournals(ctx, []uint32{1, 2})
	require.NoError(t, err)
	require.Equal(t, []string{written.ID.String()}, unreadable)

	needed, err := e.NeededJournals(ctx)
	require.NoError(t, err)
	require.Equal(t, map[string][][]uint32{written.ID.String(): {{1, 2}}}, needed)
}

func TestImpairedVolumeIsListedUntilItIsChecked(t *testing.T) {
	e := newEnv(t)
	v := e.volume(alice, "v", 1)
	require.NoError(t, e.Set(ctx, Operator, v.ID, &machine.SetVolume{Impaired: new(true)}))
	_, impaired, err := e.UnreportedJournals(ctx, func(*Volume) bool { return true })
	require.NoError(t, err)
	require.Equal(t, []string{v.ID.String()}, impaired)
	require.Equal(t, impaired, e.StillImpaired(ctx, impaired))

	require.NoError(t, e.Set(ctx, Operator, v.ID, &machine.SetVolume{Impaired: new(false)}))
	require.Empty(t, e.StillImpaired(ctx, impaired))
}
