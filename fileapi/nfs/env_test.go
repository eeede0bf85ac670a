package nfs

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/table"
	"github.com/cairn-storage/cairn/fileapi/catalog"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/fileapi/nfs/clients"
	"github.com/cairn-storage/cairn/fileapi/nfs/export"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/traffic"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

const region = "us-east-1"

var (
	ctx     = context.Background()
	network = netip.MustParsePrefix("10.0.0.0/24")
	proxy   = netip.MustParsePrefix("10.9.9.9/32")
)

// must returns a value, and fails the test by a panic if there is an error.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// failure returns only the error.
func failure[T any](_ T, err error) error { return err }

// env is two nodes on one store, and the filesystem "home", which is exported to network.
type env struct {
	t     testing.TB
	mem   *memstore.Store
	files *catalog.Catalog
	fs    *catalog.Filesystem
	rows  *machine.Client
	nodes [2]*node
	audit recorder
}

// bubble runs a test in virtual time.
func bubble(t *testing.T, f func(t *testing.T, e *env)) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(26 * 365 * 24 * time.Hour) // no blob is from before 2020
		arena.CheckLeaks(t)
		f(t, newEnv(t))
	})
}

func newEnv(t testing.TB) *env {
	e := &env{t: t, mem: memstore.New(fsm.New(), table.Machine{})}
	log := slog.New(slog.NewTextHandler(failOnWrite{t}, &slog.HandlerOptions{Level: slog.LevelError}))
	e.files = catalog.New(e.mem, log)
	e.fs = e.create("home")
	e.rows = e.files.Rows(e.fs)
	e.allow(export.Rule{Network: network, Root: true})
	t.Cleanup(func() { require.NoError(t, e.mem.Audit()) })
	for i := range e.nodes {
		n := &node{Store: e.mem, listener: listener{make(chan net.Conn), make(chan struct{})}}
		n.server = must(Serve(n.listener, Config{
			Store: n, Users: iam.New(e.mem, [32]byte{1}), Audit: &e.audit, Region: region, Key: [32]byte{1},
			Proxies: []netip.Prefix{proxy}, Traffic: &traffic.Counter{}, Clock: time.Now, Logger: log,
		}))
		e.nodes[i] = n
		t.Cleanup(func() { require.NoError(t, n.server.Close()) })
	}
	return e
}

type failOnWrite struct{ t testing.TB }

func (w failOnWrite) Write(p []byte) (int, error) {
	w.t.Errorf("the server logged: %s", p)
	return len(p), nil
}

func (e *env) create(name string) *catalog.Filesystem {
	f, _, err := e.files.Create(ctx, name, strings.Repeat("a", 64), &catalog.Settings{})
	require.NoError(e.t, err)
	return f
}

func (e *env) change(f func(*catalog.Settings)) {
	require.NoError(e.t, e.files.Change(ctx, e.fs, func(s *catalog.Settings) error {
		f(s)
		return nil
	}))
}

func (e *env) update(f *catalog.Filesystem, u export.Update) error {
	return e.files.Change(ctx, f, func(s *catalog.Settings) error { return u.Apply(f, s, region) })
}

func (e *env) allow(rules ...export.Rule) {
	require.NoError(e.t, e.update(e.fs, export.Update{Enabled: new(true), Allow: rules}))
}

// config describes a client at an address, which reaches the nodes in turn.
func (e *env) config(address string) nfsclient.Config {
	var dials atomic.Int64
	return nfsclient.Config{Host: "host", Dial: func(context.Context) (net.Conn, error) {
		return e.nodes[(dials.Add(1)-1)%2].listener.dial(address), nil
	}}
}

func (e *env) connect(address string) *nfsclient.Client {
	return must(nfsclient.Connect(ctx, e.config(address)))
}

// mount returns the root of "home" for a new client, which begins on the first node.
func (e *env) mount(address string) nfsclient.Node {
	return must(e.connect(address).Mount(ctx, "home"))
}

