package fabric

import (
	"context"
	"net"
	"os"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

const (
	// The reserve takes a sixteenth of the process's descriptors, up to maxReserve. Each peer
	// needs at most twelve.
	reserveShare = 16
	maxReserve   = 256
	// starvedFor is how long a connection that found no descriptor is remembered. Peers try again
	// more often than that.
	starvedFor = 5 * time.Second
	// acceptPause is the longest time between two attempts to accept without a descriptor.
	acceptPause = 100 * time.Millisecond
)

// reserve holds descriptors for gRPC connections between nodes, so that a process whose clients
// and files have taken all others still talks to its cluster. Streams are optional and get none.
type reserve struct {
	mu      sync.Mutex
	size    int
	spare   []*os.File
	lent    int
	starved time.Time // when a connection last found the reserve empty
}

func newReserve() *reserve {
	r := &reserve{size: min(diskfs.DescriptorLimit()/reserveShare, maxReserve)}
	r.refill()
	return r
}

// refill replaces the descriptors that are neither spare nor lent, as far as it can.
func (r *reserve) refill() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.spare)+r.lent < r.size {
		f, err := os.Open(os.DevNull)
		if err != nil {
			return
		}
		r.spare = append(r.spare, f)
	}
}

// lend frees one descriptor, and reports whether it had one. The caller must call giveBack then.
func (r *reserve) lend() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	last := len(r.spare) - 1
	if last < 0 {
		r.starved = time.Now()
		return false
	}
	_ = r.spare[last].Close() // nothing was written
	r.spare = r.spare[:last]
	r.lent++
	return true
}

func (r *reserve) giveBack() {
	r.mu.Lock()
	r.lent--
	r.mu.Unlock()
	r.refill()
}

func (r *reserve) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, f := range r.spare {
		_ = f.Close() // nothing was written
	}
	r.spare = nil
	r.size = 0
}

// borrow calls connect with a descriptor of the reserve. Another goroutine may take the freed
// descriptor first, so it tries until the reserve is empty, and then returns shortage.
func (r *reserve) borrow(connect func() (net.Conn, error), shortage error) (net.Conn, error) {
	for r.lend() {
		conn, err := connect()
		if err == nil {
			return &borrowedConn{Conn: conn, giveBack: sync.OnceFunc(r.giveBack)}, nil
		}
		defer r.giveBack() // not yet, or a descriptor that is of no use would be lent again
		if !diskfs.OutOfDescriptors(err) {
			return nil, err
		}
	}
	return nil, shortage
}

// dial connects to another node.
func (r *reserve) dial(ctx context.Context, addr string) (net.Conn, error) {
	connect := func() (net.Conn, error) { return new(net.Dialer).DialContext(ctx, "tcp", addr) }
	r.refill()
	conn, err := connect()
	if diskfs.OutOfDescriptors(err) {
		return r.borrow(connect, err)
	}
	return conn, err
}

// borrowedConn is a connection whose descriptor returns to the reserve.
type borrowedConn struct {
	net.Conn
	giveBack func()
}

func (c *borrowedConn) Close() error {
	defer c.giveBack()
	return c.Conn.Close()
}

// reservedListener accepts with the help of a reserve.
type reservedListener struct {
	net.Listener
	reserve *reserve
}

func (l reservedListener) Accept() (net.Conn, error) {
	for {
		l.reserve.refill()
		conn, err := l.Listener.Accept()
		if !diskfs.OutOfDescriptors(err) {
			return conn, err
		}
		// Accept also fails if nobody is calling. A descriptor that was freed then would go to others.
		if !l.awaitCaller() {
			continue
		}
		conn, err = l.reserve.borrow(l.Listener.Accept, err)
		if !diskfs.OutOfDescriptors(err) {
			return conn, err
		}
		time.Sleep(acceptPause)
	}
}

// awaitCaller waits up to acceptPause for a connection to accept. It returns true if it cannot tell.
func (l reservedListener) awaitCaller() bool {
	socket, ok := l.Listener.(syscall.Conn)
	if !ok {
		return true
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return true
	}
	ready := 0
	_ = raw.Control(func(fd uintptr) { // the next Accept reports a closed listener
		ready, err = unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, int(acceptPause.Milliseconds()))
	})
	return ready > 0 || err != nil && err != unix.EINTR
}

// Starved reports whether a connection to or from another node has just failed for lack of
// descriptors, with the reserve used up.
func (f *GRPC) Starved() bool {
	f.reserve.mu.Lock()
	defer f.reserve.mu.Unlock()
	return time.Since(f.reserve.starved) < starvedFor
}

// Starved is [GRPC.Starved] for any fabric. The silence of other nodes proves nothing while it is true.
func Starved(f Fabric) bool {
	s, ok := f.(interface{ Starved() bool })
	return ok && s.Starved()
}
