package nbd

import (
	"context"
	"net"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/store"
)

// A client may give up on a server that it cannot reach, have its requests done by way of
// another, and write over them. What it had sent lies here, or in its machine's buffers,
// and would be carried out when the network is whole again, before the news that the client
// has hung up. No server can tell that it is late, so it hangs up on who is silent: at once
// if something waits here to be carried out late ([Late]), else after [abandonTime]. A client
// that does not write over anything before is safe.
const (
	// probeEvery is how often TCP asks a client that says nothing for a sign of life.
	probeEvery = time.Second
	maxProbes  = 120
	// silentTime is longer than a client is ever silent that is there.
	silentTime = 2500 * time.Millisecond
	// abandonTime is shorter than the 30 seconds after which Linux, if it has several connections,
	// sends a request again through another one.
	abandonTime = 25 * time.Second
)

// errSilent ends the connection of a client that may have gone elsewhere.
var errSilent = &store.Error{Op: "serve nbd", Kind: store.KindCanceled, Hint: "the client was silent for so long that it may have sent its requests elsewhere"}

type connectionKey struct{}

// Late says that the request of a context, a change, has to wait for its volume, until done
// is called.
func Late(ctx context.Context) (done func()) {
	c, ok := ctx.Value(connectionKey{}).(*connection)
	if !ok {
		return func() {}
	}
	c.late.Add(1)
	return func() { c.late.Add(-1) }
}

// leaveIfSilent is called at each beat, so it sees any silence that is long enough.
func (c *connection) leaveIfSilent() {
	limit := abandonTime
	if c.late.Load() > 0 {
		limit = silentTime
	}
	if silence(c.raw) > limit {
		c.cut(errSilent)
	}
}

// limitSilence has the kernel ask for signs of life, and end a connection whose peer has
// not answered for so long.
func limitSilence(conn net.Conn, limit time.Duration) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}
	// Probes go out while nothing else does; the user timeout is for what waits to be
	// acknowledged, and ends the probes too. It fails on closed connections only.
	_ = tcp.SetKeepAliveConfig(net.KeepAliveConfig{Enable: true, Idle: probeEvery, Interval: probeEvery, Count: maxProbes})
	if rc, err := tcp.SyscallConn(); err == nil {
		_ = rc.Control(func(fd uintptr) {
			_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(limit.Milliseconds()))
		})
	}
}

// silence returns for how long nothing has come from the peer, not even an
// acknowledgement. Only TCP knows that; others are on this machine.
func silence(conn net.Conn) (d time.Duration) {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return 0
	}
	if rc, err := tcp.SyscallConn(); err == nil {
		_ = rc.Control(func(fd uintptr) {
			if i, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
				d = time.Duration(min(i.Last_ack_recv, i.Last_data_recv)) * time.Millisecond
			}
		})
	}
	return d
}
