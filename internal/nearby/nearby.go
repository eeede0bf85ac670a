// Package nearby finds the servers with the shortest round trip from this host.
//
// It times TCP handshakes and sends no data. The kernels at both ends answer and time them, so a
// busy process does not look far away. That a server is near does not mean that it works.
package nearby

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/parallel"
)

const (
	// margin is the least difference that counts. Zones are further apart.
	margin = 200 * time.Microsecond
	// samples is the number of handshakes with a server. The shortest counts.
	samples = 3
	// maxCandidates bounds the servers of one search. They are drawn at random.
	maxCandidates = 16
	// measureTime bounds the handshakes with one server.
	measureTime = time.Second
	// settledFor is the pause between searches for a client that is as near as it has been.
	settledFor = 10 * time.Minute
	// memory is how long a client remembers a shorter round trip, and its moves.
	memory = 6 * time.Hour
	// firstPause follows a move to a server before the next move to it. It doubles up to maxPause.
	firstPause = 2 * time.Minute
	maxPause   = time.Hour
)

// Finder searches for one client. Its zero value is ready, and one goroutine may use it at a time.
type Finder struct {
	// Dial connects to a server; nil: over TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)

	shortest   time.Duration // that was measured lately
	shortestAt time.Time
	settledOn  string // the server in use when a search last found nothing to gain
	settledAt  time.Time
	pauses     map[string]pause
}

// pause keeps a client from a server.
type pause struct {
	began  time.Time
	length time.Duration
}

// Pause keeps a server out of the results for a while, and twice as long each time. Call it with each
// move to a server, so that one that is near but keeps failing costs ever less.
func (f *Finder) Pause(address string) {
	if f.pauses == nil {
		f.pauses = map[string]pause{}
	}
	maps.DeleteFunc(f.pauses, func(_ string, p pause) bool { return time.Since(p.began) > memory })
	f.pauses[address] = pause{time.Now(), min(max(2*f.pauses[address].length, firstPause), maxPause)}
}

func (f *Finder) paused(address string) bool {
	p := f.pauses[address]
	return time.Since(p.began) < p.length
}

// Nearer returns the nearest candidates in random order, if they are clearly nearer than the
// server in use. It takes up to two seconds, and may be called often: unless the client has
// changed its server or has known a nearer one, it measures only every ten minutes.
func (f *Finder) Nearer(ctx context.Context, inUse string, candidates []string) []string {
	candidates = slices.DeleteFunc(slices.Clone(candidates), func(a string) bool { return a == inUse || f.paused(a) })
	if len(candidates) == 0 || inUse == f.settledOn && time.Since(f.settledAt) < settledFor {
		return nil
	}
	own := f.measure(ctx, inUse)
	if own == 0 {
		return nil
	}
	var nearer []string
	shortest := own
	if own > margin {
		nearer, shortest = f.search(ctx, own, candidates)
	}
	if !clearlyShorter(f.shortest, shortest) || time.Since(f.shortestAt) > memory {
		f.shortest = shortest
		f.shortestAt = time.Now()
	}
	f.settledOn = ""
	if !clearlyShorter(f.shortest, own) {
		f.settledOn = inUse
		f.settledAt = time.Now()
	}
	return nearer
}

// search measures some of the candidates, which it shuffles.
func (f *Finder) search(ctx context.Context, own time.Duration, candidates []string) (nearer []string, shortest time.Duration) {
	rand.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
	candidates = candidates[:min(len(candidates), maxCandidates)]
	times := parallel.Map(len(candidates), candidates, func(address string) time.Duration { return f.measure(ctx, address) })
	shortest = own
	for _, t := range times {
		if t != 0 {
			shortest = min(shortest, t)
		}
	}
	for i, t := range times {
		if t != 0 && clearlyShorter(t, own) && !clearlyShorter(shortest, t) {
			nearer = append(nearer, candidates[i])
		}
	}
	return nearer, shortest
}

func clearlyShorter(a, b time.Duration) bool { return a+a/2+margin < b }

// measure returns the round trip to a server, or 0 if it does not respond.
func (f *Finder) measure(ctx context.Context, address string) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, measureTime)
	defer cancel()
	dial := f.Dial
	if dial == nil {
		dial = new(net.Dialer).DialContext
	}
	shortest := measureTime
	for range samples {
		began := time.Now()
		conn, err := dial(ctx, "tcp", address)
		if err != nil {
			return 0
		}
		shortest = min(shortest, handshakeTime(conn, time.Since(began)))
		conn.Close()
	}
	return max(shortest, time.Microsecond)
}

// handshakeTime returns the kernel's measurement for a new connection, or else elapsed, which
// includes name lookups and scheduling.
func handshakeTime(conn net.Conn, elapsed time.Duration) time.Duration {
	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return elapsed
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return elapsed
	}
	_ = raw.Control(func(fd uintptr) { // fails only if the connection is closed
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		if err == nil && info.Rtt > 0 {
			elapsed = time.Duration(info.Rtt) * time.Microsecond
		}
	})
	return elapsed
}
