package host

import (
	"cmp"
	"context"
	"hash/fnv"
	"maps"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// rights are what clients may do with a volume by its attachments and reservations, until
// these change.
type rights struct {
	*gate                         // for the requests that were let in
	attached     map[uint64]bool  // see [attachmentsOf]
	hosts        map[uint64]right // that are registered, by [hostID]
	incarnations map[uint64]bool  // that were registered in this epoch; see [machine.IsIncarnation]
	others       right
	by           *machine.Reservations
}

type right struct {
	read, write bool
	heard       *atomic.Int64 // of a registered host: its last request, in time since [longAgo]; 0: none
}

// longAgo is the origin of times that must not follow the wall clock.
var longAgo = time.Now().Add(-time.Hour)

// hostID is a host's name as it goes with each request. Who wants to be taken for
// another host can say that it is that one, so that the hash need not be a good one.
func hostID(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name))
	return h.Sum64()
}

// newRights goes on from what old, which may be nil, has heard.
func newRights(v *machine.Volume, old *rights) *rights {
	r := &v.Reservations
	of := func(host string) right { return right{read: r.May(host, false), write: r.May(host, true)} }
	x := &rights{gate: newGate(), attached: attachmentsOf(v), hosts: make(map[uint64]right), others: of(""), by: r}
	x.incarnations = make(map[uint64]bool)
	if old != nil {
		maps.Copy(x.incarnations, old.incarnations)
	}
	for _, h := range r.Hosts {
		id, may := hostID(h.Host), of(h.Host)
		may.heard = new(atomic.Int64)
		if old != nil {
			may.heard = cmp.Or(old.hosts[id].heard, may.heard)
		}
		x.hosts[id] = may
		if machine.IsIncarnation(h.Host) {
			x.incarnations[id] = true
		}
	}
	return x
}

// hear notes that a request has arrived.
func (x *rights) hear(q *request) {
	if heard := x.hosts[q.host].heard; heard != nil && q.op.data() {
		heard.Store(int64(time.Since(longAgo)))
	}
}

// addAges adds the time since each registered host's last request, where that is the shorter one.
func (x *rights) addAges(ages map[string]time.Duration) {
	for _, h := range x.by.Hosts {
		heard := time.Duration(x.hosts[hostID(h.Host)].heard.Load())
		age := time.Since(longAgo) - heard
		if known, ok := ages[h.Host]; heard != 0 && (!ok || age < known) {
			ages[h.Host] = age
		}
	}
}

// allow reports whether a request may be carried out. A flush is refused to who may not
// write: it would say that writes are safe which never will be.
func (x *rights) allow(q *request) bool {
	may, registered := x.hosts[q.host]
	if !registered && !x.incarnations[q.host] {
		may = x.others
	}
	switch q.op {
	case opRead, opCache, opExtents:
		return may.read
	}
	return may.write || !q.op.data()
}

var errReserved = &store.Error{Op: "use volume", Kind: store.KindDenied, Reason: machine.ReasonReservation, Hint: "another host has reserved the volume"}

// heed changes the rights, and waits for what was let in under others: it may be what
// the change is to prevent. REQUIRES reloading.
func (o *owned) heed(ctx context.Context, v *machine.Volume) error {
	old := o.rights.Load()
	now := newRights(v, old)
	if !reflect.DeepEqual(now.by, old.by) || !reflect.DeepEqual(now.attached, old.attached) {
		o.rights.Store(now)
		old.close()
		o.former = append(o.former, old) // for the next one too, should this one give up
	}
	for len(o.former) > 0 {
		if err := o.former[0].drain(ctx); err != nil {
			return err
		}
		o.former = o.former[1:]
	}
	return nil
}

// admit lets a request in under the present rights. It must exit from what is returned.
func (o *owned) admit(q *request) (*rights, error) {
	for {
		x := o.rights.Load()
		if !x.enter() {
			continue // they have just changed
		}
		switch {
		case x.detached(q):
			x.exit()
			return nil, errDetached
		case !x.allow(q):
			x.exit()
			return nil, errReserved
		}
		return x, nil
	}
}
