package workload

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfsclient"
	"github.com/cairn-storage/cairn/fileapi/nfs/nfserr"
)

const (
	nfsFilesystem = resource + "-nfs"
	// nfsSilence stands for a load balancer's health check: after it a client goes to the next node.
	nfsSilence = 4 * time.Second
	// nfsPatience is how long an operation may take before its outcome counts as unknown.
	nfsPatience = time.Minute
)

// NFS is clients that read, replace, create and remove the same files over NFS. Each keeps its session
// through all faults. [NFS.Mount] must precede their start.
type NFS struct {
	Workload
	mixedSizes
	roots [clients]nfsclient.Node
}

// NewNFS returns the workload.
func NewNFS(log *history.Log) *NFS {
	w := &NFS{Workload: Workload{Name: "nfs", log: log}}
	w.driver = w
	return w
}

// Mount creates and exports a filesystem, and connects the clients.
func (w *NFS) Mount(ctx context.Context, c *testproc.Cluster) error {
	if err := ExportOverNFS(ctx, c, nfsFilesystem); err != nil {
		return err
	}
	nodes := slices.Clone(c.Nodes())
	for i := range w.roots {
		turn := 2 * i
		session, err := nfsclient.Connect(ctx, nfsclient.Config{Host: fmt.Sprint("chaos", i), Timeout: nfsSilence, Dial: func(ctx context.Context) (net.Conn, error) {
			turn++
			return new(net.Dialer).DialContext(ctx, "tcp", nodes[turn%len(nodes)].NFS)
		}})
		if err != nil {
			return fmt.Errorf("connect over NFS: %w", err)
		}
		w.roots[i], err = session.Mount(ctx, nfsFilesystem)
		if err != nil {
			return err
		}
	}
	return nil
}

// ExportOverNFS creates a filesystem, and exports it to all addresses that the cluster's own host can have.
func ExportOverNFS(ctx context.Context, c *testproc.Cluster, name string) error {
	node := c.Nodes()[0]
	if _, err := node.Cairn(ctx, "fs", "create", name); err != nil {
		return err
	}
	_, err := node.Cairn(ctx, "fs", "nfs", "create", name, "--root", "--network", "127.0.0.0/8,10.0.0.0/16")
	return err
}

func (*NFS) adapt(op *history.Op, _ *rand.Rand) { op.Expect = history.Absent }

func (w *NFS) do(ctx context.Context, op *history.Op) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), nfsPatience)
	defer cancel()
	dir, name := w.roots[op.Client], strconv.Itoa(op.Key)
	switch {
	case op.Kind == history.Read:
		b, err := dir.ReadFile(ctx, name)
		if err == nil {
			op.Value = identify(w, b)
		}
		return unless(nfserr.NoEnt, err)
	case op.Value == history.Absent:
		return unless(nfserr.NoEnt, dir.Remove(ctx, name))
	}
	draft := fmt.Sprintf("%d.%d", op.Key, op.Value)
	f, err := dir.Open(ctx, draft, os.O_WRONLY|os.O_CREATE|os.O_EXCL)
	if err != nil {
		return err
	}
	if err := errors.Join(f.WriteAt(ctx, content(w, op.Value), 0), f.Close(ctx)); err != nil {
		return err
	}
	if op.Kind == history.Write {
		return dir.Rename(ctx, draft, dir, name)
	}
	linked := f.Link(ctx, dir, name)
	if err := errors.Join(unless(nfserr.Exist, linked), dir.Remove(ctx, draft)); err != nil {
		return err
	}
	op.Refused = linked != nil
	return nil
}

func unless(expected nfserr.Status, err error) error {
	if errors.Is(err, expected) {
		return nil
	}
	return err
}
