package host

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
)

// act is a read or a write of a block by a client.
type act struct {
	block      int64
	write      bool
	number     uint64
	begun, end int64 // moments; end is 0 if nobody knows whether it was done
}

// history is what clients did.
type history struct {
	moment atomic.Int64
	mu     sync.Mutex
	acts   []*act
}

func (h *history) begin(block int64, write bool, number uint64) *act {
	h.mu.Lock()
	defer h.mu.Unlock()
	a := &act{block: block, write: write, number: number, begun: h.moment.Add(1)}
	h.acts = append(h.acts, a)
	return a
}

func (h *history) done(a *act, number uint64) {
	a.number, a.end = number, h.moment.Add(1)
}

// check wants that each read found a write that had begun, and that no other write
// which began after that one's end had ended before the read began.
func (h *history) check(t *testing.T) {
	writes := map[int64][]*act{}
	byNumber := map[uint64]*act{}
	for _, a := range h.acts {
		if a.write {
			writes[a.block] = append(writes[a.block], a)
			byNumber[a.number] = a
		}
	}
	reads := 0
	for _, r := range h.acts {
		if r.write || r.end == 0 {
			continue
		}
		reads++
		w := byNumber[r.number]
		if r.number == 0 {
			w = &act{block: r.block, end: -1}
		}
		require.NotNil(t, w, "block %d has %d, which nobody wrote", r.block, r.number)
		require.Equal(t, w.block, r.block)
		require.Less(t, w.begun, r.end)
		for _, x := range writes[r.block] {
			if w.end != 0 && w.end < x.begun && x.end != 0 && x.end < r.begun {
				require.Fail(t, "a write is undone", "block %d: %d was written in %d–%d, then %d in %d–%d, and read in %d–%d is %d",
					r.block, w.number, w.begun, w.end, x.number, x.begun, x.end, r.begun, r.end, r.number)
			}
		}
	}
	t.Logf("%d reads, %d writes", reads, len(h.acts)-reads)
}

// client reads and writes a few blocks until its time is over. Only the end of its
// process may make a request fail.
func (h *history) client(t *testing.T, p *process, id catalog.VolumeID, until time.Time, serial *atomic.Uint64) {
	d, err := p.Open(context.Background(), id)
	if p.ended() {
		return
	}
	if err != nil {
		t.Errorf("open at %s: %v", p.Self(), err)
		return
	}
	defer d.Close()
	b, again := int64(0), false
	for time.Now().Before(until) && !p.ended() {
		if !again {
			b = int64(p.w.intN(4))
		}
		a := h.begin(b, again || p.w.intN(2) == 0, 0)
		ctx, cancel := context.WithCancel(context.Background())
		if p.w.intN(10) == 0 {
			time.AfterFunc(p.w.below(10*time.Millisecond), cancel)
		}
		var n uint64
		if a.write {
			n = serial.Add(1)
			a.number = n
			err = stamp(ctx, d, b, n)
		} else {
			n, err = number(ctx, d, b)
		}
		gaveUp := ctx.Err() != nil
		again = gaveUp && a.write // at once, before it is over there
		cancel()
		switch {
		case p.ended():
			return
		case err == nil:
			h.done(a, n)
		case !gaveUp:
			t.Errorf("at %s: %v", p.Self(), err)
			return
		}
		if !again {
			time.Sleep(p.w.below(200 * time.Millisecond))
		}
	}
}

// TestChaos has clients at three processes share a volume, while the processes are
// killed, hang and wake, are cut off from each other, or reach nobody themselves, and the
// machines that keep the journal lose their power.
func TestChaos(t *testing.T) {
	seeds := uint64(25)
	if testing.Short() {
		seeds = 5
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { chaos(t, seed) })
		})
	}
}

func chaos(t *testing.T, seed uint64) {
	w := newWorld(t, seed)
	w.unsteady = true
	id := w.create(machine.Spec{Size: 1, Type: machine.TypeGP3})
	var cut atomic.Pointer[string] // who is alone
	w.net.BeforeCall = func(ctx context.Context, from, to string) error {
		if alone := cut.Load(); alone != nil && from != to && (from == *alone || to == *alone) {
			retry.Sleep(ctx, 14*time.Second) // then the connection is given up
			return context.DeadlineExceeded
		}
		return nil
	}
	var h history
	var serial atomic.Uint64
	var clients sync.WaitGroup
	until := time.Now().Add(2 * time.Minute)
	nodes := []string{"a", "b", "c"}
	running := map[string]*process{}
	start := func(node string) {
		p := w.start(node)
		running[node] = p
		for range 3 {
			clients.Go(func() { h.client(t, p, id, until, &serial) })
		}
	}
	for _, n := range nodes {
		start(n)
	}
	for time.Now().Before(until) {
		time.Sleep(w.below(10 * time.Second))
		n := nodes[w.intN(len(nodes))]
		p := running[n]
		switch w.intN(5) {
		case 0:
			p.kill()
			time.Sleep(w.below(6 * time.Second))
			start(n)
		case 1:
			p.Hang()
			time.Sleep(w.below(6 * time.Second))
			p.Resume()
		case 2:
			name := p.Self()
			cut.Store(&name)
			time.Sleep(w.below(6 * time.Second))
			cut.Store(nil)
		case 3:
			holder := uint32(1 + w.intN(6))
			w.journals.PowerOff(holder)
			time.Sleep(w.below(6 * time.Second))
			w.journals.Start(holder)
		case 4:
			p.cutOff(true)
			time.Sleep(w.below(40 * time.Second))
			p.cutOff(false)
		}
	}
	clients.Wait()
	w.stop()
	h.check(t)
}
