package raftgroup

import (
	"context"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cairn-storage/cairn/store"
)

// export is a snapshot of the rows that a quarantined replica is fetching, page by page.
// A page that is lost ends the transfer; the stream's checksum covers the whole.
type export struct {
	session uint64
	pages   chan exportedPage // closed at the end
	cancel  context.CancelFunc
}

type exportedPage struct {
	exportReply
	data []byte
	err  error
}

// exportPage returns the next page of a replica's session.
func (g *Group) exportPage(ctx context.Context, to raft.ServerID, q *exportRequest) (exportedPage, error) {
	if q.first {
		if err := g.beginExport(to, q); err != nil {
			return exportedPage{}, err
		}
	}
	g.scrub.mu.Lock()
	e := g.scrub.exports[to]
	g.scrub.mu.Unlock()
	if e != nil && e.session == q.session {
		select {
		case p, ok := <-e.pages:
			if ok {
				return p, p.err
			}
		case <-ctx.Done():
			return exportedPage{}, ctx.Err()
		}
	}
	return exportedPage{}, store.Errorf(store.KindConflict, "export rows", "the transfer has ended")
}

// beginExport takes the snapshot, and ends an earlier transfer to the same replica.
func (g *Group) beginExport(to raft.ServerID, q *exportRequest) error {
	if err := g.usable(); err != nil {
		return err
	}
	if g.fsm.pos.Load().index < q.least {
		return g.unavailable("this replica has not caught up with the log")
	}
	meta, rows, err := g.fsm.snaps.Open(rowsID)
	if err != nil {
		return err
	}
	conf := groupConfig{index: meta.ConfigurationIndex, conf: meta.Configuration}
	head := exportReply{index: meta.Index, term: meta.Term, config: string(conf.encode())}
	ctx, cancel := context.WithCancel(g.ctx)
	e := &export{session: q.session, pages: make(chan exportedPage), cancel: cancel}
	g.scrub.mu.Lock()
	if old := g.scrub.exports[to]; old != nil {
		old.cancel()
	}
	g.scrub.exports[to] = e
	g.scrub.mu.Unlock()
	run := func() { e.run(ctx, head, rows) }
	if !g.tasks.run(run) {
		cancel()
		run()
	}
	return nil
}

// run reads one page ahead of the receiver, and closes rows.
func (e *export) run(ctx context.Context, head exportReply, rows io.ReadCloser) {
	defer e.cancel()
	defer close(e.pages)
	defer rows.Close()
	for {
		p := exportedPage{exportReply: head, data: make([]byte, pageBytes)}
		n, err := io.ReadFull(rows, p.data)
		// The stream wraps its own errors, which may be about a table that ends early.
		p.data = p.data[:n]
		p.last = err == io.EOF || err == io.ErrUnexpectedEOF
		if !p.last {
			p.err = err
		}
		select {
		case e.pages <- p:
		case <-ctx.Done():
			return
		case <-time.After(2 * pageTimeout):
			return
		}
		if err != nil {
			return
		}
	}
}
