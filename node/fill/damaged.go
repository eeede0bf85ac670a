package fill

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// damageInterval is how often disks are asked whether a read found damage.
	damageInterval = 15 * time.Second
	// mendTimeout keeps one shard from holding up the others for ever.
	mendTimeout = time.Minute
	// namedLosses is how many lost blobs of a disk are reported by name.
	namedLosses = 16
)

// UsedFunc asks the owner of a blob, linearizably, whether it refers to it.
type UsedFunc func(context.Context, store.Owner, store.BlobID) (bool, error)

// Damaged returns the marked shards of a disk, but for strays: their slot is complete on
// another disk, so nothing is missing and nothing is to be rebuilt here.
func Damaged(view *root.View, d *disk.Disk) []disk.ShardID {
	id := d.Identity().Disk
	return slices.DeleteFunc(d.Damaged(), func(s disk.ShardID) bool {
		return stray(view.PG(placement.PGID(s.Blob.PG())), id, s.Index)
	})
}

// stray tells whether a disk is known neither to hold a slot nor to be handing it over.
func stray(pg *placement.PG, id placement.DiskID, index uint8) bool {
	if pg == nil {
		return false
	}
	slot, current := pg.Slot(index)
	return !current || pg.Holders[slot] != id && !slices.Contains(pg.Sources(), id)
}

// Mend has the marked shards replaced now. It does not wait for that.
func (f *Filler) Mend() {
	select {
	case f.marked <- struct{}{}:
	default: // it is going to look already
	}
}

// Unmended tells which marked shards of a disk the last attempt has left, and why. The
// result is shared and must not be changed.
func (f *Filler) Unmended(id placement.DiskID) *pb.MendReport {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.unmended[id]
}

// watchDamage replaces shards that failed a check. The disk marked them when
// that happened, and the marks outlive a restart.
func (f *Filler) watchDamage(ctx context.Context) {
	tick := time.NewTicker(damageInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-f.marked:
		case <-ctx.Done():
			return
		}
		f.mendAll(ctx)
	}
}

func (f *Filler) mendAll(ctx context.Context) {
	for id, d := range f.cfg.Local.ByID() {
		n, rest := f.mendDisk(ctx, id, d)
		if ctx.Err() != nil {
			return
		}
		if n > 0 {
			f.cfg.Logger.Info("damaged shards replaced", "disk", id, "shards", n)
		}
		if rest.Left > 0 && rest.Left != f.Unmended(id).GetLeft() {
			f.cfg.Logger.Warn("damaged shards remain", "disk", id, "shards", rest.Left, "err", rest.Why)
		}
		f.mu.Lock()
		f.unmended[id] = rest
		f.mu.Unlock()
	}
}

// mendDisk rebuilds the marked shards of a disk. It goes on after one that cannot be
// rebuilt now.
func (f *Filler) mendDisk(ctx context.Context, id placement.DiskID, d *disk.Disk) (mended int, rest *pb.MendReport) {
	rest = &pb.MendReport{}
	for _, s := range Damaged(f.cfg.Root.View(), d) {
		lost, err := f.mend(ctx, id, d, s)
		if ctx.Err() != nil {
			break
		}
		if err == nil {
			mended++
			continue
		}
		if f.unmarkRemnant(ctx, d, s) {
			continue
		}
		rest.Left, rest.Why = rest.Left+1, err.Error()
		if lost != "" {
			rest.LostBlobs = append(rest.LostBlobs, lost)
		}
	}
	slices.Sort(rest.LostBlobs)
	rest.Lost = uint64(len(rest.LostBlobs))
	rest.LostBlobs = slices.Clone(rest.LostBlobs[:min(rest.Lost, namedLosses)])
	return mended, rest
}

// mend rebuilds one shard. lost names its blob if all holders answer and too few have a
// good shard, unless its owner says that it does not need it.
func (f *Filler) mend(ctx context.Context, id placement.DiskID, d *disk.Disk, s disk.ShardID) (lost string, err error) {
	pg := f.cfg.Root.View().PG(placement.PGID(s.Blob.PG()))
	_, slot := placement.SplitIndex(s.Index)
	if pg == nil || slices.Index(pg.Holders, id) != slot {
		return "", fmt.Errorf("shard %s has been reassigned to another disk and is not needed here", s)
	}
	ctx, cancel := context.WithTimeout(ctx, mendTimeout)
	defer cancel()
	_, err = f.bring(ctx, d, pg.Gen, s, true)
	if !errors.Is(err, errNotRebuilt) || !store.Is(err, store.KindCorrupt) && !store.Is(err, store.KindNotFound) {
		return "", err
	}
	owner, unknown := f.cfg.Blobs.Owner(ctx, s.Blob)
	switch {
	case store.Is(unknown, store.KindCorrupt): // no header is left to tell
		return "blob " + s.Blob.String(), err
	case unknown != nil:
		return "", err
	}
	if used, err := f.cfg.Used(ctx, owner, s.Blob); err == nil && !used {
		return "", fmt.Errorf("nothing refers to blob %s: it is awaiting garbage collection", s.Blob)
	}
	if members, _ := store.Members(s.Blob, owner.Key); owner.NS == store.PackNS && len(members) > 0 {
		return fmt.Sprintf("pack %s (%d blobs, the first for key %q of %s)", s.Blob, len(members), members[0].Key, f.cfg.Root.View().Describe(members[0].NS)), err
	}
	return fmt.Sprintf("blob %s (key %q of %s)", s.Blob, owner.Key, f.cfg.Root.View().Describe(owner.NS)), err
}
