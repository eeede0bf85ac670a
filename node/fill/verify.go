package fill

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// RefsFunc calls visit for every blob reference in the metadata, as of some moment after the
// call began.
type RefsFunc func(ctx context.Context, visit func(ns store.NS, what string, blob store.BlobID)) error

const (
	// verifyInterval is the least pause between two scans of the metadata.
	verifyInterval = time.Second
	// verifyRest is how many times the duration of a scan the pause after it lasts.
	verifyRest = 4
)

// verification is the check of one slot, or of the target of a re-encoding, against the metadata, for one generation of its row.
// Its fields are guarded by Filler.mu.
type verification struct {
	gen    uint32
	disk   placement.DiskID
	wanted bool  // the next scan is to include it
	err    error // nil: the disk has a shard of every referenced blob
}

var errUnverified = errors.New("too few disks are left to list all its blobs, so it is being checked against the metadata")

// verified returns nil if a scan has shown that a slot is complete. Otherwise it asks for a
// scan, and returns what the last one found.
func (f *Filler) verified(p *Progress) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := slotKey{p.PG, p.Slot}
	v := f.verifications[key]
	if v == nil || v.gen != p.Gen {
		v = &verification{gen: p.Gen, disk: p.Disk, err: errUnverified}
		f.verifications[key] = v
	}
	v.wanted, p.unverified = v.err != nil, v.err != nil
	if v.err == nil {
		p.Waits = "" // what an earlier scan found
	}
	return v.err
}

// verify scans the metadata whenever slots wait for that. One scan serves all of them.
func (f *Filler) verify(ctx context.Context) {
	for pause := verifyInterval; ; {
		if retry.Sleep(ctx, pause) != nil {
			return
		}
		began := time.Now()
		if checks := f.takeChecks(); len(checks) > 0 {
			f.scan(ctx, checks)
		}
		pause = max(verifyInterval, verifyRest*time.Since(began))
	}
}

// slotCheck is a verification during a scan.
type slotCheck struct {
	of      *verification
	slot    int
	index   uint8
	local   *disk.Disk
	target  *placement.Target // set if slot is wholeGroup
	lacking int               // references to blobs that have no shard here
	first   string            // the first of them
}

func (f *Filler) takeChecks() map[placement.PGID][]*slotCheck {
	disks := f.cfg.Local.ByID()
	f.mu.Lock()
	defer f.mu.Unlock()
	checks := map[placement.PGID][]*slotCheck{}
	for key, v := range f.verifications {
		pg := f.cfg.Root.View().PG(key.pg)
		if v.wanted && pg != nil && pg.Gen == v.gen && disks[v.disk] != nil {
			c := &slotCheck{of: v, slot: key.slot, index: pg.Encoding.Index(key.slot), local: disks[v.disk]}
			if key.slot == wholeGroup {
				c.target = pg.Target
			}
			checks[key.pg] = append(checks[key.pg], c)
		}
		v.wanted = false
	}
	return checks
}

func (f *Filler) scan(ctx context.Context, checks map[placement.PGID][]*slotCheck) {
	err := f.cfg.Refs(ctx, func(ns store.NS, what string, blob store.BlobID) {
		for _, c := range checks[placement.PGID(blob.PG())] {
			if f.holds(ctx, c, blob) {
				continue
			}
			c.lacking++
			if c.lacking == 1 {
				c.first = fmt.Sprintf("%s in %s", what, f.cfg.Root.View().Describe(ns))
			}
		}
	})
	f.mu.Lock()
	defer f.mu.Unlock()
	for pg, slots := range checks {
		for _, c := range slots {
			c.of.err = err
			if c.lacking > 0 {
				c.of.err = fmt.Errorf("data cannot be read, because too few of its shards are left: %s (references in this group: %d); "+
					"bring its disks back or reopen them, and delete it only if they are lost for good: `cairn restore check` lists it", c.first, c.lacking)
			}
			if p := f.jobs[slotKey{pg, c.slot}]; p != nil && c.of.err == nil {
				p.retryAt = time.Time{}
			}
		}
	}
}

// holds reports whether a slot has its shard of a blob. Until the slot is known to be
// incomplete, a missing shard is rebuilt: it may be owed by a write that is newer than the lists.
func (f *Filler) holds(ctx context.Context, c *slotCheck, blob store.BlobID) bool {
	if c.slot == wholeGroup {
		return f.targetHas(ctx, c.target, blob)
	}
	id := disk.ShardID{Blob: blob, Index: c.index}
	if c.lacking == 0 {
		_, err := f.bring(ctx, c.local, c.of.gen, id, true)
		return err == nil
	}
	states, err := c.local.Has(ctx, []disk.ShardID{id})
	return err == nil && states[0] == disk.Present
}
