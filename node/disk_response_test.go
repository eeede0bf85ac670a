package node

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/pki"
)

func TestDiskThatHangsIsNotOpened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := &Node{opts: Options{Credentials: &pki.Credentials{}}}
		hanging := make(chan struct{})
		require.False(t, responds(hanging))
		p := &diskPath{Disk: config.Disk{Path: t.TempDir()}, touched: hanging}
		require.ErrorIs(t, n.attach(p), errNoResponse)
		close(hanging)
		require.NoError(t, n.checkResponds(p))
	})
}
