package machine

import (
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// ReservationType is what a reservation keeps other hosts from. Numbers are stored;
// they are those of NVMe.
type ReservationType uint8

// The types. Exclusive keeps all but the holder from it. With Registrants, every host
// that is registered may do it too; with All, every such host is a holder.
const (
	ReservedNot                  ReservationType = 0
	ReservedWriteExclusive       ReservationType = 1
	ReservedAccessExclusive      ReservationType = 2
	ReservedWriteRegistrants     ReservationType = 3
	ReservedAccessRegistrants    ReservationType = 4
	ReservedWriteAllRegistrants  ReservationType = 5
	ReservedAccessAllRegistrants ReservationType = 6
)

// reservationNames are the types' names, by their numbers.
var reservationNames = [...]string{
	"", "write-exclusive", "exclusive-access", "write-exclusive-registrants-only", "exclusive-access-registrants-only",
	"write-exclusive-all-registrants", "exclusive-access-all-registrants",
}

// String returns the type's name; none has none.
func (t ReservationType) String() string { return reservationNames[t] }

// ParseReservationType reads what [ReservationType.String] wrote: [store.KindInvalid].
func ParseReservationType(s string) (ReservationType, error) {
	if i := slices.Index(reservationNames[:], s); i > 0 {
		return ReservationType(i), nil
	}
	return 0, refuse(store.KindInvalid, ReasonReservation, "write-exclusive or exclusive-access, alone or with -registrants-only or -all-registrants", "type %q", s)
}

// all reports whether every registered host is a holder.
func (t ReservationType) all() bool {
	return t == ReservedWriteAllRegistrants || t == ReservedAccessAllRegistrants
}

// Reservations say which hosts may read and write a volume. They outlive its owners, and
// mean what those of NVMe mean: hosts register a key each, and one of them, or all,
// reserve the volume.
type Reservations struct {
	Generation uint32 // counts the changes of registrations
	Type       ReservationType
	Holder     string       // of a type that has one
	Hosts      []Registrant // that are registered, in the order of their coming
	// LastPod is the last generation in which pods held the volume, from cluster version 4. No step erases it.
	LastPod uint32
}

// Registrant is a host that is registered. Several may have the same key.
type Registrant struct {
	Host string
	Key  uint64 // not 0
}

// newer tells those that there are, or were, from those of a volume that never had any.
func (r *Reservations) newer() bool { return r.Generation > 0 }

func (r *Reservations) needsV3() bool { return r.LastPod > 0 }

// wire does nothing in format 1, which has none.
func (r *Reservations) wire(c *wire.Coder) {
	if c.Format < formatV2 {
		return
	}
	wire.U32(c, &r.Generation)
	wire.Enum(c, &r.Type, ReservedAccessAllRegistrants)
	c.Str(&r.Holder, maxName)
	wire.List(c, &r.Hosts, MaxRegistrants, func(x *Registrant) {
		c.Str(&x.Host, maxName)
		wire.U64(c, &x.Key)
	})
	if c.Format >= formatV3 {
		wire.U32(c, &r.LastPod)
	}
}

// Holds reports whether a host holds the reservation.
func (r *Reservations) Holds(host string) bool {
	if r.Type.all() {
		return r.find(host) >= 0
	}
	return r.Type != ReservedNot && host == r.Holder
}

// May reports whether a host may write the volume, or read it.
func (r *Reservations) May(host string, write bool) bool {
	if IsIncarnation(host) {
		return r.Holds(host)
	}
	switch r.Type {
	case ReservedNot:
		return true
	case ReservedWriteExclusive:
		return !write || r.Holds(host)
	case ReservedAccessExclusive:
		return r.Holds(host)
	case ReservedWriteRegistrants, ReservedWriteAllRegistrants:
		return !write || r.find(host) >= 0
	}
	return r.find(host) >= 0
}

func (r *Reservations) find(host string) int {
	return slices.IndexFunc(r.Hosts, func(x Registrant) bool { return x.Host == host })
}

// drop ends registrations. A reservation goes with its last holder.
func (r *Reservations) drop(gone func(Registrant) bool) (some bool) {
	n := len(r.Hosts)
	r.Hosts = slices.DeleteFunc(r.Hosts, gone)
	if len(r.Hosts) == 0 || !r.Type.all() && r.find(r.Holder) < 0 {
		r.free()
	}
	return len(r.Hosts) < n
}

func (r *Reservations) free() { r.Type, r.Holder = ReservedNot, "" }

func (r *Reservations) take(host string, t ReservationType) {
	if r.Type, r.Holder = t, host; t.all() {
		r.Holder = ""
	}
}
