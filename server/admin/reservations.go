package admin

import (
	"cmp"
	"fmt"
	"net/http"
	"strconv"

	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Reservations say which hosts may use a volume that they share.
type Reservations struct {
	Generation uint32       `json:"generation"`     // counts the changes of registrations
	Type       string       `json:"type,omitempty"` // empty: the volume is not reserved
	Hosts      []Registrant `json:"hosts"`
}

// Registrant is a host that is registered. Keys are hexadecimal, with 0x.
type Registrant struct {
	Host  string `json:"host"`
	Key   string `json:"key"`
	Holds bool   `json:"holds"` // the reservation
}

// ReservationStep is what a host does about them; see [machine.Reserve].
type ReservationStep struct {
	Step  string `json:"step"`
	Host  string `json:"host"`
	Key   string `json:"key"`
	Other string `json:"other,omitempty"`
	Type  string `json:"type,omitempty"`
}

// reserveSteps are the names of the steps.
var reserveSteps = map[string]machine.ReserveStep{
	"register": machine.ReserveRegister, "unregister": machine.ReserveUnregister, "replace": machine.ReserveReplace,
	"acquire": machine.ReserveAcquire, "preempt": machine.ReservePreempt, "release": machine.ReserveRelease, "clear": machine.ReserveClear,
}

func reservationsOf(r *machine.Reservations) Reservations {
	out := Reservations{Generation: r.Generation, Type: r.Type.String(), Hosts: []Registrant{}}
	for _, h := range r.Hosts {
		out.Hosts = append(out.Hosts, Registrant{h.Host, fmt.Sprintf("%#x", h.Key), r.Holds(h.Host)})
	}
	return out
}

func (s *Server) reservations(r *http.Request) (any, error) {
	_, v, err := s.findVolume(r)
	if err != nil {
		return nil, err
	}
	return reservationsOf(&v.Reservations), nil
}

func (s *Server) reserve(r *http.Request) (any, error) {
	var body ReservationStep
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	x, err := body.parse()
	if err != nil {
		return nil, err
	}
	c, v, err := s.findVolume(r)
	if err != nil {
		return nil, err
	}
	now, err := c.Reserve(r.Context(), control.Operator, v.ID, x)
	if err != nil {
		return nil, err
	}
	return reservationsOf(now), nil
}

func (b *ReservationStep) parse() (x *machine.Reserve, err error) {
	step, ok := reserveSteps[b.Step]
	if !ok {
		return nil, &store.Error{Op: "reserve volume", Kind: store.KindInvalid, Resource: strconv.Quote(b.Step), Hint: "register, unregister, replace, acquire, preempt, release or clear"}
	}
	x = &machine.Reserve{Step: step, Host: b.Host}
	if x.Key, err = parseKey(b.Key); err != nil {
		return nil, err
	}
	if x.Other, err = parseKey(b.Other); err != nil {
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
		return 0, &store.Error{Op: "reserve volume", Kind: store.KindInvalid, Resource: strconv.Quote(text), Hint: "a key is a number of 64 bits, such as 17 or 0x11"}
	}
	return key, nil
}
