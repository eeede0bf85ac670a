package e2e

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/chaos/workload"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
)

// nodeFault is a way to lose a node, and to get it back.
type nodeFault struct {
	name         string
	inject, heal func(*testproc.Node) error
}

func nodeFaults(t *testing.T, c *testproc.Cluster) []nodeFault {
	kill := func(n *testproc.Node) error {
		n.Kill()
		return nil
	}
	bothWays := func(change func(from, to *testproc.Node) error) func(*testproc.Node) error {
		return func(n *testproc.Node) (err error) {
			for _, other := range c.Nodes() {
				if other != n {
					err = errors.Join(err, change(n, other), change(other, n))
				}
			}
			return err
		}
	}
	return []nodeFault{
		{"frozen", (*testproc.Node).Pause, (*testproc.Node).Resume},
		{"killed", kill, func(n *testproc.Node) error { return errors.Join(n.Start(), n.WaitReady(t.Context())) }},
		{"partitioned", bothWays((*testproc.Node).Cut), bothWays((*testproc.Node).Mend)},
	}
}

// balancer sends all NFS clients to one node.
type balancer struct {
	mu    sync.Mutex
	to    *testproc.Node
	conns []net.Conn
}

func (b *balancer) dial(ctx context.Context) (net.Conn, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", b.to.NFS)
	if err == nil {
		b.conns = append(b.conns, conn)
	}
	return conn, err
}

func (b *balancer) switchTo(n *testproc.Node) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, conn := range b.conns {
		_ = conn.Close()
	}
	b.to, b.conns = n, nil
}

// countUnderLock increases the number in a file, and changes names in ways that fail if they run twice.
func countUnderLock(ctx context.Context, root nfsclient.Node, f *nfsclient.File, count *atomic.Int64) error {
	err := f.LockBlocking(ctx)
	if errors.Is(err, nfserr.Denied) {
		return nil
	}
	if err != nil {
		return err
	}
	content := func(n int64) []byte { return bytes.Repeat(binary.BigEndian.AppendUint64(nil, uint64(n)), 4096) }
	got, n := content(0), count.Load()
	if _, err := f.ReadAt(ctx, got, 0); err != nil || !bytes.Equal(got, content(n)) {
		return errors.Join(fmt.Errorf("the counter begins with %x, and should be %d", got[:8], n), err)
	}
	_, err = root.Mkdir(ctx, "made", 0o755)
	err = errors.Join(err, f.WriteAt(ctx, content(n+1), 0), root.Rename(ctx, "made", root, "moved"), root.Remove(ctx, "moved"))
	count.Add(1)
	return errors.Join(err, f.Unlock(ctx))
}

// NFS clients compete for a lock while the node that serves them, which is a whole zone, fails in each way.
func TestNFSFailover(t *testing.T) {
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1, Network: *long})
	ctx, nodes := t.Context(), c.Nodes()
	require.NoError(t, workload.ExportOverNFS(ctx, c, "home"))
	b := &balancer{to: nodes[0]}
	var count atomic.Int64
	var enough atomic.Bool
	workers, failed := errgroup.WithContext(ctx)
	for i := range 3 {
		session, err := nfsclient.Connect(ctx, nfsclient.Config{Host: fmt.Sprint("host", i), Slots: 4, Dial: b.dial})
		require.NoError(t, err)
		root, err := session.Mount(ctx, "home")
		require.NoError(t, err)
		f, err := root.Open(ctx, "counter", os.O_RDWR|os.O_CREATE)
		require.NoError(t, err)
		workers.Go(func() (err error) {
			for err == nil && !enough.Load() {
				err = countUnderLock(failed, root, f, &count)
			}
			return err
		})
	}
	awaitProgress := func() {
		goal := count.Load() + 5
		require.Eventually(t, func() bool { return count.Load() >= goal || failed.Err() != nil }, 3*time.Minute, 10*time.Millisecond)
	}
	awaitProgress()
	for want, args := range map[string][]string{"nfs4.1": {"fs", "sessions", "home"}, "mount -t nfs4": {"fs", "show", "home"}, "10.0.0.0/16": {"fs", "nfs", "list"}} {
		out, err := nodes[0].Cairn(ctx, args...)
		require.NoError(t, err)
		require.Contains(t, string(out), want)
	}
	faults := nodeFaults(t, c)
	if !*long { // a partition needs a network namespace
		faults = faults[:2]
	}
	for i, fault := range faults {
		began := time.Now()
		require.NoError(t, fault.inject(nodes[i]))
		time.Sleep(200 * time.Millisecond) // requests get stuck there
		b.switchTo(nodes[(i+1)%len(nodes)])
		awaitProgress()
		t.Logf("%s: the clients went on within %v", fault.name, time.Since(began).Round(100*time.Millisecond))
		require.NoError(t, fault.heal(nodes[i]))
		awaitProgress()
	}
	enough.Store(true)
	require.NoError(t, workers.Wait())
}

// requireNFS writes and reads a file of the export "home", from a sandbox.
func (s *sandbox) requireNFS(t *testing.T, address string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	session, err := nfsclient.Connect(ctx, nfsclient.Config{Host: address, Dial: func(ctx context.Context) (net.Conn, error) { return s.dial(ctx, address) }})
	require.NoError(t, err)
	root, err := session.Mount(ctx, "home")
	require.NoError(t, err)
	require.NoError(t, root.WriteFile(ctx, "over-nfs", []byte(address)))
	text, err := root.ReadFile(ctx, "over-nfs")
	require.NoError(t, errors.Join(err, session.Close(ctx)))
	require.Equal(t, address, string(text))
}

// dial connects to an ip:port from the sandbox's network namespace.
func (s *sandbox) dial(ctx context.Context, address string) (net.Conn, error) {
	namespace, err := os.Open("/proc/" + s.pid + "/ns/net")
	if err != nil {
		return nil, err
	}
	defer namespace.Close()

	var conn net.Conn
	var thread errgroup.Group
	thread.Go(func() (err error) {
		runtime.LockOSThread() // never unlocked, so no other goroutine runs in the namespace
		if err := unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNET); err != nil {
			return os.NewSyscallError("setns", err)
		}
		conn, err = new(net.Dialer).DialContext(ctx, "tcp", address)
		return err
	})
	err = thread.Wait()
	return conn, err
}
