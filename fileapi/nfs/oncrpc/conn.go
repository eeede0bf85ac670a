package oncrpc

import (
	"bufio"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"runtime/debug"
	"sync"
	"time"
)

const (
	// LastFragment marks the length of a record's last fragment.
	LastFragment = 1 << 31
	// maxSkipped is the largest oversized record that is answered. Beyond it the peer is taken
	// to speak another protocol.
	maxSkipped = 16 << 20
)

// conn is a client's connection. One goroutine reads from it.
type conn struct {
	cfg     *Config
	workers workers
	socket  net.Conn
	in      *bufio.Reader
	address netip.Addr
	share   *share
	hangUp  context.CancelCauseFunc
	known   bool          // see [Config.Known]
	first   chan struct{} // has an element while a call runs outside the pool
	writing sync.Mutex
}

// run returns when the connection and all its calls have ended.
func (c *conn) run(ctx context.Context) {
	var calls sync.WaitGroup
	defer calls.Wait()
	shared := c.cfg.NewShared()
	for {
		call := &Call{Address: c.address, Shared: shared, HangUp: c.hangUp, charge: charge{share: c.share}}
		if err := c.receive(ctx, call); err != nil {
			call.finish()
			c.hangUp(err)
			return
		}
		calls.Add(1)
		c.workers.start(func() {
			defer calls.Done()
			defer call.finish()
			if err := c.answer(ctx, call); err != nil {
				c.hangUp(err)
			}
		})
	}
}

// receive reads the next record. Of an oversized one it keeps the first MaxRecord bytes.
func (c *conn) receive(ctx context.Context, call *Call) error {
	if err := c.socket.SetReadDeadline(time.Now().Add(idleTime)); err != nil {
		return err
	}
	size, last, err := c.fragment(call)
	if err != nil {
		return err
	}
	room := MaxRecord
	if last {
		room = min(size, MaxRecord)
	}
	if room > SmallRecord && !c.isKnown(ctx) {
		room = SmallRecord
	}
	if err := c.admit(ctx, call); err != nil {
		return err
	}
	if err := call.allocate(ctx, room); err != nil {
		return err
	}
	if err := c.socket.SetReadDeadline(time.Now().Add(transferTime)); err != nil {
		return err
	}
	for filled := 0; ; {
		kept := min(size, room-filled)
		if _, err := io.ReadFull(c.in, call.record[filled:filled+kept]); err != nil {
			return err
		}
		filled += kept
		call.Args.Rest = call.record[:filled]
		if _, err := c.in.Discard(size - kept); err != nil || last {
			return err
		}
		size, last, err = c.fragment(call)
		if err != nil {
			return err
		}
	}
}

// admit waits until another call may run. One at a time always may, so that clients who fill the pool with
// waiting calls stop neither other clients nor health checks.
func (c *conn) admit(ctx context.Context, call *Call) error {
	if len(c.first) > 0 && c.isKnown(ctx) && call.charge.tryTake(smallCalls, callBytes) {
		return nil
	}
	select {
	case c.first <- struct{}{}:
		call.Defer(func() { <-c.first })
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (c *conn) isKnown(ctx context.Context) bool {
	c.known = c.known || c.cfg.Known(ctx, c.address)
	return c.known
}

// fragment reads the header of a fragment, and adds its size to the call's.
func (c *conn) fragment(call *Call) (size int, last bool, err error) {
	var header [4]byte
	if _, err := io.ReadFull(c.in, header[:]); err != nil {
		return 0, false, err
	}
	word := binary.BigEndian.Uint32(header[:])
	size = int(word &^ LastFragment)
	call.Size += size
	if call.Size > maxSkipped {
		return 0, false, fmt.Errorf("a record of %d bytes", call.Size)
	}
	return size, word&LastFragment != 0, nil
}

func (c *conn) answer(ctx context.Context, call *Call) (err error) {
	defer func() {
		if p := recover(); p != nil { // as in net/http, a bug costs the connection and not the node
			c.cfg.Logger.Error("panic in an RPC call", "client", c.address, "panic", p, "stack", string(debug.Stack()))
			err = errors.New("panic")
		}
	}()
	header := call.Reply.Reserve()
	if err := dispatch(ctx, c.cfg, call); err != nil {
		return err
	}
	call.ReleaseArgs()
	call.Reply.Set(header, LastFragment|uint32(call.Reply.Len()-4))
	return c.send(call.Reply.Parts())
}

func (c *conn) send(record net.Buffers) error {
	c.writing.Lock()
	defer c.writing.Unlock()
	if err := c.socket.SetWriteDeadline(time.Now().Add(transferTime)); err != nil {
		return err
	}
	_, err := record.WriteTo(c.socket)
	return err
}
