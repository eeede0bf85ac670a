package offsite

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/store"
)

// The clock jumps so that small blobs become old enough to be packed, and deleted ones to be
// collected. All points stay within the hour in which none expires.
const clockSteps, clockStep = 2, 16 * time.Minute

// disturber changes ranges, has blobs packed, compacts the volume and kills nodes. A request may fail, because
// earlier ones are in progress.
type disturber struct {
	*cluster
	family    store.NS
	succeeded map[string]int
}

func newDisturber(c *cluster) *disturber {
	volumes := must(c.admin.ListVolumes(c.t.Context()))(c.t)
	return &disturber{c, must(catalog.ParseVolumeID(volumes[0].ID))(c.t).Family, map[string]int{}}
}

func (d *disturber) count(what string, err error) {
	if err == nil {
		d.succeeded[what]++
	}
}

func (d *disturber) disturb(round int) {
	ctx := d.t.Context()
	key := func(round int) string { return fmt.Sprintf("%02d", 5+round*13%35) }
	for _, x := range []client.RangeRequest{{Name: "busy", Key: key(round)}, {Name: "fs:busy", Key: fmt.Sprint("/", round%2)}} {
		_, err := d.admin.SplitRange(ctx, x)
		d.count("split", err)
		x.Group = uint32(1 + round%3)
		_, err = d.admin.MoveRange(ctx, x)
		d.count("move", err)
	}
	_, err := d.admin.MergeRanges(ctx, client.RangeRequest{Name: "busy", Key: key(round + 32)})
	d.count("merge", err)
	d.count("compaction", d.compact())
	if long && round == 2 {
		d.count("compaction", persist(ctx, d.flushAndCompact))
	}
	if round%6 == 0 {
		d.repack()
	}
	if round%2 == 1 {
		victim := []string{"b1", "a1", "c1", "a2", "b2", "c2"}[round/2%6]
		assert.NoError(d.t, errors.Join(d.cell.Kill(victim), d.cell.Start(victim)))
	}
}

// repack lets time pass. It returns when some objects that nobody writes have moved to other blobs.
func (d *disturber) repack() {
	ctx := d.t.Context()
	where := map[string]store.BlobID{}
	survey := func() error {
		return d.cell.Live()[0].Backups().EachRef(ctx, func(_ store.NS, what string, id store.BlobID) {
			if was, known := where[what]; known && was != id && strings.Contains(what, "loose/") {
				d.succeeded["repacking"]++
			}
			where[what] = id
		})
	}
	assert.NoError(d.t, persist(ctx, survey))
	d.behind.Add(-int64(clockStep))
	assert.NoError(d.t, persist(ctx, func() error {
		if err := survey(); err != nil || d.succeeded["repacking"] > 0 {
			return err
		}
		return errors.New("no blob was repacked")
	}))
}

func (d *disturber) compact() error {
	ctx, engine := d.t.Context(), d.cell.Store()
	sparse, err := machine.NewClient(engine).Sparse(ctx, d.family, store.BlobID{}, 40, machine.MaxPage)
	if err != nil || len(sparse.Blobs) == 0 {
		return cmp.Or(err, errors.New("no blob is sparse"))
	}
	cfg := volume.Config{Store: engine, Keys: kms.New(engine, d.cell.Live()[0].ClusterKey()), Cache: volume.NewCache(16 * mib)}
	return volume.Compact(ctx, cfg, d.family)
}

// flushAndCompact succeeds if it is repeated: between rare flushes whole blobs die, and none is sparse.
func (d *disturber) flushAndCompact() error {
	x, err := d.admin.CreateSnapshot(d.t.Context(), "busy", client.CreateSnapshotRequest{})
	if err != nil {
		return err
	}
	return errors.Join(d.admin.DeleteSnapshot(d.t.Context(), x.ID, client.DeleteSnapshotOptions{}), d.compact())
}

// check requires that the long form has had each disturbance. The short one may end too soon.
func (d *disturber) check() {
	eventually(d.t, func() error {
		seen := map[store.BlobID]bool{}
		return d.cell.Live()[0].Backups().EachRef(d.t.Context(), func(ns store.NS, _ string, id store.BlobID) {
			if ns.Kind() == store.KindObject && seen[id] {
				d.succeeded["packing"]++
			}
			seen[id] = true
		})
	})
	d.t.Log(d.succeeded)
	for _, what := range []string{"split", "move", "compaction", "packing"} {
		assert.True(d.t, !long || d.succeeded[what] > 0, "there was no %s", what)
	}
}
