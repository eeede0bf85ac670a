package node

import (
	"context"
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

func (n *Node) serveReplaceDisk(ctx context.Context, _ fabric.Peer, r *pb.ReplaceDiskRequest) (*pb.ReplaceDiskReply, error) {
	const op = "replace disk"
	if !n.isRegistered() {
		return nil, &store.Error{Op: op, Kind: store.KindUnavailable, Resource: n.id.Name, Hint: "the node is still starting; see `cairn status`"}
	}
	if err := n.paths.lock(ctx); err != nil {
		return nil, err
	}
	defer n.paths.unlock()
	i := slices.IndexFunc(n.paths.all, func(p *diskPath) bool { return filepath.Clean(p.Path) == filepath.Clean(r.Path) })
	if i < 0 {
		return nil, &store.Error{
			Op: op, Kind: store.KindNotFound, Resource: r.Path, Err: fmt.Errorf("it is not a disk of node %s", n.id.Name),
			Hint: "give the path as `cairn status` shows it; to add a disk, use `cairn disk add`",
		}
	}
	if err := n.checkPaths(ctx); err != nil {
		return nil, err
	}
	if err := n.checkEmpty(op, n.paths.all[i]); err != nil || r.CheckOnly {
		return &pb.ReplaceDiskReply{}, err
	}
	return n.replace(ctx, n.paths.all[i])
}

// replace formats a path. After a crash behind the format, the next start registers the new
// disk, and the old one is marked out after down_out like any that is missing.
func (n *Node) replace(ctx context.Context, p *diskPath) (*pb.ReplaceDiskReply, error) {
	old := n.diskByUUID(p.uuid)
	if err := n.format(p); err != nil {
		return nil, err
	}
	if err := n.attach(p); err != nil {
		return nil, err
	}
	n.paths.remember()
	if err := n.registerDisks(ctx); err != nil {
		return nil, err
	}
	reply := &pb.ReplaceDiskReply{Disk: uint32(p.open.Identity().Disk)}
	if old.GetNode() != uint32(n.id.Node) { // unknown, or moved to another node
		return reply, nil
	}
	reply.Replaces = old.Id
	return reply, n.root.MarkReplaced(ctx, placement.DiskID(old.Id))
}

func (n *Node) checkEmpty(op string, p *diskPath) error {
	e := &store.Error{
		Op: op, Kind: store.KindNotEmpty, Resource: p.Path,
		Hint: "cairn never overwrites data: mount an empty filesystem there and keep this one until `cairn status` is healthy; to use a failed disk again, run `cairn disk reopen`",
	}
	if p.open != nil {
		e.Err = fmt.Errorf("it holds disk %d, which is in use", p.open.Identity().Disk)
		return e
	}
	names, err := n.opts.Volume(p.Path).Contents()
	if err != nil || len(names) == 0 {
		return err
	}
	e.Err = fmt.Errorf("it holds data (%s)", strings.Join(names[:min(len(names), 3)], ", "))
	return e
}
