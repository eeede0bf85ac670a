// Package pointstore presents an off-site point as a [store.Store], so that the services can read it
// with their usual code.
//
// Rows and blobs are fetched when they are needed, through caches of bounded size. Commands work,
// because readers open sessions and finish interrupted renames, but their effects stay in memory.
// Names and blobs cannot be changed, and nothing is written to the target.
package pointstore

import (
	"bytes"
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/RaduBerinde/btreemap"

	"github.com/cairn-storage/cairn/internal/killpoint"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/bells"
)

const (
	cachedPageBytes = 96 << 20
	cachedBlobBytes = 128 << 20
)

// Store is one point. Its methods may be called concurrently.
type Store struct {
	names
	blobs
	contents *archive.Contents
	machines map[store.Kind]store.Machine
	pages    *cache[[]archive.Row]
	bells    bells.Bells

	mu      sync.RWMutex // a command excludes all other calls
	changes *changes
}

var _ store.Store = (*Store)(nil)

// New returns the store of a point.
func New(c *archive.Contents, machines []store.Machine) *Store {
	s := &Store{
		names: names{c.Map}, blobs: blobs{c.Archive, newCache[[]byte](cachedBlobBytes)},
		contents: c, machines: map[store.Kind]store.Machine{}, pages: newCache[[]archive.Row](cachedPageBytes),
		changes: btreemap.New[string, []byte](32, strings.Compare),
	}
	for _, m := range machines {
		s.machines[m.Kind()] = m
	}
	return s
}

var errReadOnly = store.Errorf(store.KindDenied, "change an off-site point", "it is read-only")

// Do implements [store.Rows].
func (s *Store) Do(ctx context.Context, ns store.NS, key, cmd []byte, _ ...store.Placed) ([]byte, error) {
	send := func(ctx context.Context, key, cmd []byte) ([]byte, error) { return s.apply(ctx, ns, key, cmd) }
	if c, ok := s.machines[ns.Kind()].(store.Coordinator); ok {
		return c.Do(ctx, store.Call{NS: ns, Key: key, Send: send, Rows: s, Tasks: store.UntrackedTasks{}, Killpoint: killpoint.Hook(nil)}, cmd)
	}
	return send(ctx, key, cmd)
}

// Ask implements [store.Rows].
func (s *Store) Ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	send := func(ctx context.Context, key, query []byte) ([]byte, error) { return s.ask(ctx, ns, key, query) }
	if c, ok := s.machines[ns.Kind()].(store.Coordinator); ok {
		return c.Ask(ctx, store.Call{NS: ns, Key: key, Send: send, Rows: s, Tasks: store.UntrackedTasks{}, Killpoint: killpoint.Hook(nil)}, query)
	}
	return send(ctx, key, query)
}

func (s *Store) apply(ctx context.Context, ns store.NS, key, cmd []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	rd, err := s.reader(ctx, ns, key)
	if err != nil {
		return nil, err
	}
	tx := &txn{reader: rd, writes: map[string][]byte{}}
	reply, err := s.machines[ns.Kind()].Apply(tx, max(store.TimeOf(time.Now()), store.Time(s.contents.TakenMs)), cmd)
	if err != nil {
		return nil, err
	}
	for key, value := range tx.writes {
		s.changes.ReplaceOrInsert(key, value)
	}
	s.bells.Ring(tx.rung)
	return reply, nil
}

func (s *Store) ask(ctx context.Context, ns store.NS, key, query []byte) ([]byte, error) {
	m := s.machines[ns.Kind()]
	read := func() ([]byte, error) {
		s.mu.RLock()
		defer s.mu.RUnlock()
		rd, err := s.reader(ctx, ns, key)
		if err != nil {
			return nil, err
		}
		reply, err := m.Read(rd, query)
		return bytes.Clone(reply), err
	}
	if w, ok := m.(store.Waiter); ok {
		if bell, patience := w.Waits(query); patience > 0 {
			return s.bells.Answer(ctx, bells.Bell{NS: ns, Number: bell}, patience, read)
		}
	}
	return read()
}

func (s *Store) reader(ctx context.Context, ns store.NS, key []byte) (*reader, error) {
	r, ok := s.contents.Map.RangeOf(ns, key)
	if !ok {
		return nil, store.Errorf(store.KindNotFound, "read an off-site point", "it has no namespace %d", ns.ID())
	}
	chain, err := s.contents.ChainOf(r)
	chain.Load = s.loadPage
	return &reader{ctx: ctx, keys: r, chain: chain, changes: s.changes}, cmp.Or(err, ctx.Err())
}

func (s *Store) loadPage(ctx context.Context, page *pb.OffsitePage) ([]archive.Row, error) {
	return s.pages.get(ctx, page.Name, func() (rows []archive.Row, size int, err error) {
		const rowOverhead = 48
		rows, err = s.contents.Rows(ctx, page)
		for _, r := range rows {
			size += len(r.Key) + len(r.Value) + rowOverhead
		}
		return rows, size, err
	})
}

// AddWorker implements [store.Jobs]. A point assigns no work.
func (*Store) AddWorker(store.JobSpec, store.Worker) (remove func()) { return func() {} }

// Retries implements [store.Jobs].
func (*Store) Retries() store.Retries { return nil }

// ListJobs implements [store.Jobs].
func (*Store) ListJobs(context.Context) (store.JobList, error) { return store.JobList{}, nil }
