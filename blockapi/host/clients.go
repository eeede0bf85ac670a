package host

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/rollcall"
)

// Client is a connection over which somebody uses a volume.
type Client struct {
	Host      string // that reservations know it by, see [Host.Exports]
	Address   string // of its other end
	Principal string // who its certificate stands for; empty without one
	Since     time.Time

	id         uint64  // of the host
	attachment uint64  // that it came under, see [attached]
	reverted   *uint64 // [machine.Volume.Reverted] when it connected; nil: it is no connection
	cut        func()  // ends the connection; nil: it is none
}

// Presence is a process that runs, with those who use a volume through it.
type Presence struct {
	Process string // [store.Peers.Self]
	Address string // where it serves volumes over NBD; empty: nowhere
	Clients []Client
	// Probes has, by host, the time since a client with failover last asked this process about
	// the volume. Such a client asks every second for as long as it lives. The owner also counts
	// the requests of registered hosts, whichever process they came through.
	Probes map[string]time.Duration `json:",omitempty"`
}

// Presences asks all processes who uses a volume, in the order of their names. One
// that does not answer is left out, although it may still serve its clients.
func (h *Host) Presences(ctx context.Context, id catalog.VolumeID) ([]Presence, error) {
	var mu sync.Mutex
	var all []Presence
	h.everyone(ctx, func(ctx context.Context, process string) {
		ctx, cancel := rollcall.Context(ctx, h.peers, process)
		defer cancel()
		var p Presence
		if h.query(ctx, process, id, opPresence, &p) == nil {
			mu.Lock()
			defer mu.Unlock()
			all = append(all, p)
		}
	})
	slices.SortFunc(all, func(a, b Presence) int { return cmp.Compare(a.Process, b.Process) })
	return all, ctx.Err()
}

// Disconnect cuts the connections of all clients of a volume. Those that connect again
// learn its size.
func (h *Host) Disconnect(ctx context.Context, id catalog.VolumeID) error {
	h.everyone(ctx, func(ctx context.Context, process string) { _ = h.query(ctx, process, id, opCut, nil) })
	return ctx.Err()
}

// cut ends the connections of some clients.
func (p *place) cut(which func(*Client) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.mu.clients {
		if c.cut != nil && which(c) {
			c.cut()
		}
	}
}

// everyone calls f for all processes at the same time, and gives each as long to
// answer as an owner has.
func (h *Host) everyone(ctx context.Context, f func(ctx context.Context, process string)) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	processes := h.peers.Everyone()
	parallel.Do(len(processes), processes, func(process string) { f(ctx, process) })
}

// presence says who uses the volume here.
func (p *place) presence() Presence {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := Presence{Process: p.host.self, Address: p.host.cfg.Address, Probes: p.host.probes.ages(p.id)}
	if s := p.site.Load(); s != nil && s.own != nil {
		s.own.rights.Load().addAges(out.Probes)
	}
	for _, c := range p.mu.clients {
		out.Clients = append(out.Clients, *c)
	}
	return out
}

// leave ends a client's use; nil is none.
func (p *place) leave(c *Client) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.mu.clients = slices.DeleteFunc(p.mu.clients, func(x *Client) bool { return x == c })
}
