package host

import (
	"context"
	"errors"
	"iter"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/blockapi/qos"
	"github.com/cairn-storage/cairn/blockapi/volume"
)

// owned is a volume that this process owns, from its opening to its loss or
// release. All who use it, here and elsewhere, go through it.
type owned struct {
	volume  engine
	epoch   uint64
	user    string // whose it is
	limit   *qos.Limiter
	callers callers
	counts  counts
	told    told // of the counts; see [activities]
	proof   *proof
	gate    *gate // for all requests; closed when the volume is

	rights    atomic.Pointer[rights]
	reloading chan struct{} // has room for who changes the rights
	former    []*rights     // of reloading: requests may still run under them

	closed chan struct{} // closed when close has ended, with err
	err    error
	lost   bool // it was fenced before it was flushed; set like err
}

func newOwned(v engine, limit *qos.Limiter) *owned {
	row := v.Info()
	o := &owned{
		volume: v, epoch: row.Epoch, user: row.User, limit: limit, proof: newProof(), gate: newGate(),
		reloading: make(chan struct{}, 1), closed: make(chan struct{}),
	}
	o.rights.Store(newRights(&row, nil))
	o.callers.last = make(map[string]*caller)
	o.counts.quiet.Store(time.Now().UnixNano())
	o.told = told{time.Now(), o.counted()}
	return o
}

// errElsewhere ends a request that the volume was not there for, or not any more.
// Whether it was carried out is unknown.
var errElsewhere = errors.New("this node no longer serves the volume")

// do carries a request out.
func (o *owned) do(ctx context.Context, q *request) error {
	if !o.gate.enter() {
		return errElsewhere
	}
	defer o.gate.exit()
	o.rights.Load().hear(q)
	began := o.counts.begin(q)
	err := o.wait(ctx, q)
	if err == nil {
		err = o.run(ctx, q)
	}
	if err == nil {
		err = o.prove(ctx, q, began)
	}
	o.counts.end(q, began, err)
	if isLost(err) {
		return errElsewhere
	}
	return err
}

// wait holds the request up until the volume's performance allows it.
func (o *owned) wait(ctx context.Context, q *request) error {
	switch q.op {
	case opRead, opWrite:
		return o.limit.Wait(ctx, q.op == opWrite, q.off, q.n)
	case opTrim, opZero:
		return o.limit.WaitOne(ctx)
	}
	return nil
}

// prove sees that a request was carried out by the volume's owner. A change was, or
// it would have failed; a flush that found nothing to do may have been none.
func (o *owned) prove(ctx context.Context, q *request, began time.Time) error {
	switch q.op {
	case opRead, opExtents, opFlush:
		return o.confirm(ctx)
	case opWrite:
		o.proof.holds(began)
	}
	return nil
}

func (o *owned) run(ctx context.Context, q *request) error {
	if !q.op.data() {
		return o.control(ctx, q)
	}
	under, err := o.admit(q)
	if err != nil {
		return err
	}
	defer under.exit()
	v := o.volume
	switch q.op {
	case opRead:
		return v.Read(ctx, q.p, q.off, q.holes)
	case opWrite:
		return o.write(ctx, q)
	case opFlush:
		return v.Flush(ctx)
	case opTrim:
		return v.Trim(ctx, q.off, q.n, q.fua)
	case opZero:
		return v.Zero(ctx, q.off, q.n, q.how)
	case opCache:
		return v.Cache(ctx, q.off, q.n)
	}
	return collectExtents(ctx, v, q)
}

// maxExtents bounds the extents of one answer. Who wants more asks again.
const maxExtents = 4096

// extenter is the part of an [engine] that describes extents.
type extenter interface {
	Extents(ctx context.Context, since *machine.Target, off, n int64) iter.Seq2[nbd.Extent, error]
}

// collectExtents keeps the request off the heap: all requests pay for one that is there.
func collectExtents(ctx context.Context, v extenter, q *request) error {
	var since *machine.Target
	if t := q.since; t != (machine.Target{}) {
		since = &t
	}
	var out []nbd.Extent
	for e, err := range v.Extents(ctx, since, q.off, q.n) {
		if err != nil {
			return err
		}
		if out = append(out, e); len(out) == maxExtents {
			break
		}
	}
	q.extents = out
	return nil
}

// write gives the volume the bytes. If the volume is lost, they come back.
func (o *owned) write(ctx context.Context, q *request) error {
	p := q.p
	q.p = nil
	err := o.volume.Write(ctx, p, q.off, q.fua)
	if u := (*volume.Unwritten)(nil); errors.As(err, &u) {
		q.p = u.Bytes
	}
	return err
}
