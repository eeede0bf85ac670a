package worker

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// repackTimeout bounds the reading, writing and switching of one new pack.
	repackTimeout = 30 * time.Second
	// repackCalls is how many blobs are read, or owners told, at a time.
	repackCalls = 16
)

// packer copies small blobs into new packs, and has their owners switch to the copies. If it stops before
// that, the new pack is an orphan; in between, both the old and the new blobs are in use.
type packer struct {
	w       *Worker
	reserve bool // space is short: its packs may use the disks' reserve
	waiting map[store.Class][]movable
}

// movable is a blob that waits for a pack.
type movable struct {
	owner store.Owner
	ref   store.Ref
}

func sizeOf(blobs []movable) (n int) {
	for _, b := range blobs {
		n += store.MemberRoom(int(b.ref.Len))
	}
	return n
}

// addMovable takes those of some blobs that are movable, and writes the packs that are full then.
func (p *packer) addMovable(ctx context.Context, blobs []store.Owned, statuses []*pb.BlobStatus) error {
	if p.waiting == nil {
		p.waiting = map[store.Class][]movable{}
	}
	for i, f := range statuses {
		class := store.Class(f.Class)
		ref := store.Ref{Blob: blobs[i].Blob, Len: f.Len, CRC: f.Crc}
		if f.State == pb.BlobStatus_MOVABLE && !slices.ContainsFunc(p.waiting[class], func(m movable) bool { return m.ref == ref }) {
			p.waiting[class] = append(p.waiting[class], movable{blobs[i].Owner, ref})
		}
	}
	return p.flush(ctx, store.MaxPack)
}

// flush writes packs while the blobs of a class have at least least bytes. After an error it forgets them.
func (p *packer) flush(ctx context.Context, least int) error {
	for class, blobs := range p.waiting {
		slices.SortStableFunc(blobs, func(a, b movable) int {
			return cmp.Or(cmp.Compare(a.owner.NS, b.owner.NS), bytes.Compare(a.owner.Key, b.owner.Key))
		})
		for len(blobs) > 0 && sizeOf(blobs) >= least {
			taken, err := p.write(ctx, class, blobs)
			if err != nil {
				delete(p.waiting, class)
				return err
			}
			blobs = blobs[taken:]
		}
		p.waiting[class] = blobs
	}
	return nil
}

// write makes one pack of the first of some blobs, and returns how many it is done with.
func (p *packer) write(ctx context.Context, class store.Class, blobs []movable) (taken int, err error) {
	ctx, cancel := context.WithTimeout(ctx, repackTimeout)
	defer cancel()
	var pack blob.Pack
	defer pack.Free()
	members, taken, err := p.read(ctx, &pack, blobs)
	if err != nil || len(members) == 0 {
		return taken, err
	}
	if p.reserve {
		ctx = capacity.WithReserve(ctx)
	}
	receipts, err := p.w.cfg.Blobs.PutPack(ctx, class, &pack)
	if err != nil {
		return 0, err
	}
	stored := receipts[0].Blob.Stored()
	if pg := p.w.cfg.Root.View().PG(placement.PGID(stored.PG())); receipts[0].Missing != 0 || pg == nil || pg.Class == placement.PGFallback {
		// The copies would survive less than the blobs do now (invariant 17).
		return 0, cmp.Or(p.w.cfg.Rows.Retire(ctx, stored), error(errDegraded))
	}
	p.w.cfg.Killpoint.At("repack/stored")
	return taken, p.switchOwners(ctx, class, members, receipts)
}

var errDegraded = store.Errorf(store.KindUnavailable, "pack small blobs", "not all disks accept writes")

// read fills a pack. It leaves out the blobs that are deleted or lost.
func (p *packer) read(ctx context.Context, pack *blob.Pack, blobs []movable) (members []movable, taken int, err error) {
	for some := range slices.Chunk(blobs, repackCalls) {
		got := make([]*store.Bytes, len(some))
		var reads errgroup.Group
		for i, b := range some {
			reads.Go(func() (err error) {
				got[i], err = p.w.cfg.Blobs.Get(ctx, b.ref, 0, int(b.ref.Len))
				return unlessGone(err)
			})
		}
		err := reads.Wait()
		full := false
		for i, b := range some {
			full = full || !pack.Fits(b.owner, int(b.ref.Len))
			if !full {
				taken++
			}
			if got[i] == nil {
				continue
			}
			if !full {
				pack.Add(b.owner, got[i].Parts()...)
				members = append(members, b)
			}
			got[i].Release()
		}
		if err != nil || full {
			return members, taken, err
		}
	}
	return members, taken, nil
}

// switchOwners tells each owner of its copies. members are sorted by their owners.
func (p *packer) switchOwners(ctx context.Context, class store.Class, members []movable, receipts []store.Placed) error {
	var calls errgroup.Group
	calls.SetLimit(repackCalls)
	for i := 0; i < len(members); {
		o := members[i].owner
		var copies []store.Copy
		for ; i < len(members) && members[i].owner.NS == o.NS && bytes.Equal(members[i].owner.Key, o.Key); i++ {
			copies = append(copies, store.Copy{Of: members[i].ref.Blob, Placed: receipts[i]})
		}
		calls.Go(func() error {
			defer p.w.cfg.Killpoint.At("repack/switched")
			return unlessGone(p.w.cfg.Repackers[o.NS.Kind()].Repack(ctx, p.w.cfg.Rows.Repacking(), o, class, copies))
		})
	}
	return calls.Wait()
}
