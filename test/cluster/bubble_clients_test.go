package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

const bubbleClients = 3

func (b *bubble) startClients() (stop func()) {
	ctx, cancel := context.WithCancel(b.t.Context())
	var wg sync.WaitGroup
	for id := range bubbleClients {
		wg.Go(func() { b.client(ctx, id) })
	}
	wg.Go(func() { b.reshape(ctx) })
	if b.files != nil {
		wg.Go(func() { b.files.run(ctx) })
		wg.Go(func() { b.files.reshape(ctx) })
	}
	return func() { cancel(); wg.Wait() }
}

func sharedKey(ago int64) string { return fmt.Sprint("k", time.Now().Unix()/4%1000-ago) }

// reshape keeps splitting, moving and merging the ranges of the keys that the clients use.
func (b *bubble) reshape(ctx context.Context) {
	rng := rand.New(rand.NewPCG(b.seed, 1+bubbleClients))
	for retry.Sleep(ctx, 2*time.Second) == nil {
		name := b.Names()[rng.IntN(len(b.Names()))]
		n := b.Node(name)
		b.through(name, func(store.Store) { changeRanges(ctx, n, b.history.ns, sharedKey(0), rng) })
	}
}

// client sends requests through any node. The clients share a key for a few seconds, and
// wake at the same instants, so that their requests race.
func (b *bubble) client(ctx context.Context, id int) {
	const beat = 400 * time.Millisecond
	rng := rand.New(rand.NewPCG(b.seed, uint64(1+id)))
	seen := ""
	for i := 0; b.requests.Acquire(ctx, 1) == nil; i++ {
		r := request{
			key: sharedKey(rng.Int64N(2)), value: fmt.Sprintf("%d-%d", id, i), etag: etagOf(seen),
			kind: []requestKind{reqGet, reqGet, reqPut, reqPut, reqDelete, reqCreate, reqSwap}[rng.IntN(7)],
		}
		inline := rng.IntN(4) == 0
		if i%32 == id {
			r, inline = request{key: "coded-" + r.value, kind: reqPut, value: codedValue(rng)}, false
		}
		if o := b.send(b.Names()[rng.IntN(len(b.Names()))], id, r, inline); r.kind == reqGet {
			seen = o.value
		} else {
			seen = abridged(r.value)
		}
		b.requests.Release(1)
		time.Sleep(time.Until(time.Now().Truncate(beat).Add(beat)))
	}
}

// burst puts small objects through one node at the same instant, so that they share a pack, and returns their keys.
func (b *bubble) burst(name string) (keys []string) {
	var wg sync.WaitGroup
	for range 10 {
		n := b.history.count.Add(1)
		key := fmt.Sprint("packed-", n)
		keys = append(keys, key)
		wg.Go(func() {
			b.send(name, bubbleClients, request{key: key, kind: reqPut, value: strings.Repeat(key, 2000)}, false)
		})
	}
	wg.Wait()
	return keys
}

// thin deletes most of some objects.
func (b *bubble) thin(name string, keys []string) {
	for i, key := range keys {
		if i%4 != 0 {
			b.send(name, bubbleClients, request{key: key, kind: reqDelete}, false)
		}
	}
}

// codedValue returns a value that is large enough for the erasure code.
func codedValue(rng *rand.Rand) string {
	value := make([]byte, 128<<10+1+rng.IntN(1000))
	rand.NewChaCha8([32]byte{byte(rng.Uint32()), byte(rng.Uint32())}).Read(value)
	return string(value)
}

// abridged is what stands for a value in the history.
func abridged(value string) string {
	if len(value) > 32 {
		return etagOf(value)
	}
	return value
}

// through calls use with the store of a node, if it serves, and reports whether it still
// does afterwards.
func (b *bubble) through(name string, use func(store.Store)) bool {
	boot := b.boot(name)
	boot.clients.Add(1)
	defer boot.clients.Add(-1)
	n := b.Node(name)
	if boot.off.Load() || n == nil || !isReady(n.Ready()) {
		return false
	}
	use(n.Store())
	return !boot.off.Load()
}

// send runs a request and records it. The times are those of a counter, because the
// bubble's clock stands still while anything runs.
func (b *bubble) send(name string, client int, r request, inline bool) (o outcome) {
	h, done := b.history, false
	call := h.count.Add(1)
	if !b.through(name, func(st store.Store) { o, done = h.send(st, r, inline) }) {
		o = outcome{unknown: true}
	}
	if !done {
		return outcome{unknown: true}
	}
	r.value, o.value = abridged(r.value), abridged(o.value)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.ops = append(h.ops, porcupine.Operation{ClientId: client, Input: r, Output: o, Call: call, Return: h.count.Add(1)})
	return o
}
