package worker

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/raftgroup"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// examineTime is for how long one pass over a delete queue begins to examine packs.
	examineTime = time.Second
	// examineTimeout bounds the questions about one pack.
	examineTimeout = 3 * time.Second
	// examineFor is how many seconds after it was due a member's row still waits for its pack to be
	// examined. Then that is left to the orphan scan.
	examineFor = 3600
	// packMarks is at about how many of its members' deaths a pack is examined.
	packMarks = 16
)

// coversMark reports whether a dead member is a reason to examine its pack. Asking all owners at each death
// would cost the square of their number.
func coversMark(r meta.Deletion) bool {
	at, size := r.Blob.InPack()
	return at == 0 || (at-1)*packMarks/size != (at+store.MemberRoom(int(r.Bytes))-1)*packMarks/size
}

// endMembers examines the packs of some members in a delete queue, and ends the rows of those that it got
// to. short says that the cluster is short of space.
func (w *Worker) endMembers(ctx context.Context, g *raftgroup.Group, s *GroupStats, rows []meta.Deletion, short bool) (failed error) {
	p := &packer{w: w, reserve: short}
	began := time.Now()
	overdue := g.Now().CreatedSeconds() - examineFor
	examined := map[store.BlobID]error{}
	var done []meta.Deletion
	for _, r := range rows {
		pack := r.Blob.Stored()
		err, known := examined[pack]
		if !known && (short || coversMark(r)) {
			if time.Since(began) > examineTime {
				break
			}
			err = w.examine(ctx, pack, p, false)
			examined[pack] = err
		}
		failed = cmp.Or(failed, err)
		if err == nil || int64(r.Due) < overdue {
			done = append(done, r)
		}
	}
	if err := p.flush(ctx, 0); err != nil {
		failed = err
		done = slices.DeleteFunc(done, func(r meta.Deletion) bool { return !short && int64(r.Due) >= overdue })
	}
	if len(done) == 0 {
		return failed
	}
	w.cfg.Killpoint.At("repack/examined")
	if err := meta.Collected(ctx, g, w.cfg.Sessions.With(g.ID()), done, nil); err != nil {
		return err
	}
	s.Jobs.Deletes.Did(uint64(len(done)))
	return failed
}

// examine retires a pack whose members are all dead. It gives the live ones to p if they are less than half,
// or if the pack is loose: kept as copies.
func (w *Worker) examine(ctx context.Context, pack store.BlobID, p *packer, loose bool) error {
	members, statuses, err := w.membersOf(ctx, pack, loose)
	if err != nil || len(members) == 0 {
		return err
	}
	in := func(s pb.BlobStatus_State) bool {
		return slices.ContainsFunc(statuses, func(f *pb.BlobStatus) bool { return f.State == s })
	}
	switch {
	case in(pb.BlobStatus_PINNED) || in(pb.BlobStatus_PENDING):
		return nil // copying the others would free nothing
	case in(pb.BlobStatus_MOVABLE) && !loose && !w.cfg.Blobs.CanRepack(p.reserve):
		return nil // the orphan scan comes by again
	case in(pb.BlobStatus_MOVABLE):
		return p.addMovable(ctx, members, statuses)
	case in(pb.BlobStatus_RETAINED) && !p.reserve:
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	w.cfg.Killpoint.At("repack/dead")
	return w.cfg.Rows.Retire(ctx, pack)
}

// membersOf returns the members of a pack with their settled statuses, or none if it is gone or is to stay.
func (w *Worker) membersOf(ctx context.Context, pack store.BlobID, loose bool) ([]store.Owned, []*pb.BlobStatus, error) {
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	o, err := w.cfg.Blobs.Owner(ctx, pack)
	if err != nil || o.NS != store.PackNS {
		return nil, nil, unlessGone(err)
	}
	members, err := store.Members(pack, o.Key)
	if err != nil {
		return nil, nil, err
	}
	statuses, err := w.cfg.Rows.BlobStatuses(ctx, members)
	if err != nil {
		return nil, nil, err
	}
	var pending []store.Owned
	var all, live uint32
	for i, m := range members {
		switch all += m.Len; statuses[i].State {
		case pb.BlobStatus_PINNED:
			return nil, nil, nil
		case pb.BlobStatus_MOVABLE:
			live += m.Len
		case pb.BlobStatus_PENDING:
			pending = append(pending, m)
		}
	}
	if 2*live >= all && !loose {
		return nil, nil, nil
	}
	settled, err := w.cfg.Rows.Settle(ctx, pending)
	for i := 0; i < len(statuses) && err == nil; i++ {
		if statuses[i].State == pb.BlobStatus_PENDING {
			statuses[i], settled = settled[0], settled[1:]
		}
	}
	return members, statuses, err
}
