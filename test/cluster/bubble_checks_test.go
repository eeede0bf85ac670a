package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/history"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// await gives the cluster five minutes of the bubble's time to pass a check.
func (b *bubble) await(what string, check func() error) {
	b.t.Helper()
	deadline := time.Now().Add(5 * time.Minute)
	for err := check(); err != nil; err = check() {
		if time.Now().After(deadline) {
			b.t.Fatalf("waited in vain until %s: %v", what, err)
		}
		time.Sleep(2 * time.Second)
	}
	b.logf("%s", what)
}

func (b *bubble) serving() error {
	for _, name := range b.Names() {
		if !b.send(name, 0, b.history.newWrite(name, asCopies)).Acknowledged() {
			return fmt.Errorf("a put through %s fails", name)
		}
	}
	return nil
}

func (b *bubble) healthy() error {
	n := b.Node("a1")
	s := health.Compute(health.Collect(b.t.Context(), n.Fabric(), n.Root()))
	if plan := n.Root().View().Plan(); plan != nil && plan.DoneMs == 0 {
		return fmt.Errorf("a plan is under way: %+v", s.Reencoding)
	}
	if s.Verdict != health.Healthy || moving(b.Cluster) > 0 {
		return fmt.Errorf("%s, %d slots move: %+v", s.Verdict, moving(b.Cluster), s.Conditions)
	}
	return nil
}

// readBack reads every key, and checks the history with those reads at its end.
func (b *bubble) readBack() {
	h := b.history
	for _, key := range h.names {
		b.await(key+" is read", func() error {
			got := b.send("a1", 0, history.Op{Kind: history.Read, Key: h.key(key)})
			require.Empty(b.t, h.lost)
			if got.Error != "" {
				return fmt.Errorf("a get of %s fails: %s", key, got.Error)
			}
			return nil
		})
	}
	h.requireLinearizable(b.t)
}

// withLive returns a check of the stored blobs that objects refer to. Packing keeps changing those.
func (b *bubble) withLive(check func(live map[store.BlobID]bool) error) func() error {
	return func() error {
		live := map[store.BlobID]bool{}
		err := b.Node("a1").Backups().EachRef(b.t.Context(), func(_ store.NS, _ string, blob store.BlobID) { live[blob] = true })
		if err != nil {
			return err
		}
		return check(live)
	}
}

// whole checks that the blobs have all their shards where the map says.
func (b *bubble) whole(live map[store.BlobID]bool) error {
	slots, _ := shards(b.t, b.Cluster)
	for blob := range live {
		pg := b.Node("a1").Root().View().PG(placement.PGID(blob.PG()))
		if slots[blob] != 1<<len(pg.Holders)-1 {
			return fmt.Errorf("%s has the shards %b in %+v", blob, slots[blob], *pg)
		}
	}
	// No disk forgets here, so a shard that only a comparison has brought was lost by a bug.
	for _, name := range b.Names() {
		for _, d := range b.Node(name).Data().ByID() {
			found, _, err := d.Findings(0)
			if err != nil || slices.ContainsFunc(found, func(f disk.Finding) bool { return f.By == disk.ByComparison }) {
				return fmt.Errorf("%s lacked shards that were not owed: %v, %v", name, found, err)
			}
		}
	}
	return nil
}

// noOrphans checks that the disks have nothing else.
func (b *bubble) noOrphans(live map[store.BlobID]bool) error {
	slots, strays := shards(b.t, b.Cluster)
	for blob, have := range slots {
		if !live[blob] {
			return fmt.Errorf("nothing refers to %s, which has the shards %b", blob, have)
		}
	}
	if strays > 0 {
		return fmt.Errorf("%d shards are not at their holders", strays)
	}
	return nil
}
