package host

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	"github.com/cairn-storage/cairn/store"
)

// revertCase is a volume of p[0] whose first block is 1 in a snapshot, and 2 in the journal.
type revertCase struct {
	t  *testing.T
	id catalog.VolumeID
	p  [3]*process
	x  machine.Revert
}

func runRevertCase(t *testing.T, name string, f func(*testing.T, *revertCase)) {
	t.Run(name, func(t *testing.T) {
		inBubble(t, gp3, func(t *testing.T, _ *world, id catalog.VolumeID, p [3]*process) {
			first, err := p[0].Snapshot(t.Context(), id, &machine.CreateSnapshot{})
			require.NoError(t, err)
			time.Sleep(time.Minute)
			d := open(t, p[0], id)
			require.NoError(t, stamp(t.Context(), d, 0, 2))
			require.NoError(t, d.Flush(t.Context()))
			d.Close()
			f(t, &revertCase{t, id, p, machine.Revert{Token: "token", Snapshot: first}})
		})
	})
}

func (c *revertCase) connect(p *process, failover *nbd.Failover) *export {
	e, err := p.Exports().Attach(c.t.Context(), nbd.Peer{Remote: "client:1", Failover: failover}, c.id.String())
	require.NoError(c.t, err)
	return e.(*export)
}

// requireReverts reverts through p[1], and checks both the volume and its previous state.
func (c *revertCase) requireReverts(enough func([]Presence) error) machine.SnapshotID {
	previous, err := c.p[1].Revert(c.t.Context(), c.id, c.x, enough)
	require.NoError(c.t, err)
	e := c.connect(c.p[1], nil)
	defer e.Detach()
	requireNumber(c.t, e.Device, 0, 1)
	kept, err := c.p[1].OpenSnapshot(c.t.Context(), catalog.SnapshotID{Family: c.id.Family, Number: previous})
	require.NoError(c.t, err)
	defer kept.Close()
	requireNumber(c.t, kept, 0, 2)
	return previous
}

func TestRevert(t *testing.T) {
	runRevertCase(t, "the owner is idle", func(_ *testing.T, c *revertCase) { c.requireReverts(nil) })

	runRevertCase(t, "the owner died", func(_ *testing.T, c *revertCase) {
		c.p[0].kill()
		c.requireReverts(nil)
	})

	runRevertCase(t, "nodes claim the volume again", func(t *testing.T, c *revertCase) {
		attempts := 0
		c.requireReverts(func([]Presence) error {
			attempts++
			if attempts < 10 {
				open(t, c.p[attempts%3], c.id).Close()
			}
			return nil
		})
		require.GreaterOrEqual(t, attempts, 10)
	})

	runRevertCase(t, "a client connects just before the command", func(t *testing.T, c *revertCase) {
		var e *export
		attempts := 0
		_, err := c.p[1].Revert(t.Context(), c.id, c.x, func([]Presence) error {
			attempts++
			if attempts == 2 { // the first has made the owner yield
				e = c.connect(c.p[2], nil)
			}
			return nil
		})
		require.Equal(t, machine.ReasonInUse, store.ReasonOf(err), "%v", err)
		defer e.Detach()
		requireNumber(t, e.Device, 0, 2)
		require.NoError(t, stamp(t.Context(), e.Device, 0, 3))
	})

	runRevertCase(t, "a mapping reconnects, and then ends", func(t *testing.T, c *revertCase) {
		probe := func([]Presence) error {
			_, err := c.p[2].Exports().Describe(t.Context(), nbd.Peer{Failover: &nbd.Failover{}}, c.id.String()+":laptop")
			return err
		}
		require.NoError(t, probe(nil))
		_, err := c.p[1].Revert(t.Context(), c.id, c.x, probe)
		require.Equal(t, machine.ReasonInUse, store.ReasonOf(err), "%v", err)
		require.ErrorContains(t, err, "laptop")
		c.requireReverts(nil)
	})

	runRevertCase(t, "a client is fenced", func(t *testing.T, c *revertCase) {
		e := c.connect(c.p[2], nil)
		defer e.Detach()
		do := func(step machine.ReserveStep) {
			x := &machine.Reserve{Branch: c.id.Branch, Step: step, Host: "me", Key: 1, Type: machine.ReservedAccessExclusive}
			_, err := c.p[1].rows.Reserve(t.Context(), c.id.Family, x)
			require.NoError(t, err)
		}
		do(machine.ReserveRegister)
		do(machine.ReserveAcquire)
		_, err := c.p[1].Revert(t.Context(), c.id, c.x, nil)
		require.NoError(t, err)
		do(machine.ReserveClear)
		require.ErrorIs(t, stamp(t.Context(), e.Device, 0, 3), errReverted)
	})

	runRevertCase(t, "a retry keeps later writes", func(t *testing.T, c *revertCase) {
		previous := c.requireReverts(nil)
		e := c.connect(c.p[2], nil)
		defer e.Detach()
		require.NoError(t, stamp(t.Context(), e.Device, 0, 3))
		again, err := c.p[0].Revert(t.Context(), c.id, c.x, nil)
		require.NoError(t, err)
		require.Equal(t, previous, again)
		requireNumber(t, e.Device, 0, 3)
	})

	for name, at := range map[string]int{"the owner": 0, "another process": 2} {
		runRevertCase(t, name+" hangs with a client", func(t *testing.T, c *revertCase) {
			plain := c.connect(c.p[at], nil)
			defer plain.Detach()
			mapped := c.connect(c.p[at], &nbd.Failover{})
			defer mapped.Detach()
			c.p[at].Hang()
			c.requireReverts(nil)
			c.p[at].Resume()

			require.ErrorIs(t, stamp(t.Context(), plain.Device, 0, 3), errReverted)
			_, err := number(t.Context(), mapped.Device, 0)
			require.ErrorIs(t, err, errReverted)
			fresh := c.connect(c.p[at], &nbd.Failover{})
			defer fresh.Detach()
			requireNumber(t, fresh.Device, 0, 1)
			require.NotEqual(t, mapped.Info().Route.Identity, fresh.Info().Route.Identity, "a mapping must not resume")
		})
	}
}
