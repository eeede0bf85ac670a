package manage

import (
	"cmp"
	"fmt"
	"strconv"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// reserveSteps are the names of the steps.
var reserveSteps = map[string]machine.ReserveStep{
	"register": machine.ReserveRegister, "unregister": machine.ReserveUnregister, "replace": machine.ReserveReplace,
	"acquire": machine.ReserveAcquire, "preempt": machine.ReservePreempt, "release": machine.ReserveRelease, "clear": machine.ReserveClear,
}

func reservationsOf(r *machine.Reservations) client.Reservations {
	out := client.Reservations{Generation: r.Generation, Type: r.Type.String(), Hosts: []client.Registrant{}}
	for _, h := range r.Hosts {
		out.Hosts = append(out.Hosts, client.Registrant{Host: h.Host, Key: fmt.Sprintf("%#x", h.Key), Holds: r.Holds(h.Host)})
	}
	return out
}

// Reservations returns the persistent reservations of a volume.
func (h *Volumes) Reservations(c *caller.Caller, name string) (*client.Reservations, error) {
	_, v, err := h.describe(c, name)
	if err != nil {
		return nil, err
	}
	return new(reservationsOf(&v.Reservations)), nil
}

// Reserve changes them.
func (h *Volumes) Reserve(c *caller.Caller, name string, q client.ReservationRequest) (*client.Reservations, error) {
	x, err := parseReservation(q)
	if err != nil {
		return nil, err
	}
	now, err := h.Ops.Reserve(c, name, x)
	if err != nil {
		return nil, err
	}
	return new(reservationsOf(now)), nil
}

func parseReservation(b client.ReservationRequest) (x *machine.Reserve, err error) {
	step, ok := reserveSteps[b.Action]
	if !ok {
		return nil, &store.Error{Op: "reserve volume", Kind: store.KindInvalid, Resource: strconv.Quote(b.Action), Hint: "use register, unregister, replace, acquire, preempt, release or clear"}
	}
	x = &machine.Reserve{Step: step, Host: b.Host}
	if x.Key, err = parseKey(b.Key); err != nil {
		return nil, err
	}
	if x.Other, err = parseKey(b.OtherKey); err != nil {
		return nil, err
	}
	if b.Type != "" {
		x.Type, err = machine.ParseReservationType(b.Type)
	}
	return x, err
}

// parseKey reads a key; no text is 0.
func parseKey(text string) (uint64, error) {
	key, err := strconv.ParseUint(cmp.Or(text, "0"), 0, 64)
	if err != nil {
		return 0, &store.Error{Op: "reserve volume", Kind: store.KindInvalid, Resource: strconv.Quote(text), Hint: "a key is a 64-bit number, such as 17 or 0x11"}
	}
	return key, nil
}
