package cluster

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/nfs"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

// The cluster's first NFS client arrives when all metadata disks are full.
func TestNFSClientsMountAndDeleteOnAFullCluster(t *testing.T) {
	t.Parallel()
	ctx, full, log := t.Context(), new(atomic.Bool), testcluster.Logger(t)
	c := testcluster.Start(t, testcluster.Options{
		Zones: 3, Nodes: 1, Machines: func() []store.Machine { return []store.Machine{fsm.New(), table.Machine{}} },
		Equip: func(_ string, o *node.Options) { o.MetaFS = crampedFS{vfs.Default, full} },
	})
	files := catalog.New(c.Node("a1").Store(), log)
	f, _, err := files.Create(ctx, "home", strings.Repeat("a", 64), &catalog.Settings{})
	require.NoError(t, err)
	update := export.Update{Enabled: new(true), Allow: []export.Rule{{Network: netip.MustParsePrefix("127.0.0.1/32"), Root: true}}}
	require.NoError(t, files.Change(ctx, f, func(s *catalog.Settings) error { return update.Apply(f, s, "us-east-1") }))
	fs := mountAt(t, c, f.NS)
	_, file, err := fs.Create(ctx, &machine.Make{Dir: machine.Root, Name: "f", Type: machine.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
	require.NoError(t, err)
	_, err = file.Write(ctx, []byte("text"), 0)
	require.NoError(t, errors.Join(err, file.Sync(ctx), fs.Close(ctx)))

	full.Store(true)
	for _, name := range c.Names() {
		c.Kill(name)
	}
	for _, name := range c.Names() {
		c.Restart(name)
	}
	c.WaitReady()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	st := c.Node("a1").Store()
	server, err := nfs.Serve(l, nfs.Config{Store: st, Users: iam.New(st, [32]byte{}), Region: "us-east-1", Traffic: &traffic.Counter{}, Clock: time.Now, Logger: log})
	require.NoError(t, err)
	defer server.Close()
	var session *nfsclient.Client
	for range clients.MaxSessions { // they make its record large
		session, err = nfsclient.Connect(ctx, nfsclient.Config{Dial: func(context.Context) (net.Conn, error) { return net.Dial("tcp", l.Addr().String()) }})
		require.NoError(t, err)
		defer session.Abandon()
	}
	root, err := session.Mount(ctx, "home")
	require.NoError(t, err)
	require.Equal(t, nfserr.NoSpc, root.WriteFile(ctx, "new", nil))
	text, err := root.ReadFile(ctx, "f")
	require.NoError(t, err)
	require.Equal(t, "text", string(text))
	require.NoError(t, root.WriteFile(ctx, "f", nil), "truncating")
	require.NoError(t, root.Remove(ctx, "f"))
}
