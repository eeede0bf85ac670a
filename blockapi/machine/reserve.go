package machine

import (
	"fmt"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Reserve is a step of a host that shares a volume with others. Whoever serves the volume
// heeds it once it has reloaded the row.
type Reserve struct {
	Branch Branch
	Step   ReserveStep
	Host   string
	Key    uint64 // of the host, as it is registered; that is what [Register] makes it
	// Other is the key that the host gets, or the one of those that it preempts.
	Other uint64
	Type  ReservationType // of the reservation that it takes or releases
}

// ReserveStep is what a host does. Numbers are stored.
type ReserveStep uint8

// The steps. All but the first need the host's key.
const (
	// ReserveRegister makes the host known. It may be repeated with the same key.
	ReserveRegister ReserveStep = 0
	// ReserveUnregister ends that, and the reservation if the host is its last holder.
	ReserveUnregister ReserveStep = 1
	// ReserveReplace gives the host another key.
	ReserveReplace ReserveStep = 2
	// ReserveAcquire reserves the volume unless another host has.
	ReserveAcquire ReserveStep = 3
	// ReservePreempt ends the registrations with a key. If the holder's is among them,
	// the host takes the reservation. If all registrants hold it, the key 0 stands for
	// all others, and the host takes it from them.
	ReservePreempt ReserveStep = 4
	// ReserveRelease ends the reservation if the host holds it; else it does nothing.
	ReserveRelease ReserveStep = 5
	// ReserveClear ends the reservation and all registrations.
	ReserveClear ReserveStep = 6
)

func (x *Reserve) wire(c *wire.Coder) {
	wire.U32(c, &x.Branch)
	wire.Enum(c, &x.Step, ReserveClear)
	c.Str(&x.Host, maxName)
	wire.U64(c, &x.Key)
	wire.U64(c, &x.Other)
	wire.Enum(c, &x.Type, ReservedAccessAllRegistrants)
}

func (x *Reserve) apply(c *change) (wirer, error) { return x.applyWith(c, x.change) }

func (x *Reserve) applyWith(c *change, step func(*Reservations) error) (wirer, error) {
	_, vol, err := c.activeVolume(x.Branch)
	if err != nil {
		return nil, err
	}
	if x.Host == "" || x.Key == 0 {
		return nil, x.refuse(store.KindInvalid, "name the host, and its key, which is not 0")
	}
	if err := step(&vol.reservations); err != nil {
		return nil, err
	}
	c.putVolume(x.Branch, vol)
	return &vol.reservations, nil
}

func (x *Reserve) refuse(kind store.ErrKind, hint string) error {
	return refuse(kind, ReasonReservation, hint, "%v for host %q", x.Branch, x.Host)
}

func (x *Reserve) change(r *Reservations) error {
	i := r.find(x.Host)
	if x.Step == ReserveRegister {
		return x.register(r, i)
	}
	if i < 0 || r.Hosts[i].Key != x.Key {
		return x.refuse(store.KindConflict, "the host is not registered with this key")
	}
	switch x.Step {
	case ReserveUnregister:
		r.Generation++
		r.drop(func(h Registrant) bool { return h.Host == x.Host })
	case ReserveReplace:
		if x.Other == 0 {
			return x.refuse(store.KindInvalid, "the new key is 0")
		}
		r.Generation++
		r.Hosts[i].Key = x.Other
	case ReserveAcquire:
		return x.acquire(r)
	case ReservePreempt:
		return x.preempt(r)
	case ReserveRelease:
		return x.release(r)
	case ReserveClear:
		r.Generation++
		r.drop(func(Registrant) bool { return true })
	}
	return nil
}

func (x *Reserve) register(r *Reservations, i int) error {
	switch {
	case i >= 0 && r.Hosts[i].Key != x.Key:
		return x.refuse(store.KindConflict, "the host is registered with another key; replace that")
	case i < 0 && len(r.Hosts) >= MaxRegistrants:
		return refuse(store.KindTooLarge, ReasonLimit, fmt.Sprintf("at most %d hosts", MaxRegistrants), "%v", x.Branch)
	case i < 0:
		r.Hosts = append(r.Hosts, Registrant{x.Host, x.Key})
	}
	r.Generation++
	return nil
}

func (x *Reserve) acquire(r *Reservations) error {
	switch {
	case x.Type == ReservedNot:
		return x.refuse(store.KindInvalid, "say which type of reservation")
	case r.Type == ReservedNot:
		r.take(x.Host, x.Type)
	case !r.Holds(x.Host) || r.Type != x.Type:
		return x.refuse(store.KindConflict, "it is reserved: "+r.Type.String()+" "+r.Holder)
	}
	return nil
}

func (x *Reserve) preempt(r *Reservations) error {
	victim := func(h Registrant) bool { return h.Key == x.Other }
	others := func(h Registrant) bool { return h.Host != x.Host && (x.Other == 0 || victim(h)) }
	holder := r.find(r.Holder)
	switch {
	case x.Type == ReservedNot:
		return x.refuse(store.KindInvalid, "say which type of reservation")
	case r.Type.all() && x.Other == 0, holder >= 0 && victim(r.Hosts[holder]):
		r.take(x.Host, x.Type)
		r.drop(others)
	case x.Other == 0:
		return x.refuse(store.KindInvalid, "name the key of those to preempt")
	case !r.drop(victim):
		return x.refuse(store.KindConflict, "no host is registered with the key to preempt")
	}
	r.Generation++
	return nil
}

func (x *Reserve) release(r *Reservations) error {
	switch {
	case !r.Holds(x.Host):
		return nil
	case r.Type != x.Type:
		return x.refuse(store.KindInvalid, "the reservation is "+r.Type.String())
	}
	r.free()
	return nil
}
