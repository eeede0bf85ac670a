package intent

import (
	"context"
	"time"

	"github.com/cairn-storage/cairn/store"
)

// caller sends the steps of one request.
type caller struct {
	ctx  context.Context
	p    *Protocol
	call store.Call

	waits
	waiting func() // is called before each wait; may be nil

	request   id
	urgent    store.Col // see [Protocol.DoFirst]; 0: it is not
	reserved  []span
	overtaken int       // how often reserved has grown
	reserveAt time.Time // no reservation is sent before
}

// newCaller returns the caller of a request that begins now. Close it at the end.
func (p *Protocol) newCaller(ctx context.Context, call store.Call) *caller {
	now := time.Now()
	return &caller{ctx: ctx, p: p, call: call, request: id{store.TimeOf(now), call.Tasks.Begin()}, reserveAt: now.Add(reserveEvery)}
}

func (c *caller) close() {
	c.stopAsking()
	c.releaseTurn()
	c.call.Tasks.End(c.request.task)
}

// do sends a command to the range of an address. reply may be nil.
func (c *caller) do(address string, op opcode, cmd, reply wirer) error {
	b, err := c.call.Rows.Do(c.ctx, c.call.NS, keyOf(address), message(op, cmd))
	if err != nil {
		return err
	}
	store.ReportProgress(c.ctx)
	if reply == nil {
		return nil
	}
	return decode(b, reply, store.KindInternal, "reply")
}

func (c *caller) ask(address string, op opcode, q, reply wirer) error {
	b, err := c.call.Rows.Ask(c.ctx, c.call.NS, keyOf(address), message(op, q))
	if err != nil {
		return err
	}
	store.ReportProgress(c.ctx)
	return decode(b, reply, store.KindInternal, "reply")
}

// resolve ends an attempt of which it is not known whether it has committed, and that may have locks.
func (c *caller) resolve(h holder, locks []span) error {
	if err := c.do(h.home, opAbort, &abort{h}, nil); err != nil {
		return err
	}
	c.call.Killpoint.At("intent/aborted")
	return c.complete(h, locks)
}

// complete ends an attempt that can no longer commit, or has.
func (c *caller) complete(h holder, locks []span) error {
	d, err := c.decision(h)
	if err != nil {
		return err
	}
	if d == nil {
		return c.finish(&finish{id: h.id, unlock: true}, locks)
	}
	changes := d.changes
	for head(changes, change.size) < len(changes) {
		some := changes[:head(changes, change.size)]
		spans := make([]span, len(some))
		for i, c := range some {
			spans[i] = c.span()
		}
		if err := c.finish(&finish{id: h.id, changes: some}, spans); err != nil {
			return err
		}
		changes = changes[len(some):]
	}
	if err := c.finish(&finish{h.id, changes, true}, d.locks); err != nil {
		return err
	}
	c.forget(h)
	return nil
}

// forget removes a decision that all ranges have applied. No request waits for that, and if it fails, a sweep does it.
func (c *caller) forget(h holder) {
	c.call.Tasks.Background(c.ctx, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, cleanupTime)
		defer cancel()
		later := &caller{ctx: ctx, p: c.p, call: c.call}
		_ = later.do(h.home, opForget, &forget{h}, nil)
	})
}

// decision returns an attempt's decision. It is nil if there is none, or none any more.
func (c *caller) decision(h holder) (*decision, error) {
	var b []byte
	for e := (excerpt{more: true}); e.more; b = append(b, e.bytes...) {
		if err := c.ask(h.home, queryDecision, &askDecision{h, uint64(len(b))}, &e); err != nil || len(e.bytes) == 0 {
			return nil, err
		}
	}
	d := &decision{}
	return d, decode(b, d, store.KindCorrupt, "decision row")
}

// finish sends x to the ranges of the spans.
func (c *caller) finish(x *finish, spans []span) error {
	for len(spans) > 0 {
		var r reached
		if err := c.do(spans[0].lo, opFinish, x, &r); err != nil {
			return err
		}
		c.call.Killpoint.At("intent/finished")
		_, spans = divide(spans, r.interval)
	}
	return nil
}

// fetch adds the rows of spans to ps.
func (c *caller) fetch(ps *pages, q askRows) error {
	for todo := q.spans; ; {
		q.spans = nil
		for _, s := range todo {
			q.spans = append(q.spans, ps.unknown(s)...)
		}
		todo = q.spans
		if len(todo) == 0 {
			return nil
		}
		if !q.instant {
			q.spans = todo[:head(todo, span.size)]
		}
		var got pages
		if err := c.ask(todo[0].lo, queryRows, &q, &got); err != nil {
			return err
		}
		for _, p := range got {
			ps.add(p)
		}
	}
}

// Sweep ends the attempts whose coordinator has left them long ago.
func (p *Protocol) Sweep(ctx context.Context, call store.Call) error {
	c := &caller{ctx: ctx, p: p, call: call}
	for d := (described{interval: interval{hi: bottom}}); d.hi != top; {
		if err := c.ask(d.hi, queryRange, &askRange{open: true}, &d); err != nil {
			return err
		}
		for _, l := range d.open {
			if time.Since(l.id.began.Std()).Abs() < 10*p.Patience {
				continue
			}
			if err := c.resolve(l.holder, []span{point(ownColumns, l.address)}); err != nil {
				return err
			}
		}
	}
	return nil
}
