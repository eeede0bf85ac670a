package raftgroup

import (
	"context"
	"crypto/sha256"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

const (
	scrubFormat = 1
	maxWhy      = 240 // bytes of an explanation
	maxMembers  = 64
)

var scrubFormats = wire.Formats{Newest: scrubFormat}

// coded is a message or a stored value in scrubFormat.
type coded interface{ wire(*wire.Coder) }

func encodeCoded(v coded) []byte {
	c := wire.NewWriter(scrubFormat)
	v.wire(c)
	return c.B
}

func decodeCoded(b []byte, v coded) error {
	return scrubFormats.Decode(b, v.wire, store.KindCorrupt, "metadata scrub record")
}

// shorten cuts an explanation to one line of at most maxWhy bytes.
func shorten(why string) string {
	line, _, _ := strings.Cut(why, "\n")
	return strings.ToValidUTF8(line[:min(len(line), maxWhy)], "")
}

type noFields struct{}

func (noFields) wire(*wire.Coder) {}

type hashRequest struct {
	index     uint64
	fullSpeed bool
}

func (q *hashRequest) wire(c *wire.Coder) {
	wire.U64(c, &q.index)
	c.Bool(&q.fullSpeed)
}

type hashState uint8

const (
	hashMissed hashState = iota // there will be no hash
	hashBehind                  // the checkpoint entry is not applied yet
	hashRunning
	hashDone
	hashUnreadable
	hashQuarantined
)

type hashReply struct {
	state    hashState
	progress uint64 // bytes read; with hashBehind, the last entry applied
	sum      string
	why      string
}

func (r *hashReply) wire(c *wire.Coder) {
	wire.Enum(c, &r.state, hashQuarantined)
	wire.U64(c, &r.progress)
	c.Str(&r.sum, sha256.Size)
	c.Str(&r.why, maxWhy)
}

// verdict tells a replica the outcome of a comparison.
type verdict struct {
	Comparison
	replace string // why the receiver must replace its rows; empty if it need not
}

func (v *verdict) wire(c *wire.Coder) {
	v.Comparison.wire(c)
	c.Str(&v.replace, maxWhy)
}

func (x *Comparison) wire(c *wire.Coder) {
	wire.U64(c, &x.Index)
	wire.U64(c, &x.At)
	wire.U64(c, &x.Completed)
	wire.List(c, &x.Replicas, maxMembers, func(r *Compared) {
		wire.U32(c, &r.Node)
		wire.Enum(c, &r.Finding, Quarantined)
		c.Str(&r.Why, maxWhy)
	})
}

func (r *scrubRecord) wire(c *wire.Coder) {
	r.last.wire(c)
	c.Str(&r.quarantine, maxWhy)
	wire.List(c, &r.sources, maxMembers, func(n *placement.NodeID) { wire.U32(c, n) })
	wire.U32(c, &r.replaced)
	wire.U64(c, &r.replacedAt)
	c.Str(&r.replacedWhy, maxWhy)
}

type exportRequest struct {
	session uint64
	first   bool   // begins the session
	least   uint64 // the rows must contain this entry
}

func (q *exportRequest) wire(c *wire.Coder) {
	wire.U64(c, &q.session)
	c.Bool(&q.first)
	wire.U64(c, &q.least)
}

type exportReply struct {
	index, term uint64
	config      string // the membership row
	last        bool
}

func (r *exportReply) wire(c *wire.Coder) {
	wire.U64(c, &r.index)
	wire.U64(c, &r.term)
	c.Str(&r.config, maxConfig)
	c.Bool(&r.last)
}

// callMember calls a replica of the group, which may be this one. body, if not nil, is
// given each part of the reply's body after reply was decoded.
func (g *Group) callMember(ctx context.Context, timeout time.Duration, to Member, m *rpc.FrameMethod, req, reply coded, body func([]byte) error) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	e := envelope{group: g.id, target: to.Incarnation, source: g.h.opts.Incarnation}
	msg, err := g.h.call(ctx, to.Node, m, &fabric.Message{Head: append(e.encode(), encodeCoded(req)...)})
	if err != nil {
		return err
	}
	defer msg.Release()
	err = decodeCoded(msg.Head, reply)
	for i := 0; err == nil && body != nil && i < len(msg.Body); i++ {
		err = body(msg.Body[i])
	}
	return err
}

// startScrub registers the calls that compare and replace replicas, and starts the goroutine that replaces rows.
func (h *Host) startScrub() {
	h.scrub.requested = make(chan struct{}, 1)
	h.scrub.quarantined = make(chan struct{}, 1)
	h.tasks.run(h.replaceQuarantined)
	handleCoded(h, rpc.RaftHash, func(ctx context.Context, g *Group, _ raft.ServerID, q *hashRequest) (coded, []byte, error) {
		r := g.hashAt(ctx, *q)
		return &r, nil, nil
	})
	handleCoded(h, rpc.RaftVerdict, func(_ context.Context, g *Group, _ raft.ServerID, v *verdict) (coded, []byte, error) {
		return noFields{}, nil, g.accept(v)
	})
	handleCoded(h, rpc.RaftExport, func(ctx context.Context, g *Group, from raft.ServerID, q *exportRequest) (coded, []byte, error) {
		p, err := g.exportPage(ctx, from, q)
		return &p.exportReply, p.data, err
	})
	handleCoded(h, rpc.RaftForwardComparison, func(_ context.Context, g *Group, _ raft.ServerID, q *hashRequest) (coded, []byte, error) {
		g.adoptRequest(q)
		return noFields{}, nil, nil
	})
	handleCoded(h, rpc.RaftFitness, serveFitness)
	handleCoded(h, rpc.RaftRequestComparison, func(_ context.Context, g *Group, _ raft.ServerID, _ *noFields) (coded, []byte, error) {
		g.RequestComparison(false)
		return noFields{}, nil, nil
	})
}

func handleCoded[Q any, P interface {
	*Q
	coded
}](h *Host, m *rpc.FrameMethod, fn func(context.Context, *Group, raft.ServerID, P) (reply coded, body []byte, err error)) {
	h.handle(m, toGroup(h, func(t *transport, ctx context.Context, from raft.ServerID, d *decoder, _ *fabric.Message) (*fabric.Message, error) {
		q := P(new(Q))
		if err := decodeCoded(d.b, q); err != nil {
			return nil, err
		}
		reply, body, err := fn(ctx, t.g, from, q)
		if err != nil {
			return nil, err
		}
		msg := &fabric.Message{Head: encodeCoded(reply)}
		if len(body) > 0 {
			msg.Body = [][]byte{body}
		}
		return msg, nil
	}))
}
