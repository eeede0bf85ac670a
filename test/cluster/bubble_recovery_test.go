package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/store"
)

// loseVoter keeps a voter of the root group off for so long that it is replaced.
func (b *bubble) loseVoter(zone byte) {
	n := b.Node("a1")
	for _, id := range n.Root().View().GroupNodes(0) {
		if name := n.Root().View().Node(id).Name; name[0] == zone {
			b.logf("%s stays off", name)
			b.boot(name).powerOff()
			b.powerOn(25 * time.Second)
			return
		}
	}
}

// loseZoneAndNode destroys zone c and a node of zone b, reads through the others, recovers, and
// replaces the four with empty nodes of the same names.
func (b *bubble) loseZoneAndNode() {
	lost := []string{fmt.Sprint("b", 1+b.seed/7%2), "c1", "c2", "c3"}
	before := b.send("a1", bubbleClients, b.history.newWrite("before", asInline))
	require.Empty(b.t, before.Error)
	b.logf("%v are destroyed", lost)
	for _, name := range lost {
		b.boot(name).powerOff()
	}
	b.destroyed = lost
	time.Sleep(10 * time.Second)
	for _, name := range b.Names() {
		if !slices.Contains(lost, name) {
			require.NoError(b.t, b.verify(name, b.history, before))
		}
	}

	attempts := 0
	b.await("the cluster is recovered", func() error {
		b.powerOn(0)
		attempts++
		at, err := fmt.Sprint("a", 1+attempts%3), error(errNoPower)
		n := b.Node(at)
		if !b.through(at, func(store.Store) { _, err = n.Recovery().Recover(b.t.Context(), recovery.Request{Lost: lost}) }) {
			return errNoPower
		}
		return err
	})
	b.powerOn(0)
	b.replaceDestroyed("a1")
}

// replaceDestroyed has a survivor let empty nodes with the names of the destroyed ones join.
func (b *bubble) replaceDestroyed(survivor string) {
	lost := b.destroyed
	for _, name := range lost {
		b.Wipe(name)
		b.boot(name).forget()
		b.Invite(name, survivor)
	}
	b.destroyed = nil
	for _, name := range lost {
		b.Restart(name)
	}
}
