package node

import (
	"context"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/store"
)

// auditLog keeps the actions of rejected attempts.
type auditLog struct {
	mu     sync.Mutex
	failed []string
}

func (l *auditLog) record(_ context.Context, r Rejection) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if r.Err != nil {
		l.failed = append(l.failed, r.Action)
	}
}

func (l *auditLog) has(name string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Contains(l.failed, name)
}

// processes is a cluster whose nodes talk over loopback.
type processes struct {
	t     *testing.T
	dir   string
	cfgs  []*config.Config
	nodes []*Node
	stops []func()
	token string
	audit auditLog
}

func startProcesses(t *testing.T, names ...string) *processes {
	return startProcessesWith(t, func(*config.Config) {}, names...)
}

func startProcessesWith(t *testing.T, change func(*config.Config), names ...string) *processes {
	c := &processes{t: t, dir: t.TempDir(), nodes: make([]*Node, len(names)), stops: make([]func(), len(names))}
	for i, name := range names {
		cfg := configOf(t, c.dir, name, name[:1])
		cfg.Expect, cfg.MetaGroups = len(names), 1
		change(cfg)
		c.cfgs = append(c.cfgs, cfg)
		if i == 0 {
			require.NoError(t, Found(cfg))
		} else {
			require.NoError(t, Join(t.Context(), cfg, c.token))
		}
		c.start(i)
		var err error
		c.token, err = c.nodes[0].Token(time.Hour)
		require.NoError(t, err)
	}
	c.settle()
	return c
}

func (c *processes) start(i int) {
	c.nodes[i], _, c.stops[i] = serve(c.t, c.cfgs[i], time.Now)
	c.nodes[i].AuditTo(c.t.Context(), c.audit.record)
}

func (c *processes) settle() {
	for _, n := range c.nodes {
		await(c.t, n.Ready())
	}
	require.Eventually(c.t, func() bool { return Settled(c.nodes) }, time.Minute, 20*time.Millisecond)
}

// copyOf copies the directory of a node, which is restarted for that, and gives the copy another address.
func (c *processes) copyOf(i int) *config.Config {
	cfg := configOf(c.t, c.t.TempDir(), c.cfgs[i].Name, c.cfgs[i].Zone)
	c.stops[i]()
	require.NoError(c.t, os.CopyFS(cfg.Dir, os.DirFS(c.cfgs[i].Dir)))
	c.start(i)
	c.settle()
	return cfg
}

// rejected runs a node that must give up before it is ready, and returns why it did.
func rejected(t *testing.T, cfg *config.Config) error {
	id, err := LoadIdentity(cfg.Dir)
	require.NoError(t, err)
	creds, err := pki.NewCredentials([]byte(id.CACert), []byte(id.Cert), []byte(id.Key), time.Now)
	require.NoError(t, err)
	l, err := net.Listen("tcp", cfg.Listen)
	require.NoError(t, err)
	f, fatal := fabric.NewGRPC(id.Node, creds.TLS()), make(chan error, 1)
	defer f.Close()
	n, err := Open(cfg, Options{Fabric: f, Logger: slog.New(slog.DiscardHandler), Credentials: creds, OnFatal: func(err error) {
		select {
		case fatal <- err:
		default:
		}
	}})
	require.NoError(t, err)
	defer n.Kill()
	go func() { _ = f.Serve(l) }() // ends with the fabric
	select {
	case err = <-fatal:
	case <-n.Ready():
	case <-time.After(time.Minute):
	}
	return err
}

func TestCloneOfARunningNodeIsRejected(t *testing.T) {
	for _, names := range [][]string{{"a1"}, {"a1", "b1", "c1"}} {
		c, last := startProcesses(t, names...), len(names)-1
		clone := c.copyOf(last)
		for _, advertise := range []string{clone.Listen, c.cfgs[last].Advertise}[:min(len(names), 2)] {
			clone.Advertise = advertise
			err := rejected(t, clone)
			require.Equal(t, store.KindConflict, store.KindOf(err), "%v", err)
			require.ErrorContains(t, err, names[last]+" is already running at "+c.cfgs[last].Advertise)
		}
		require.True(t, c.audit.has("StartNode"))
		require.NoError(t, c.nodes[last].Root().Sync(t.Context()))
		require.Equal(t, c.cfgs[last].Advertise, c.nodes[last].Root().View().NodeNamed(names[last]).Addr)
		require.False(t, c.nodes[last].guard.excluded())
	}
}

func TestNameAndDiskOfARunningNodeAreRejected(t *testing.T) {
	c := startProcesses(t, "a1", "b1", "c1")
	for _, name := range []string{"a1", "b1"} {
		cfg := configOf(t, t.TempDir(), name, name[:1])
		require.ErrorContains(t, Join(t.Context(), cfg, c.token), "the name "+name+" is taken")
		require.NoDirExists(t, cfg.Dir)
	}
	cfg := configOf(t, c.dir, "b2", "b")
	cfg.Disks = c.cfgs[1].Disks
	require.ErrorContains(t, Join(t.Context(), cfg, c.token), "in use by node b1")
	require.True(t, c.audit.has("JoinNode"))
	require.Len(t, c.nodes[0].Root().View().Nodes(), 3)

	c.stops[1]()
	c.cfgs[1] = configOf(t, t.TempDir(), "b1", "b")
	require.NoError(t, Join(t.Context(), c.cfgs[1], c.token), "the name of a node that is stopped may be taken")
}

func TestNodeMovesToAnotherAddress(t *testing.T) {
	c := startProcesses(t, "a1", "b1", "c1")
	before := c.nodes[1].id.Incarnation
	c.stops[1]()
	c.cfgs[1] = configOf(t, c.dir, "b1", "b")
	c.start(1)
	c.settle()
	row := c.nodes[1].Root().View().NodeNamed("b1")
	require.Equal(t, c.cfgs[1].Advertise, row.Addr)
	require.Equal(t, before[:], row.Incarnation)
	require.False(t, c.audit.has("StartNode"))
}

func TestUnmountedMetadataIsNotReplaced(t *testing.T) {
	c := startProcesses(t, "a1")
	c.stops[0]()
	require.NoError(t, c.nodes[0].stored.amend(func(id *Identity) { id.MetaMounted = true }))
	require.NoError(t, os.RemoveAll(metaDir(c.cfgs[0])))
	_, err := Open(c.cfgs[0], Options{Fabric: fabric.NewNetwork().Join(1), Logger: slog.New(slog.DiscardHandler)})
	require.ErrorContains(t, err, "no longer mounted")
	require.NoDirExists(t, metaDir(c.cfgs[0]))
}
