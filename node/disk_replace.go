package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// ReplaceDisk has a running node format the empty directory at one of its configured paths.
// The disk that belonged there is marked out, which starts its rebuild; if it turns up again,
// it is used again. A directory that holds anything is rejected with [store.KindNotEmpty].
// approve is called once the path is known to be empty and the view shows that; its error ends
// the replacement.
func (n *Node) ReplaceDisk(ctx context.Context, at placement.NodeID, path string, approve func() error) (*pb.ReplaceDiskReply, error) {
	if _, err := rpc.DisksReplace.Call(ctx, n.fabric, at, &pb.ReplaceDiskRequest{Path: path, CheckOnly: true}); err != nil {
		return nil, err
	}
	if err := n.root.Sync(ctx); err != nil {
		return nil, err
	}
	if err := approve(); err != nil {
		return nil, err
	}
	return rpc.DisksReplace.Call(ctx, n.fabric, at, &pb.ReplaceDiskRequest{Path: path})
}

func (s *diskSet) serveReplaceDisk(ctx context.Context, _ fabric.Peer, r *pb.ReplaceDiskRequest) (_ *pb.ReplaceDiskReply, err error) {
	const op = "replace disk"
	if !s.isRegistered() {
		return nil, &store.Error{Op: op, Kind: store.KindUnavailable, Resource: s.id.Name, Hint: "the node is still starting; see `cairn status`"}
	}
	ctx, finish := s.paths.beginCommand(ctx)
	defer finish(&err)
	if err := s.paths.lockCommand(ctx); err != nil {
		return nil, err
	}
	defer s.paths.unlock()
	i := slices.IndexFunc(s.paths.all, func(p *diskPath) bool { return filepath.Clean(p.Path) == filepath.Clean(r.Path) })
	if i < 0 {
		return nil, &store.Error{
			Op: op, Kind: store.KindNotFound, Resource: r.Path, Err: fmt.Errorf("it is not a disk of node %s", s.id.Name),
			Hint: "give the path as `cairn status` shows it; to add a disk, use `cairn disk add`",
		}
	}
	if err := s.checkPaths(ctx); err != nil {
		return nil, err
	}
	if err := s.checkEmpty(op, s.paths.all[i]); err != nil || r.CheckOnly {
		return &pb.ReplaceDiskReply{}, err
	}
	return s.replace(ctx, s.paths.all[i])
}

// replace formats a path. After a crash behind the format, the next start registers the new
// disk, and the old one is marked out after down_out like any that is missing.
func (s *diskSet) replace(ctx context.Context, p *diskPath) (*pb.ReplaceDiskReply, error) {
	old := s.diskByUUID(p.uuid)
	if err := s.format(p); err != nil {
		return nil, err
	}
	if err := s.attach(p); err != nil {
		s.leaveOut(p, err)
		return nil, err
	}
	s.paths.remember()
	if err := s.registerDisks(ctx); err != nil {
		return nil, err
	}
	reply := &pb.ReplaceDiskReply{Disk: uint32(p.open.Identity().Disk)}
	if old.GetNode() != uint32(s.id.Node) { // unknown, or moved to another node
		return reply, nil
	}
	reply.Replaces = old.Id
	return reply, s.root.MarkReplaced(ctx, placement.DiskID(old.Id))
}

func (s *diskSet) checkEmpty(op string, p *diskPath) error {
	e := &store.Error{
		Op: op, Kind: store.KindNotEmpty, Resource: p.Path,
		Hint: "cairn never overwrites data: mount an empty filesystem there and keep this one until `cairn status` is healthy; to use a failed disk again, run `cairn disk reopen`",
	}
	if p.open != nil {
		e.Err = fmt.Errorf("it holds disk %d, which is in use", p.open.Identity().Disk)
		e.Hint = "a disk is released once it is drained, or has failed and is marked out; then unmount it and mount the new one; `cairn status` says what it waits for"
		return e
	}
	system := []uint64{filesystemAt("/"), filesystemAt(s.cfg.Dir), filesystemAt(filepath.Dir(p.Path))}
	if p.filesystem != 0 && !slices.Contains(system, p.filesystem) && slices.Contains(system, filesystemAt(p.Path)) {
		e.Kind, e.Err = store.KindPrecondition, errors.New("its former disk had a filesystem of its own, and none is mounted there now")
		e.Hint = "mount the new disk first; to use the directory itself, restart the node and try again"
		return e
	}
	names, err := s.opts.Volume(p.Path).Contents()
	if err != nil || len(names) == 0 {
		return err
	}
	e.Err = fmt.Errorf("it holds data (%s)", strings.Join(names[:min(len(names), 3)], ", "))
	return e
}
