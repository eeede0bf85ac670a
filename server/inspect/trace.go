package inspect

import (
	"cmp"
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/node/rpc"
)

const (
	traceLease = 10 * time.Second // how long a node records after it was asked
	traceKept  = 2000             // requests in a node's memory
	traceShown = 200
	traceText  = 1100 // bytes of a field; a key has at most 1,024
)

// tracer keeps the latest requests while somebody asks for them.
type tracer struct {
	until atomic.Int64 // Unix nanoseconds; 0 while nobody asks

	mu   sync.Mutex
	ring []client.TracedRequest
	next int // the oldest entry of a full ring
}

func (t *tracer) active() bool {
	until := t.until.Load()
	if until != 0 && time.Now().UnixNano() > until && t.until.CompareAndSwap(until, 0) {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.ring, t.next = nil, 0
		return false
	}
	return until != 0
}

func (t *tracer) add(r client.TracedRequest) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.ring) < traceKept {
		t.ring = append(t.ring, r)
		return
	}
	t.ring[t.next], t.next = r, (t.next+1)%traceKept
}

// latest renews the lease and returns the newest matches.
func (t *tracer) latest(_ context.Context, q client.TraceQuery) (found []client.TracedRequest, _ error) {
	t.active() // drops the requests of an expired lease
	t.until.Store(time.Now().Add(traceLease).UnixNano())
	t.mu.Lock()
	defer t.mu.Unlock()
	contains := func(s string) bool { return strings.Contains(s, q.Match) }
	for i := len(t.ring) - 1; i >= 0 && len(found) < traceShown; i-- {
		r := t.ring[(t.next+i)%len(t.ring)]
		if (!q.ErrorsOnly || r.Status >= 400) && slices.ContainsFunc([]string{r.Operation, r.Resource, r.Account, r.AccessKey, r.Address}, contains) {
			found = append(found, r)
		}
	}
	return found, nil
}

// Trace asks all nodes at once for their latest requests.
func (in *Inspector) Trace(ctx context.Context, q client.TraceQuery) *client.Trace {
	ctx, cancel := context.WithTimeout(ctx, loadTime)
	defer cancel()
	all := &client.Trace{Requests: []client.TracedRequest{}, Silent: []string{}}
	var mu sync.Mutex
	members := in.members()
	parallel.Do(len(members), members, func(m member) {
		found, err := askWith(ctx, in, m, rpc.InspectTrace, q, in.tracer.latest)
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			all.Silent = append(all.Silent, m.name)
		}
		for _, r := range found {
			r.Node = m.name
			all.Requests = append(all.Requests, r)
		}
	})
	slices.Sort(all.Silent)
	slices.SortStableFunc(all.Requests, func(a, b client.TracedRequest) int { return b.Time.Compare(a.Time) })
	all.Requests = all.Requests[:min(len(all.Requests), traceShown)]
	return all
}

// Traced returns a logger that writes to the log of requests, and to the trace whatever the log's level is.
func (in *Inspector) Traced(requests *slog.Logger) *slog.Logger {
	return slog.New(traceHandler{requests.Handler(), &in.tracer})
}

// traceHandler reads the records that the APIs log at the end of a request. Loggers that are
// derived from it do not trace.
type traceHandler struct {
	slog.Handler
	tracer *tracer
}

// Enabled implements slog.Handler.
func (h traceHandler) Enabled(ctx context.Context, level slog.Level) bool {
	return h.Handler.Enabled(ctx, level) || level >= slog.LevelInfo && h.tracer.active()
}

// Handle implements slog.Handler.
func (h traceHandler) Handle(ctx context.Context, record slog.Record) error {
	if h.tracer.active() {
		if r := requestOf(record); r.Operation != "" {
			h.tracer.add(r)
		}
	}
	if !h.Handler.Enabled(ctx, record.Level) {
		return nil
	}
	return h.Handler.Handle(ctx, record)
}

func requestOf(record slog.Record) client.TracedRequest {
	attrs := map[string]slog.Value{}
	for a := range record.Attrs {
		attrs[a.Key] = a.Value
	}
	text := func(name string) string {
		s, _ := attrs[name].Any().(string)
		return strings.Clone(s[:min(len(s), traceText)])
	}
	number := func(name string) int64 {
		n, _ := attrs[name].Any().(int64)
		return n
	}
	ms, _ := attrs["ms"].Any().(float64)
	r := client.TracedRequest{
		ID: text("request"), Time: record.Time.UTC(), Service: record.Message, Operation: text("op"), Resource: text("bucket"),
		Account: text("user"), AccessKey: text("access_key"), Address: text("remote"), Error: cmp.Or(text("code"), text("cause")),
		Status: int(number("status")), Received: number("in"), Sent: number("out"), Duration: client.Seconds(ms / 1000),
	}
	if key := text("key"); key != "" {
		r.Resource += "/" + key
	}
	return r
}
