package fsm

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
)

func TestSpaceAtFollowsTheNearestQuota(t *testing.T) {
	inRanges(t, func(t *testing.T, e *ranged) {
		inner := e.deep(e.a, "inner")
		leaf := e.deep(inner, "leaf")
		require.NoError(t, e.put(e.make(leaf, "file", machine.TypeFile, 0o666), 0, "1234"))
		require.NoError(t, e.put(e.make(e.a, "file", machine.TypeFile, 0o666), 0, "123456"))
		at := func(dir, top machine.Ino) machine.Space {
			s, err := e.c.SpaceAt(ctx, dir, top)
			require.NoError(t, err)
			return *s
		}
		require.Equal(t, machine.Space{Used: e.used(machine.Root)}, at(leaf, machine.Root), "without quotas")

		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: e.a, Limit: machine.Usage{Bytes: 100, Inodes: 50}}))
		require.Equal(t, machine.Space{Used: machine.Usage{Bytes: 10, Inodes: 4}, Limit: machine.Usage{Bytes: 100, Inodes: 50}}, at(leaf, machine.Root))
		require.Equal(t, machine.Space{Used: e.used(machine.Root)}, at(e.b, machine.Root), "beside the quota")
		require.Equal(t, machine.Space{Used: machine.Usage{Bytes: 4, Inodes: 1}, Limit: machine.Usage{Bytes: 94, Inodes: 47}}, at(leaf, leaf), "a quota above the mounted directory")
		require.Equal(t, machine.Space{Used: e.used(e.b)}, at(leaf, e.b), "outside the mounted directory")

		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: inner, Limit: machine.Usage{Bytes: 20}}))
		require.Equal(t, machine.Space{Used: machine.Usage{Bytes: 4, Inodes: 4}, Limit: machine.Usage{Bytes: 20, Inodes: 50}}, at(leaf, machine.Root), "bytes and inodes have different directories")
		require.NoError(t, e.c.SetLimit(ctx, &machine.SetLimit{Dir: machine.Root, Limit: machine.Usage{Bytes: 12}}))
		require.Equal(t, machine.Space{Used: machine.Usage{Bytes: 4, Inodes: 4}, Limit: machine.Usage{Bytes: 6, Inodes: 50}}, at(leaf, machine.Root), "the filesystem has less room")
	})
}
