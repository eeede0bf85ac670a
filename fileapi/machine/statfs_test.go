package machine

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSpaceAtFollowsTheNearestQuota(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		inner := e.deep(e.a, "inner")
		leaf := e.deep(inner, "leaf")
		require.NoError(t, e.put(e.make(leaf, "file", TypeFile, 0o666), 0, "1234"))
		require.NoError(t, e.put(e.make(e.a, "file", TypeFile, 0o666), 0, "123456"))
		at := func(dir, top Ino) Space {
			s, err := e.c.SpaceAt(ctx, dir, top)
			require.NoError(t, err)
			return *s
		}
		require.Equal(t, Space{Used: e.used(Root)}, at(leaf, Root), "without quotas")

		require.NoError(t, e.c.SetLimit(ctx, &SetLimit{e.a, Usage{100, 50}}))
		require.Equal(t, Space{Usage{10, 4}, Usage{100, 50}}, at(leaf, Root))
		require.Equal(t, Space{Used: e.used(Root)}, at(e.b, Root), "beside the quota")
		require.Equal(t, Space{Usage{4, 1}, Usage{94, 47}}, at(leaf, leaf), "a quota above the mounted directory")
		require.Equal(t, Space{Used: e.used(e.b)}, at(leaf, e.b), "outside the mounted directory")

		require.NoError(t, e.c.SetLimit(ctx, &SetLimit{inner, Usage{Bytes: 20}}))
		require.Equal(t, Space{Usage{4, 4}, Usage{20, 50}}, at(leaf, Root), "bytes and inodes have different directories")
		require.NoError(t, e.c.SetLimit(ctx, &SetLimit{Root, Usage{Bytes: 12}}))
		require.Equal(t, Space{Usage{4, 4}, Usage{6, 50}}, at(leaf, Root), "the filesystem has less room")
	})
}
