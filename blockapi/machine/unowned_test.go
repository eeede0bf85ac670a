package machine

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestReconcileAddsTheJournalOfUndecidedCommands(t *testing.T) {
	state := func(change func(*Unowned)) *Unowned {
		u := &Unowned{End: 5}
		u.Volume = Volume{Branch: 1, Epoch: 3, Owner: "a", Flushed: 5, Sealed: 5}
		u.Volume.Size = 1
		u.Segments = []Segment{{Number: 2, Epoch: 3, Holders: []uint32{1, 2, 3}}}
		change(u)
		return u
	}
	sealed := Segment{Number: 2, Epoch: 3, Holders: []uint32{1, 2, 3}, Sealed: true, End: 9}
	next := Segment{Number: 3, Epoch: 4, Holders: []uint32{4, 5}}
	for name, c := range map[string]struct{ later, want func(*Unowned) }{
		"a claim": {
			func(u *Unowned) { u.Volume.Epoch, u.Volume.Owner = 4, "b" },
			func(*Unowned) {},
		},
		"a seal": {
			func(u *Unowned) { u.Segments[0], u.Volume.Sealed, u.End = sealed, 9, 9 },
			func(u *Unowned) { u.Segments[0], u.End = sealed, 9 },
		},
		"a flush and a trim": {
			func(u *Unowned) { u.Segments, u.Volume.Flushed, u.Volume.Mapped, u.End = nil, 9, 1, 9 },
			func(u *Unowned) { u.End = 9 },
		},
		"a segment of a new owner": {
			func(u *Unowned) { u.Segments, u.Volume.Epoch = append(u.Segments, next), 4 },
			func(u *Unowned) { u.Segments, u.Volume.Epoch = append(u.Segments, next), 4 },
		},
		"a revert": {later: func(u *Unowned) { u.Volume.Reverted = 4 }},
		"a resize": {later: func(u *Unowned) { u.Volume.Size = 2 }},
	} {
		t.Run(name, func(t *testing.T) {
			earlier, later := state(func(*Unowned) {}), state(c.later)
			reply, ok := New().Reconcile(message(queryUnowned, &askUnowned{1}), encode(earlier), encode(later))
			require.Equal(t, c.want != nil, ok)
			if ok {
				require.Equal(t, encode(state(c.want)), reply)
			}
			_, ok = New().Reconcile(message(queryTakeover, &askTakeover{1}), encode(&earlier.Takeover), encode(&later.Takeover))
			require.False(t, ok, "a caller may drop or flush segments by this reply")
		})
	}
}

func TestReconcileKeepsTheLongerLease(t *testing.T) {
	short, long := &Takeover{Volume: Volume{Branch: 1, Lease: 10}}, &Takeover{Volume: Volume{Branch: 1, Lease: 20}}
	short.Volume.Size, long.Volume.Size = 1, 1
	reply, ok := New().Reconcile(message(queryTakeover, &askTakeover{1}), encode(short), encode(long))
	require.True(t, ok)
	require.Equal(t, encode(long), reply)
}
