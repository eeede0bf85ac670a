package guard

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/store"
)

// atAnotherNode returns the mount's client at a node that knows nothing of it yet.
func (w *world) atAnotherNode(m *Mount) *machine.Client {
	g := New(w.store, w.IAM, region, time.Now, slog.New(slog.DiscardHandler))
	return machine.NewClient(&node{w.store, g, m}, w.fs.NS)
}

// reporting opens a session as a mount of a build does.
func (w *world) reporting(c *machine.Client, build string) machine.SessionID {
	session := w.session(c)
	require.NoError(w.t, c.Report(w.t.Context(), &machine.Report{Session: session, Health: machine.Health{Version: build}}))
	return session
}

// renewals are those of the first release and of 0.2.0. A mount of 0.3.0 sends them too, until it
// notices that the cluster is at version 4.
func (w *world) renewals(session machine.SessionID) []func(*machine.Client) error {
	x := machine.Renew{Session: session, Announced: 1}
	return []func(*machine.Client) error{
		func(c *machine.Client) error {
			_, err := c.Renew(w.t.Context(), &x)
			return err
		},
		func(c *machine.Client) error {
			_, err := c.KeepAlive(w.t.Context(), &machine.KeepAlive{Renew: x})
			return err
		},
	}
}

func TestMountsOfUnsupportedReleasesAreRejected(t *testing.T) {
	rejected := func(kind store.ErrKind, err error) {
		t.Helper()
		require.True(t, store.Is(err, kind), "%v", err)
		require.Empty(t, store.ReasonOf(err), "the mount would sign in again")
		require.ErrorContains(t, err, "install cairn "+version.Previous+" or later")
	}
	for _, build := range []string{"dev", "d3c8829", "0.2.0", "0.2.0+0123456789ab"} {
		for _, point := range []string{"", "fsap-a"} {
			w, ctx := newWorld(t, toA), t.Context()
			c, m := w.mount(point)
			session := w.reporting(c, build)
			clients := []*machine.Client{c}
			for _, renew := range w.renewals(session) {
				other := w.atAnotherNode(m)
				rejected(store.KindDenied, renew(other))
				clients = append(clients, other)
			}
			for _, c := range clients {
				_, err := c.Notices(ctx, session)
				rejected(store.KindPrecondition, err)
				_, err = c.Make(ctx, &machine.Make{Caller: machine.Caller{Session: session}, Dir: max(m.Root, machine.Root), Name: "f", Type: machine.TypeFile})
				rejected(store.KindPrecondition, err)
				_, err = c.OpenSession(ctx, &machine.OpenSession{Lease: machine.MaxLease})
				rejected(store.KindPrecondition, err)
			}
			require.NoError(t, c.CloseSession(ctx, &machine.CloseSession{Session: session}))
			again, _ := w.mount(point)
			w.session(again)
		}
	}
}

func TestMountsOfSupportedReleasesAreServed(t *testing.T) {
	for _, build := range []string{"", version.Previous, version.Previous + "+0123456789ab", version.Build} {
		w := newWorld(t)
		c, m := w.mount("")
		for _, renew := range w.renewals(w.reporting(c, build)) {
			require.NoError(t, renew(c), build)
			require.NoError(t, renew(w.atAnotherNode(m)), build)
		}
	}
}

func TestSuccessorOfAnUnsupportedMountIsServed(t *testing.T) {
	w := newWorld(t)
	c, _ := w.mount("")
	session := w.reporting(c, "0.2.0")
	_, err := c.Protect(t.Context(), &machine.Protect{KeepAlive: machine.KeepAlive{Renew: machine.Renew{Session: session}}})
	require.NoError(t, err)
	_, err = c.Attr(t.Context(), machine.Root)
	require.NoError(t, err)
}
