package workload

import (
	"bytes"
	"context"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

const blockSize, blocksPerClient = 4 << 10, 512

// blocks gives each block to one client, and its neighbours to the others: a request that
// is sent again may take effect twice, which only a second writer could tell. A client
// reads over another connection than it writes.
type blocks struct{ writers, readers [clients]*Disk }

// Blocks makes a volume, and clients that read blocks and write them with FUA or a flush.
// Their connections end with the cluster.
func Blocks(ctx context.Context, c *testproc.Cluster, log *history.Log) (*Workload, error) {
	var addresses []string
	for _, n := range c.Nodes() {
		addresses = append(addresses, n.NBD)
	}
	d := &blocks{}
	for i := range clients {
		d.writers[i], d.readers[i] = NewDisk(ctx, resource, 2*i, addresses), NewDisk(ctx, resource, 2*i+1, addresses)
	}
	_, err := c.Nodes()[0].Cairn(ctx, "volume", "create", resource, "--size", "1GiB")
	return &Workload{Name: "nbd", driver: d, log: log}, err
}

func (*blocks) size(history.Value) int { return blockSize }

func (*blocks) adapt(op *history.Op, rng *rand.Rand) {
	op.Key = rng.IntN(1+rng.IntN(blocksPerClient))*clients + op.Client
	if op.Kind == history.Swap {
		op.Kind, op.Expect = history.Write, history.Absent
	}
}

func (d *blocks) do(_ context.Context, op *history.Op) error {
	disk, off := d.writers[op.Client], int64(op.Key)*blockSize
	switch {
	case op.Kind == history.Read:
		b := make([]byte, blockSize)
		err := d.readers[op.Client].Read(b, off)
		if bytes.Count(b, []byte{0}) < blockSize {
			op.Value = identify(d, b)
		}
		return err
	case op.Value == history.Absent:
		return flushed(disk, func() error { return disk.Zero(off, blockSize) })
	case op.Value%2 == 0:
		return flushed(disk, func() error { return disk.Write(content(d, op.Value), off, false) })
	}
	return disk.Write(content(d, op.Value), off, true)
}

// flushed makes a change and flushes it on the same connection: between two, all power
// may have been lost.
func flushed(d *Disk, change func() error) error {
	for {
		if err := change(); err != nil {
			return err
		}
		conn := d.conn
		if err := d.Flush(); err != nil || d.conn == conn {
			return err
		}
	}
}
