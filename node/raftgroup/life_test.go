package raftgroup

import (
	"path"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/store"
)

// A log is begun once in the life of a node, and goes with it.
func TestLogIsBegunOnce(t *testing.T) {
	mem := vfs.NewCrashableMem()
	open := func(life byte, begun bool) error {
		h, err := Open(Options{Dir: "data", FS: mem, Fabric: fabric.NewNetwork().Join(1), Incarnation: Incarnation{life}, Begun: begun})
		if err != nil {
			return err
		}
		require.NoError(t, h.logged(h.rlog.Set(uint32(testGroup), keyVoteCand, []byte("x"))))
		mem = mem.CrashClone(vfs.CrashCloneCfg{})
		h.Kill()
		return nil
	}
	for range 2 {
		require.Equal(t, store.KindNotFound, store.KindOf(open(1, true)), "it is gone, and who it was must not speak again")
	}
	require.NoError(t, open(2, false))
	require.NoError(t, open(2, true))
	require.NoError(t, open(2, false), "it died before it noted that it had begun")
	require.Equal(t, store.KindPrecondition, store.KindOf(open(3, true)))
	require.Equal(t, store.KindPrecondition, store.KindOf(open(3, false)))

	life := path.Join("data", logDir, lifeName)
	rewrite(t, mem, life, func(b []byte) []byte { b[3] ^= 1; return b })
	require.Equal(t, store.KindCorrupt, store.KindOf(open(2, true)))

	require.NoError(t, mem.Remove(life)) // as older versions left it
	require.Equal(t, store.KindPrecondition, store.KindOf(open(3, false)), "a new node takes no other's log")
	require.NoError(t, open(2, true))
	require.Equal(t, store.KindPrecondition, store.KindOf(open(3, true)))
}
