package host

import (
	"context"
	"hash/fnv"
	"reflect"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// rights are what clients may do with a volume by its attachments and reservations, until
// these change.
type rights struct {
	*gate                     // for the requests that were let in
	attached map[uint64]bool  // see [attachmentsOf]
	hosts    map[uint64]right // that are registered, by [hostID]
	others   right
	by       *machine.Reservations
}

type right struct{ read, write bool }

// hostID is a host's name as it goes with each request. Who wants to be taken for
// another host can say that it is that one, so that the hash need not be a good one.
func hostID(name string) uint64 {
	h := fnv.New64a()
	h.Write([]byte(name))
	return h.Sum64()
}

func newRights(v *machine.Volume) *rights {
	r := &v.Reservations
	of := func(host string) right { return right{r.May(host, false), r.May(host, true)} }
	x := &rights{gate: newGate(), attached: attachmentsOf(v), hosts: make(map[uint64]right), others: of(""), by: r}
	for _, h := range r.Hosts {
		x.hosts[hostID(h.Host)] = of(h.Host)
	}
	return x
}

// allow reports whether a request may be carried out. A flush is refused to who may not
// write: it would say that writes are safe which never will be.
func (x *rights) allow(q *request) bool {
	may, registered := x.hosts[q.host]
	if !registered {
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
	now, old := newRights(v), o.rights.Load()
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
