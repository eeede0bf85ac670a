package node

import (
	"context"
	"sync"

	"github.com/cairn-storage/cairn/store"
)

// Rejection is a failed attempt to take the name, identity or disk of a node.
type Rejection struct {
	Action string // the name of the audit event
	Node   string // that the newcomer claimed to be
	Addr   string // that it advertised
	Path   string
	Err    error
}

// maxUnaudited bounds the rejections that wait for the audit service to start.
const maxUnaudited = 64

// rejections passes rejections on to the audit.
type rejections struct {
	mu       sync.Mutex
	recorder func(context.Context, Rejection)
	waiting  []Rejection
}

// AuditTo calls recorder with each attempt that this node rejects, including those since it started.
func (m *member) AuditTo(ctx context.Context, recorder func(context.Context, Rejection)) {
	q := &m.rejections
	q.mu.Lock()
	waiting := q.waiting
	q.recorder, q.waiting = recorder, nil
	q.mu.Unlock()
	for _, r := range waiting {
		recorder(ctx, r)
	}
}

// reject logs and audits an attempt.
func (m *member) reject(ctx context.Context, r Rejection) {
	m.log.Warn("rejected", "action", r.Action, "claims", r.Node, "addr", r.Addr, "err", r.Err)
	q := &m.rejections
	q.mu.Lock()
	recorder := q.recorder
	if recorder == nil && len(q.waiting) < maxUnaudited {
		q.waiting = append(q.waiting, r)
	}
	q.mu.Unlock()
	if recorder != nil {
		recorder(ctx, r)
	}
}

func conflict(op string, why error, hint string) error {
	return &store.Error{Op: op, Kind: store.KindConflict, Err: why, Hint: hint}
}
