package workload

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/chaos/testproc"
)

// Disk is a volume as an operating system uses it: requests that were not
// answered are sent again over a new connection, to the next node that takes it,
// until they are answered. What was answered is never sent again: an error
// in a reply, ESHUTDOWN too, is an I/O error, as it is for Linux and QEMU.
type Disk struct {
	ctx       context.Context
	name      string
	addresses []string // of NBD listeners; any serves any volume
	next      int
	conn      *nbd.Client
}

const (
	// diskPatience is how long a request may take before it is given up.
	diskPatience = 90 * time.Second
	// redialTime is how long a connection may take to be made.
	redialTime = 5 * time.Second
)

// NewDisk connects when it is used, to addresses[first] at first. It is for one goroutine,
// and tries nothing again once ctx has ended.
func NewDisk(ctx context.Context, name string, first int, addresses []string) *Disk {
	return &Disk{ctx: ctx, name: name, addresses: addresses, next: first}
}

// do carries out one request.
func (d *Disk) do(what string, op func(*nbd.Client) error) error {
	deadline := time.Now().Add(diskPatience)
	for try := 0; ; try++ {
		err := d.connect()
		if err == nil {
			if err = op(d.conn); err == nil {
				return nil
			}
			if !errors.Is(err, nbd.ErrConnection) {
				return fmt.Errorf("%s: %w", what, err)
			}
			_ = d.conn.Close() // it is lost
			d.conn = nil
		}
		if d.ctx.Err() != nil || time.Now().After(deadline) {
			return fmt.Errorf("%s, tried %d times: %w", what, try+1, errors.Join(err, d.ctx.Err()))
		}
		time.Sleep(20 * time.Millisecond)
	}
}

// connect makes sure that there is a connection.
func (d *Disk) connect() (err error) {
	if d.conn != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(d.ctx, redialTime)
	defer cancel()
	address := d.addresses[d.next%len(d.addresses)]
	d.next++
	d.conn, err = nbd.Connect(ctx, "tcp", address, d.name)
	if err != nil {
		d.conn = nil
		return fmt.Errorf("at %s: %w", address, err)
	}
	return nil
}

// Size returns the volume's size in bytes when the connection was made.
func (d *Disk) Size() (size int64, err error) {
	err = d.do("size", func(c *nbd.Client) error { size = c.Size(); return nil })
	return size, err
}

// Read fills p with the bytes at off.
func (d *Disk) Read(p []byte, off int64) error {
	return d.do(fmt.Sprintf("read %d at %d", len(p), off), func(c *nbd.Client) error { return c.Read(p, off) })
}

// Write writes p at off; with fua it is durable on return.
func (d *Disk) Write(p []byte, off int64, fua bool) error {
	return d.do(fmt.Sprintf("write %d at %d", len(p), off), func(c *nbd.Client) error { return c.Write(p, off, fua) })
}

// Zero makes n bytes at off read as zeros.
func (d *Disk) Zero(off int64, n int) error {
	return d.do(fmt.Sprintf("zero %d at %d", n, off), func(c *nbd.Client) error { return c.Zero(off, n) })
}

// Trim says that n bytes at off are no longer needed.
func (d *Disk) Trim(off int64, n int) error {
	return d.do(fmt.Sprintf("trim %d at %d", n, off), func(c *nbd.Client) error { return c.Trim(off, n) })
}

// Flush makes durable what was answered before.
func (d *Disk) Flush() error { return d.do("flush", (*nbd.Client).Flush) }

// Close ends the connection.
func (d *Disk) Close() {
	if d.conn != nil {
		_ = d.conn.Close()
		d.conn = nil
	}
}

// WithVolume calls use with a new connection to a volume through a node.
func WithVolume(ctx context.Context, through *testproc.Node, name string, use func(*nbd.Client) error) error {
	c, err := nbd.Connect(ctx, "tcp", through.NBD, name)
	if err != nil {
		return err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { _ = c.Close() })() // ends a request that hangs
	return use(c)
}
