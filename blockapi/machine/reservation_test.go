package machine

import (
	"maps"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/store"
)

// TestReservationTypes has the table of the NVMe base specification, "Command Behavior
// in the Presence of a Reservation".
func TestReservationTypes(t *testing.T) {
	for kind, want := range map[ReservationType]struct{ holder, registrant, other string }{
		ReservedNot:                  {"rw", "rw", "rw"},
		ReservedWriteExclusive:       {"rw", "r", "r"},
		ReservedAccessExclusive:      {"rw", "", ""},
		ReservedWriteRegistrants:     {"rw", "rw", "r"},
		ReservedAccessRegistrants:    {"rw", "rw", ""},
		ReservedWriteAllRegistrants:  {"rw", "rw", "r"},
		ReservedAccessAllRegistrants: {"rw", "rw", ""},
	} {
		r := Reservations{Hosts: []Registrant{{"holder", 1}, {"registrant", 2}}}
		r.take("holder", kind)
		may := func(host string) (s string) {
			for _, write := range []bool{false, true} {
				if r.May(host, write) {
					s += map[bool]string{false: "r", true: "w"}[write]
				}
			}
			return s
		}
		require.Equal(t, want.holder, may("holder"), kind)
		require.Equal(t, want.registrant, may("registrant"), kind)
		require.Equal(t, want.other, may("other"), kind)
		require.Equal(t, want.other, may(""), kind)
		if kind != ReservedNot {
			again, err := ParseReservationType(kind.String())
			require.NoError(t, err)
			require.Equal(t, kind, again)
		}
	}
	_, err := ParseReservationType("")
	requireFails(t, err, store.KindInvalid, ReasonReservation)
}

// reserved is the model: keys by host, and who holds the reservation. It says what the
// specification says, with nothing about how that is stored.
type reserved struct {
	keys    map[string]uint64
	kind    ReservationType
	holders map[string]bool
}

// holdersNow are the hosts that hold a reservation of a type that host takes.
func (m *reserved) takes(host string, kind ReservationType) {
	m.kind, m.holders = kind, map[string]bool{host: true}
	if kind >= ReservedWriteAllRegistrants {
		for h := range m.keys {
			m.holders[h] = true
		}
	}
}

func (m *reserved) lose(hosts ...string) {
	for _, h := range hosts {
		delete(m.keys, h)
		delete(m.holders, h)
	}
	if len(m.holders) == 0 {
		m.kind = ReservedNot
	}
}

// with returns the hosts that have a key, or all for the key 0.
func (m *reserved) with(key uint64) (hosts []string) {
	for h, k := range m.keys {
		if key == 0 || k == key {
			hosts = append(hosts, h)
		}
	}
	return hosts
}

// do reports whether the step is carried out.
func (m *reserved) do(x *Reserve) bool {
	key, known := m.keys[x.Host]
	if x.Step == ReserveRegister {
		if known {
			return key == x.Key
		}
		if m.keys[x.Host] = x.Key; m.kind >= ReservedWriteAllRegistrants {
			m.holders[x.Host] = true
		}
		return true
	}
	if !known || key != x.Key {
		return false
	}
	switch x.Step {
	case ReserveUnregister:
		m.lose(x.Host)
	case ReserveReplace:
		if x.Other != 0 {
			m.keys[x.Host] = x.Other
		}
		return x.Other != 0
	case ReserveAcquire:
		if m.kind == ReservedNot && x.Type != ReservedNot {
			m.takes(x.Host, x.Type)
		}
		return x.Type != ReservedNot && m.kind == x.Type && m.holders[x.Host]
	case ReservePreempt:
		return m.preempt(x)
	case ReserveRelease:
		if m.holders[x.Host] && m.kind != x.Type {
			return false
		}
		if m.holders[x.Host] {
			m.kind, m.holders = ReservedNot, nil
		}
	case ReserveClear:
		m.lose(m.with(0)...)
	}
	return true
}

func (m *reserved) preempt(x *Reserve) bool {
	all := m.kind >= ReservedWriteAllRegistrants
	victims := m.with(x.Other)
	taken := all && x.Other == 0 || !all && slices.ContainsFunc(victims, func(h string) bool { return m.holders[h] })
	switch {
	case x.Type == ReservedNot, x.Other == 0 && !taken || x.Other == 0 && !all, len(victims) == 0:
		return false
	case taken:
		m.kind, m.holders = ReservedNot, nil
		m.lose(slices.DeleteFunc(victims, func(h string) bool { return h == x.Host })...)
		m.takes(x.Host, x.Type)
	default:
		m.lose(victims...)
	}
	return true
}

// TestReservations runs random steps of hosts on a volume and on the model.
func TestReservations(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		e := newEnv(t)
		b := e.create(4)
		m := &reserved{keys: map[string]uint64{}}
		hosts := []string{"one", "two", "three"}
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			host := rapid.SampledFrom(hosts).Draw(t, "host")
			x := &Reserve{
				Branch: b, Step: rapid.Map(rapid.Uint8Max(uint8(ReserveClear)), func(u uint8) ReserveStep { return ReserveStep(u) }).Draw(t, "step"), Host: host,
				Key: rapid.Uint64Range(1, 3).Draw(t, "key"), Other: rapid.Uint64Max(3).Draw(t, "other"),
				Type: rapid.Map(rapid.Uint8Max(6), func(u uint8) ReservationType { return ReservationType(u) }).Draw(t, "type"),
			}
			if key := m.keys[host]; key != 0 && rapid.IntRange(0, 4).Draw(t, "wrong key") > 0 {
				x.Key = key
			}
			before := e.volume(b).Reservations
			_, err := e.c.Reserve(ctx, e.ns, x)
			r := e.volume(b).Reservations
			if !m.do(x) {
				require.Equal(t, ReasonReservation, store.ReasonOf(err), "%+v: %v", x, err)
				require.Equal(t, before, r)
				continue
			}
			require.NoError(t, err, "%+v", x)
			require.GreaterOrEqual(t, r.Generation, before.Generation)
			require.Equal(t, m.kind, r.Type, "%+v", x)
			keys := map[string]uint64{}
			for _, h := range r.Hosts {
				keys[h.Host] = h.Key
			}
			require.Equal(t, m.keys, keys)
			for _, h := range hosts {
				require.Equal(t, m.holders[h], r.Holds(h), "%s after %+v", h, x)
			}
		}
		e.claim(b)
		require.ElementsMatch(t, slices.Collect(maps.Keys(m.keys)), hostsOf(e.volume(b)), "they outlive the owner")
	})
}

func hostsOf(v *Volume) (hosts []string) {
	for _, r := range v.Reservations.Hosts {
		hosts = append(hosts, r.Host)
	}
	return hosts
}

func TestReservationRefused(t *testing.T) {
	e := newEnv(t)
	b := e.create(4)
	for _, x := range []Reserve{{Host: "", Key: 1}, {Host: "one", Key: 0}} {
		x.Branch = b
		_, err := e.c.Reserve(ctx, e.ns, &x)
		requireFails(t, err, store.KindInvalid, ReasonReservation)
	}
	for i := range uint64(MaxRegistrants) {
		_, err := e.c.Reserve(ctx, e.ns, &Reserve{Branch: b, Host: string(rune('A' + i)), Key: 1})
		require.NoError(t, err)
	}
	_, err := e.c.Reserve(ctx, e.ns, &Reserve{Branch: b, Host: "more", Key: 1})
	requireFails(t, err, store.KindTooLarge, ReasonLimit)
}
