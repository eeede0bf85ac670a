package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/node/scrub"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const reopenOp = "reopen disk"

// ReopenDisk has a running node use the disk at a path again: one that has failed, or one whose
// node was removed. The path need not be configured. The disk serves on return, and a scrub at full
// speed verifies its shards; every read checks its own bytes meanwhile. Nothing is deleted, and an
// interrupted call can be repeated.
func (n *Node) ReopenDisk(ctx context.Context, at placement.NodeID, path string) (placement.DiskID, error) {
	reply, err := rpc.DisksReopen.Call(ctx, n.fabric, at, &pb.ReplaceDiskRequest{Path: path})
	return placement.DiskID(reply.GetDisk()), err
}

func (s *diskSet) serveReopenDisk(ctx context.Context, _ fabric.Peer, r *pb.ReplaceDiskRequest) (_ *pb.ReplaceDiskReply, err error) {
	if !s.isRegistered() {
		return nil, &store.Error{Op: reopenOp, Kind: store.KindUnavailable, Resource: s.id.Name, Hint: "the node is still starting; see `cairn status`"}
	}
	ctx, finish := s.paths.beginCommand(ctx)
	defer finish(&err)
	d, err := s.reopenPath(ctx, filepath.Clean(r.Path))
	if err != nil {
		return nil, err
	}
	if err := s.realignDisk(ctx, d); err != nil {
		return nil, err
	}
	began, err := d.Verify(ctx)
	if err != nil {
		return nil, err
	}
	id := d.Identity().Disk
	if began && s.isReady() { // wakes the scrub, and has it compare the index with other disks
		if err := scrub.SetSpeed(ctx, s.fabric, s.id.Node, id, true); err != nil {
			return nil, err
		}
	}
	if err := s.root.TakeBack(ctx, id); err != nil {
		return nil, err
	}
	s.log.Info("a disk is reopened, and its shards are being verified", "disk", r.Path)
	return &pb.ReplaceDiskReply{Disk: uint32(id)}, nil
}

// realignDisk fits a disk to the present map. It may come from the discarded half of a split, whose
// fences would reject every backfill.
func (s *diskSet) realignDisk(ctx context.Context, d *disk.Disk) error {
	if err := s.root.Sync(ctx); err != nil {
		return err
	}
	return d.Realign(ctx, func(id uint32) uint32 {
		if pg := s.root.View().PG(placement.PGID(id)); pg != nil {
			return pg.Gen
		}
		return 0
	})
}

// reopenPath opens and registers the disk at a path, unless it is open and takes writes.
func (s *diskSet) reopenPath(ctx context.Context, path string) (*disk.Disk, error) {
	if err := s.paths.lockCommand(ctx); err != nil {
		return nil, err
	}
	defer s.paths.unlock()
	if err := s.root.Sync(ctx); err != nil {
		return nil, err
	}
	p := &diskPath{Disk: config.Disk{Path: path}}
	configured := slices.IndexFunc(s.paths.all, func(other *diskPath) bool { return other.SamePath(p.Disk) })
	if configured >= 0 {
		p = s.paths.all[configured]
	} else if !filepath.IsAbs(path) {
		return nil, store.Errorf(store.KindInvalid, reopenOp, "%q is not an absolute path", path)
	}
	s.detachDisplaced()
	if p.open != nil && p.open.NeedsReopening() {
		s.detach(p)
	}
	if p.open == nil {
		if err := s.checkReopen(ctx, p, configured < 0); err != nil {
			return nil, err
		}
		if configured < 0 {
			if err := s.addPath(p, true); err != nil {
				return nil, err
			}
		}
		if err := s.attachWith(p, true); err != nil {
			s.leaveOut(p, err)
			return nil, err
		}
	}
	s.paths.remember()
	return p.open, s.registerDisks(ctx)
}

// checkReopen rejects a path without a disk that this node may use. A new path takes the class
// and the capacity that the disk had.
func (s *diskSet) checkReopen(ctx context.Context, p *diskPath, newPath bool) error {
	err := s.identify(p)
	if p.empty {
		return &store.Error{
			Op: reopenOp, Kind: store.KindNotFound, Resource: p.Path, Err: errors.New("it holds no disk"),
			Hint: "mount the disk there; for a new disk, use `cairn disk replace` or `cairn disk add`",
		}
	}
	if errors.Is(err, syscall.EIO) {
		return conflict(reopenOp, fmt.Errorf("%s: %w", p.Path, err), "its filesystem has stopped; check the kernel log, unmount it and mount it again, then repeat the command")
	}
	if err == nil && newPath {
		row := s.diskByUUID(p.found.UUID[:])
		p.Class = className(placement.DiskClass(row.GetClass()))
		if total, _, err := diskfs.OS(p.Path).Space(); err == nil && int64(row.GetBytes()) < total {
			p.Bytes = int64(row.GetBytes())
		}
	}
	if other := s.paths.openAt(p.found.UUID[:]); err == nil && other != nil {
		err = fmt.Errorf("it holds the same disk as %s, or a copy of it", other.Path)
	}
	if err == nil {
		err = s.checkFound(ctx, p)
	}
	if err != nil {
		return conflict(reopenOp, fmt.Errorf("%s: %w", p.Path, err), "check the path and the node; a disk of another node needs a path at which no other disk belongs")
	}
	return nil
}

func className(class placement.DiskClass) string {
	switch class {
	case placement.DiskHDD:
		return "hdd"
	case placement.DiskArchive:
		return "archive"
	}
	return "ssd"
}

// resumeSuspended closes the suspended disks that can be opened again. attachFound then opens
// them. The caller holds the turn.
func (s *diskSet) resumeSuspended() {
	for _, p := range s.paths.all {
		if p.open == nil || !p.open.Suspended() || time.Now().Before(p.retryAt) {
			continue
		}
		p.retryAt = time.Now().Add(resumeAfter)
		if p.open.CanResume() {
			s.log.Warn("reopening a disk that was short of a resource", "disk", p.Path, "err", p.open.Failed())
			s.detach(p)
		}
	}
}
