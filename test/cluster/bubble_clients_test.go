package cluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/chaos/history"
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
	seen := history.Absent
	for i := 0; b.requests.Acquire(ctx, 1) == nil; i++ {
		op := b.history.newWrite(sharedKey(rng.Int64N(2)), []form{asInline, asCopies, asCopies, asCopies}[rng.IntN(4)])
		switch rng.IntN(7) {
		case 0, 1:
			op = history.Op{Kind: history.Read, Key: op.Key}
		case 2:
			op.Value = history.Absent
		case 3:
			op.Kind = history.Swap // creates the object
		case 4:
			op.Kind, op.Expect = history.Swap, seen
		}
		if i%32 == id {
			op = b.history.newWrite(fmt.Sprintf("coded-%d-%d", id, i), asCoded)
		}
		seen = max(history.Absent, b.send(b.Names()[rng.IntN(len(b.Names()))], id, op).Value)
		b.requests.Release(1)
		time.Sleep(time.Until(time.Now().Truncate(beat).Add(beat)))
	}
}

// burst puts small objects through one node at the same instant, so that they share a pack, and returns their keys.
func (b *bubble) burst(name string) (keys []string) {
	var wg sync.WaitGroup
	for range 10 {
		key := fmt.Sprint("packed-", serial.Add(1))
		keys = append(keys, key)
		wg.Go(func() { b.send(name, bubbleClients, b.history.newWrite(key, asPackable)) })
	}
	wg.Wait()
	return keys
}

// thin deletes most of some objects.
func (b *bubble) thin(name string, keys []string) {
	for i, key := range keys {
		if i%4 != 0 {
			b.send(name, bubbleClients, history.Op{Kind: history.Write, Key: b.history.key(key)})
		}
	}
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

// send performs an operation on the clients' bucket and records it.
func (b *bubble) send(name string, client int, op history.Op) history.Op {
	op.Client = client
	return b.history.log.Record(op, func(op *history.Op) error { return b.attempt(name, b.history, op) })
}

// attempt performs an operation through a node. A node that has lost its power acknowledges nothing.
func (b *bubble) attempt(name string, h *recorder, op *history.Op) error {
	err := history.ErrNoEffect
	powered := b.through(name, func(st store.Store) { err = h.do(st, op) })
	if err == nil && !powered {
		op.Refused = false
		return errNoPower
	}
	return err
}
