package node

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRestoreKeepsTheMirrorOfALostDirectory(t *testing.T) {
	c := startOnDrives(t, 2, "a1")
	cfg := new(*c.cfgs[0])
	awaitMirror(t, c.nodes[0], true)
	c.stops[0]()
	require.NoError(t, os.RemoveAll(cfg.Dir))
	disks, err := disksOf(cfg.Disks, nil)
	require.NoError(t, err)
	r := restorer{cfg: cfg}
	kept, err := r.keepMirror(disks)
	require.NoError(t, err)
	repeated, err := r.keepMirror(nil)
	require.NoError(t, err)
	require.Equal(t, kept, repeated)

	cfg.Dir = kept
	_, err = openAlone(t, cfg)
	require.NoError(t, err)
}
