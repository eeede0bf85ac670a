package admin

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/blockapi/control"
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

func (h volumeHandler) reservations(_ *http.Request, v *control.Volume) (any, error) {
	return reservationsOf(&v.Reservations), nil
}

func (h volumeHandler) reserve(r *http.Request, body client.ReservationRequest) (any, error) {
	x, err := parseReservation(body)
	if err != nil {
		return nil, err
	}
	v, err := h.volumes.findVolume(r)
	if err != nil {
		return nil, err
	}
	now, err := h.volumes.Reserve(r.Context(), control.Operator, v.ID, x)
	if err != nil {
		return nil, err
	}
	return reservationsOf(now), nil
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
