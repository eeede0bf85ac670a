package catalog_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/store"
)

func TestIDsComeBack(t *testing.T) {
	family := store.MakeNS(store.KindBlock, 0xabc)
	v := catalog.VolumeID{Family: family, Branch: 7}
	require.Equal(t, "vol-000000abc00000007", v.String())
	got, err := catalog.ParseVolumeID(v.String())
	require.NoError(t, err)
	require.Equal(t, v, got)

	s := catalog.SnapshotID{Family: family, Number: 1<<32 - 1}
	back, err := catalog.ParseSnapshotID(s.String())
	require.NoError(t, err)
	require.Equal(t, s, back)
}

func TestOtherIDsAreRefused(t *testing.T) {
	for _, s := range []string{
		"", "vol-", "vol-000000abc0000000", "vol-000000abc000000070", "snap-000000abc00000007", "vol-000000ABC00000007",
		"vol-00000000000000007", "vol-000000abc00000000", "vol-+00000abc00000007", "vol-0x0000abc00000007",
	} {
		_, err := catalog.ParseVolumeID(s)
		require.True(t, store.Is(err, store.KindInvalid), "%q: %v", s, err)
	}
}