// fuse returns the client that `cairn mount` runs.
func (e *env) fuse() *mount.FS {
	m := must(mount.Open(ctx, mount.Config{
		Store: e.mem, FS: e.fs.NS, WriteBehind: true, Host: "fuse", Logger: slog.New(slog.DiscardHandler), Memory: 24 << 20, Ahead: 8 << 20,
	}))
	e.t.Cleanup(func() { require.NoError(e.t, m.Close(ctx)) })
	return m
}

// idle lets time pass, in which clients renew their leases as Linux does.
func (e *env) idle(d time.Duration, alive ...nfsclient.Node) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(clients.LeaseTime * 2 / 3)
		for _, n := range alive {
			require.NoError(e.t, n.Client.Do(ctx))
		}
	}
}

func inode(n nfsclient.Node) machine.Ino { return machine.Ino(must(n.Stat(ctx)).FileID) }

func pattern(size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(b)
	return b
}

// node is a server with its view of the store.
type node struct {
	*memstore.Store
	listener listener
	server   *Server
	cut      atomic.Bool                // from the other nodes
	full     atomic.Bool                // blobs are refused
	noTable  atomic.Bool                // the group of the client records is away
	lagging  atomic.Pointer[store.Name] // what its copy of the registry still has
	crowded  atomic.Bool                // all sessions hold as much as they may
	maps     atomic.Int64               // counts the queries of reads
	commands atomic.Int64
	delay    atomic.Int64 // of the next named command, which then arrives whatever has happened, or of the reply to such a query
}

func (n *node) reach(ctx context.Context, ns store.NS) error {
	if n.cut.Load() || n.noTable.Load() && ns.Kind() != store.KindFile {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (n *node) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	if err := n.reach(ctx, ns); err != nil {
		return nil, err
	}
	if _, op := machine.OpenMessage(query); op == machine.QueryHoldings && n.crowded.Load() {
		return machine.Encode(&machine.Holdings{Open: clients.MaxHeld - 1, Locked: 1}), nil
	}
	if _, op := machine.OpenMessage(query); op == machine.QueryNFSMap {
		n.maps.Add(1)
		defer time.Sleep(time.Duration(n.delay.Swap(0)))
	}
	return n.Store.Ask(ctx, ns, key, query)
}

func (n *node) Do(ctx context.Context, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := n.reach(ctx, ns); err != nil {
		return nil, err
	}
	return n.Store.Do(ctx, ns, key, cmd, placed...)
}

func (n *node) Lookup(ctx context.Context, kind store.NameKind, name string) (store.Name, error) {
	if old := n.lagging.Load(); old != nil && old.Name == name {
		return *old, nil
	}
	return n.Store.Lookup(ctx, kind, name)
}

func (n *node) DoNamed(ctx context.Context, name store.CommandName, ns store.NS, key, cmd []byte, placed ...store.Placed) ([]byte, error) {
	if err := n.reach(ctx, ns); err != nil {
		return nil, err
	}
	n.commands.Add(1)
	time.Sleep(time.Duration(n.delay.Swap(0)))
	return n.Store.DoNamed(context.WithoutCancel(ctx), name, ns, key, cmd, placed...)
}

func (n *node) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	if n.full.Load() {
		return store.Placed{}, &store.Error{Kind: store.KindNoSpace}
	}
	return n.Store.Put(ctx, owner, class, payload)
}

// listener accepts connections in memory.
type listener struct {
	conns  chan net.Conn
	closed chan struct{}
}

func (l listener) dial(from string) net.Conn {
	near, far := net.Pipe()
	l.conns <- pipe{far, from}
	return pipe{Conn: near}
}

func (l listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l listener) Close() error {
	close(l.closed)
	return nil
}

func (listener) Addr() net.Addr { return &net.TCPAddr{} }

type pipe struct {
	net.Conn
	peer string
}

func (p pipe) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(p.peer)} }

func (p pipe) Write(b []byte) (int, error) {
	if len(b) == 0 { // a pipe would wait for a reader
		return 0, nil
	}
	return p.Conn.Write(b)
}

// recorder keeps the client and the error code of each audit event.
type recorder struct {
	mu     sync.Mutex
	events []string
}

func (r *recorder) Record(_ context.Context, c *audit.Call) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, fmt.Sprint(c.Remote, " allowed=", c.ErrorCode == ""))
}

func (*recorder) Watches(string) bool { return false }
