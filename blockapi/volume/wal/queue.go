package wal

import (
	"context"
	"slices"
	"sync"

	"github.com/cairn-storage/cairn/blockapi/machine"
)

// queue keeps the records that a holder may still need, in the order of their
// LSNs and without a gap. It holds a reference to each.
type queue struct {
	list []*Record
	head int // of list; what lies before is gone
}

func (q *queue) push(r *Record) {
	if q.head > len(q.list)/2 && q.head > 64 {
		n := copy(q.list, q.list[q.head:])
		clear(q.list[n:])
		q.list, q.head = q.list[:n], 0
	}
	r.Retain()
	q.list = append(q.list, r)
}

// from returns the records from lsn on, which must not have been trimmed.
func (q *queue) from(lsn machine.LSN) []*Record {
	if q.head == len(q.list) || lsn > q.list[len(q.list)-1].LSN {
		return nil
	}
	return q.list[q.head+int(lsn-q.list[q.head].LSN):]
}

// trim lets go of the records up to lsn.
func (q *queue) trim(lsn machine.LSN) {
	for q.head < len(q.list) && q.list[q.head].LSN <= lsn {
		q.list[q.head].Release()
		q.list[q.head] = nil
		q.head++
	}
}

// waiter waits for an LSN.
type waiter struct {
	lsn  machine.LSN
	done chan error // has room for the one answer
}

// waiters are those who wait, in the order of their LSNs.
type waiters struct {
	list []*waiter
	head int
	idle sync.Pool
}

func (ws *waiters) add(lsn machine.LSN) *waiter {
	w, _ := ws.idle.Get().(*waiter)
	if w == nil {
		w = &waiter{done: make(chan error, 1)}
	}
	w.lsn = lsn
	if ws.head >= len(ws.list)/2 {
		n := copy(ws.list, ws.list[ws.head:])
		clear(ws.list[n:])
		ws.list, ws.head = ws.list[:n], 0
	}
	at := len(ws.list)
	for at > ws.head && ws.list[at-1].lsn > lsn {
		at--
	}
	ws.list = slices.Insert(ws.list, at, w)
	return w
}

func (ws *waiters) empty() bool { return ws.head == len(ws.list) }

// first returns the lowest LSN that somebody waits for; there must be one.
func (ws *waiters) first() machine.LSN { return ws.list[ws.head].lsn }

// wake answers those who wait for LSNs up to lsn.
func (ws *waiters) wake(lsn machine.LSN, err error) {
	for ws.head < len(ws.list) && ws.list[ws.head].lsn <= lsn {
		ws.list[ws.head].done <- err
		ws.list[ws.head] = nil
		ws.head++
	}
}

// wait returns the answer, or the end of ctx. Who gave up leaves the waiter to
// whom it is answered by. It needs no lock.
func (ws *waiters) wait(ctx context.Context, w *waiter) error {
	select {
	case err := <-w.done:
		ws.idle.Put(w)
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
