package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/node/recovery"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// recoverWithLoss recovers the cluster from two voters that missed changes. The three nodes that
// do not vote in the root group have a newer cluster map then. New buckets must be empty and usable
// through every survivor, and keep their data through garbage collection. It ends a seed, because
// it loses what the clients wrote.
func (b *bubble) recoverWithLoss() {
	const buckets = 4
	voters := b.rootVoters()
	require.Len(b.t, voters, 6)
	late, lost := voters[:2], voters[2:]
	survivors := slices.DeleteFunc(slices.Clone(b.Names()), func(name string) bool { return slices.Contains(lost, name) })
	for _, name := range late {
		b.boot(name).powerOff()
	}
	for i := range buckets {
		h := b.createBucket(lost[0], fmt.Sprint("lost-", i))
		op := h.newWrite("of-a-lost-bucket", asInline)
		// A metadata group may have no majority, or no leader yet.
		_ = b.attempt(lost[0], h, &op)
	}
	b.logf("%v are destroyed, and %v missed %d buckets", lost, late, buckets)
	for _, name := range lost {
		b.boot(name).powerOff()
	}
	b.destroyed = lost
	b.powerOn(0)
	b.await("the cluster is recovered with loss", func() error {
		_, err := b.Node(late[0]).Recovery().Recover(b.t.Context(), recovery.Request{Lost: lost, AcceptLoss: true})
		return err
	})

	written := map[*recorder][]history.Op{}
	write := func(through string, h *recorder, f form) {
		r := h.newWrite(fmt.Sprint(through, "-", len(written[h])), f)
		b.await(h.name(r.Key)+" is written", func() error { return b.attempt(through, h, &r) })
		written[h] = append(written[h], r)
	}
	var fresh []*recorder
	for i := range buckets {
		h := b.createBucket(survivors[i], fmt.Sprint("new-", i))
		for _, name := range survivors {
			b.await("a new bucket is listed through "+name, func() error { return b.requireEmpty(name, h.ns) })
		}
		for _, name := range survivors {
			write(name, h, asInline)
		}
		fresh = append(fresh, h)
	}
	b.replaceDestroyed(survivors[0])
	for i, name := range survivors {
		write(name, fresh[i%buckets], asCoded)
	}

	b.await("the recovery is accepted", func() error { return b.Node(survivors[0]).Root().AcceptRestore(b.t.Context()) })
	for range 2 {
		b.Advance(25 * time.Hour)
		time.Sleep(5 * time.Second)
	}
	for _, name := range survivors {
		b.await("all that was written since the recovery is read through "+name, func() error {
			for _, h := range fresh {
				for _, r := range written[h] {
					if err := b.verify(name, h, r); err != nil {
						return err
					}
				}
			}
			return nil
		})
	}
}

// requireEmpty makes one attempt to list a bucket. An object in it ends the test.
func (b *bubble) requireEmpty(through string, ns store.NS) error {
	ctx, cancel := context.WithTimeout(b.t.Context(), 2*time.Second)
	defer cancel()
	var page *machine.ListPage
	var err error = errNoPower
	b.through(through, func(st store.Store) { page, err = machine.NewClient(st).List(ctx, ns, machine.List{Max: 10}) })
	if err == nil {
		require.Empty(b.t, page.Entries, "a new bucket has objects that nobody put there")
	}
	return err
}
