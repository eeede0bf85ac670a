package journal

import (
	"context"
	"encoding/binary"
	"fmt"
	"log/slog"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/pki"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var bg = context.Background()

// cell is nodes with disks, in zones, as a client on node 1 sees them.
type cell struct {
	view *root.View
	live *root.Live
	rows []*pb.Row
	disk map[uint32]*pb.DiskBeat
	node map[uint32]*pb.NodeLiveness
}

func newCell() *cell {
	return &cell{view: root.NewView(), live: &root.Live{}, disk: map[uint32]*pb.DiskBeat{}, node: map[uint32]*pb.NodeLiveness{}}
}

func rowKey(col byte, n uint32) []byte { return binary.BigEndian.AppendUint32([]byte{col}, n) }

// add adds a node that is up, with disks that have a journal.
func (c *cell) add(zone string, node uint32, disks ...uint32) {
	c.rows = append(c.rows, &pb.Row{Key: rowKey('N', node), Value: root.EncodeRow(&pb.NodeRow{Id: node, Name: fmt.Sprint("n", node), Zone: zone})})
	c.node[node] = &pb.NodeLiveness{Node: node}
	for _, d := range disks {
		c.rows = append(c.rows, &pb.Row{Key: rowKey('D', d), Value: root.EncodeRow(&pb.DiskRow{Id: d, Node: node, Bytes: 1 << 40})})
		c.disk[d] = &pb.DiskBeat{Disk: d, Journal: &pb.JournalBeat{}}
	}
}

// publish shows the client how things are.
func (c *cell) publish(t testing.TB) {
	epoch, _ := c.view.Epoch()
	require.NoError(t, c.view.Update(c.rows, epoch+1, true))
	r := &pb.HeartbeatReply{}
	for _, n := range c.node {
		r.Nodes = append(r.Nodes, n)
	}
	for _, d := range c.disk {
		r.Disks = append(r.Disks, d)
	}
	c.live.Set(r, time.Now())
}

// serveDisk makes a disk with a number, and a server that has its journal.
func serveDisk(t testing.TB, f fabric.Fabric, id placement.DiskID) *Server {
	dir := filepath.Join(t.TempDir(), "disk")
	require.NoError(t, disk.Format(dir, disk.Identity{UUID: [16]byte{byte(id)}}))
	d, err := disk.Open(dir, disk.Options{})
	require.NoError(t, err)
	s := NewServer(f, vfs.NewMem(), "journals", slog.New(slog.DiscardHandler))
	require.NoError(t, s.Add(d))
	require.NoError(t, d.Adopt([16]byte{1}, id))
	t.Cleanup(func() {
		require.NoError(t, s.Close(true))
		require.NoError(t, d.Close())
	})
	return s
}

// fabrics connects n nodes by connections, or within the process.
func fabrics(t testing.TB, n int, remote bool) (out []fabric.Fabric) {
	if !remote {
		network := fabric.NewNetwork()
		for i := range n {
			f := network.Join(placement.NodeID(i + 1))
			t.Cleanup(f.Close)
			out = append(out, f)
		}
		return out
	}
	ca, err := pki.NewCA(time.Now())
	require.NoError(t, err)
	addrs := map[placement.NodeID]string{}
	for i := range n {
		id := placement.NodeID(i + 1)
		l, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		key, pem, err := pki.NewKey()
		require.NoError(t, err)
		pub, err := pki.PublicKey(key)
		require.NoError(t, err)
		cert, err := ca.SignNode(id, pub, time.Now())
		require.NoError(t, err)
		creds, err := pki.NewCredentials(ca.CertPEM, cert, pem, time.Now)
		require.NoError(t, err)
		f := fabric.NewGRPC(id, creds.TLS())
		done := make(chan struct{})
		go func() { defer close(done); _ = f.Serve(l) }() // ends with Close
		t.Cleanup(func() { f.Close(); <-done })
		addrs[id], out = l.Addr().String(), append(out, f)
	}
	for _, f := range out {
		for id, addr := range addrs {
			f.SetPeer(id, addr)
		}
	}
	return out
}

// journals returns the client of node 1 of three nodes in three zones, each with a
// disk that has the node's number.
func journals(t testing.TB, remote bool) *Client {
	c := newCell()
	all := fabrics(t, 3, remote)
	for i, f := range all {
		id := uint32(i + 1)
		serveDisk(t, f, placement.DiskID(id))
		c.add(string(rune('a'+i)), id, id)
	}
	c.publish(t)
	return NewClient(all[0], c.view, c.live)
}
