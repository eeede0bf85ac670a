package gateway

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/rollcall"
	"github.com/cairn-storage/cairn/store"
)

const (
	// addressFormat is the first byte of the one question that processes ask each other, and
	// of its answer: the address follows. The body has the zone.
	addressFormat = 1
	// askTime is what a node has to tell its address. One that is down is left out.
	askTime = 2 * time.Second
	// standbysLife is how long the nodes' answers serve for standbys, which thousands may ask for.
	standbysLife = 10 * time.Second
)

// target is where mounts reach a node.
type target struct{ addr, zone string }

// targetFinder finds where the nodes serve mounts.
type targetFinder struct {
	peers store.Peers

	mu    sync.Mutex // held while all are asked, so that one does it
	self  target
	all   []target
	asked time.Time
}

// serve tells other processes of this one from now on.
func (t *targetFinder) serve(self target) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.self = self
	t.peers.Serve(store.KindFile, func(_ context.Context, _ string, q *store.PeerMessage) (*store.PeerMessage, error) {
		if len(q.Head) != 1 || q.Head[0] != addressFormat {
			return nil, store.Errorf(store.KindUnknownFormat, "look up address", "a request of %d bytes", len(q.Head))
		}
		return &store.PeerMessage{Head: append([]byte{addressFormat}, self.addr...), Body: store.NewBytes([][]byte{[]byte(self.zone)}, nil)}, nil
	})
}

// ask returns the nodes that are up.
func (t *targetFinder) ask(ctx context.Context) (all []target) {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	var mu sync.Mutex
	processes := t.peers.Everyone()
	parallel.Do(len(processes), processes, func(process string) {
		ctx, cancel := rollcall.Context(ctx, t.peers, process)
		defer cancel()
		m, err := t.peers.Call(ctx, process, store.KindFile, []byte{addressFormat})
		defer m.Release()
		if err != nil || len(m.Head) < 2 || m.Head[0] != addressFormat {
			return
		}
		x := target{addr: string(m.Head[1:])}
		if m.Body != nil {
			x.zone = string(bytes.Join(m.Body.Parts(), nil))
		}
		mu.Lock()
		defer mu.Unlock()
		all = append(all, x)
	})
	return all
}

// standbys returns another node of each zone, that of this one's first. They are drawn by chance, so
// that the mounts of a dead node spread. More of a zone would each be waited for when it is gone.
func (t *targetFinder) standbys(ctx context.Context) []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.asked) > standbysLife {
		t.all, t.asked = t.ask(context.WithoutCancel(ctx)), time.Now()
	}
	var near, far []string
	taken := map[string]bool{}
	for _, i := range rand.Perm(len(t.all)) {
		x := t.all[i]
		if x == t.self || taken[x.zone] {
			continue
		}
		if taken[x.zone] = true; x.zone == t.self.zone {
			near = append(near, x.addr)
		} else {
			far = append(far, x.addr)
		}
	}
	return append(near, far...)
}

// Addresses returns where mounts reach the nodes that are up, this one first.
func (f *Files) Addresses(ctx context.Context) []string {
	all, _ := f.AddressesByZone(ctx)
	return all
}

// AddressesByZone is [Files.Addresses] that also groups them by zone.
func (f *Files) AddressesByZone(ctx context.Context) (all []string, zones map[string][]string) {
	zones = map[string][]string{}
	for _, x := range f.targets.ask(ctx) {
		all, zones[x.zone] = append(all, x.addr), append(zones[x.zone], x.addr)
	}
	slices.Sort(all)
	if i := slices.Index(all, f.addr); i > 0 {
		all = slices.Insert(slices.Delete(all, i, i+1), 0, f.addr)
	}
	return slices.Compact(all), zones
}
