package admin

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// replaceTimeout bounds formatting and registering a disk.
const replaceTimeout = time.Minute

func (s *Server) replaceDisk(r *http.Request) (any, error) {
	const op = "replace disk"
	var body client.ReplaceDiskRequest
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), replaceTimeout)
	defer cancel()
	n, row, err := s.findNode(ctx, body.Node)
	if err != nil {
		return nil, err
	}
	done := client.ReplacedDisk{Node: body.Node, Path: body.Path}
	reply, err := n.ReplaceDisk(ctx, placement.NodeID(row.Id), body.Path, func() error {
		facts := health.Collect(ctx, n.Fabric(), n.Root())
		if done.GroupsUnreadable, err = facts.LastCopies(row.Id, body.Path); err != nil || body.Force {
			return err
		}
		last := fmt.Sprintf("data: %d placement groups cannot be read without it", done.GroupsUnreadable)
		if done.GroupsUnreadable == 0 {
			volumes, err := s.lastJournalCopies(ctx, facts, health.Loss{Disks: facts.MissingAt(row.Id, body.Path)})
			if err != nil || len(volumes) == 0 {
				return err
			}
			last = "the newest writes to " + health.List(volumes)
		}
		return &store.Error{
			Op: op, Kind: store.KindConflict, Resource: body.Path,
			Err:  fmt.Errorf("the missing disk may have the last copy of %s", last),
			Hint: "mount it, or bring back the other missing disks and nodes; if it is permanently lost, repeat with --force",
		}
	})
	if err != nil {
		return nil, err
	}
	done.Disk, done.Replaces = reply.Disk, reply.Replaces
	return done, nil
}

func (s *Server) addDisk(r *http.Request) (any, error) {
	var body client.AddDiskRequest
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	if s.cfg.Cell != nil {
		return nil, &store.Error{Op: "add disk", Kind: store.KindInvalid, Hint: "the nodes of `cairn dev` have a fixed set of disks"}
	}
	ctx, cancel := context.WithTimeout(r.Context(), replaceTimeout)
	defer cancel()
	n, row, err := s.findNode(ctx, body.Node)
	if err != nil {
		return nil, err
	}
	id, err := n.AddDisk(ctx, placement.NodeID(row.Id), config.Disk{Path: body.Path, Bytes: body.Bytes, Class: cmp.Or(strings.ToLower(body.Class), "ssd")})
	return client.AddedDisk{Node: body.Node, Path: body.Path, Disk: uint32(id)}, err
}

// reopenDisk has no timeout of its own: opening a disk may have to rebuild its index.
func (s *Server) reopenDisk(r *http.Request) (any, error) {
	var body client.ReopenDiskRequest
	if err := readBody(r, &body); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), replaceTimeout)
	defer cancel()
	n, row, err := s.findNode(ctx, body.Node)
	if err != nil {
		return nil, err
	}
	id, err := n.ReopenDisk(r.Context(), placement.NodeID(row.Id), body.Path)
	return client.ReopenedDisk{Node: body.Node, Path: body.Path, Disk: uint32(id)}, err
}

// findNode returns the node to ask, and the current row of the node with a name.
func (s *Server) findNode(ctx context.Context, name string) (*node.Node, *pb.NodeRow, error) {
	n, err := s.first()
	if err == nil {
		err = n.Root().Sync(ctx)
	}
	if err != nil {
		return nil, nil, err
	}
	row := n.Root().View().NodeNamed(name)
	if row == nil {
		return nil, nil, &store.Error{Op: "find node", Kind: store.KindNotFound, Resource: fmt.Sprintf("node %q", name), Hint: "see `cairn node list`"}
	}
	return n, row, nil
}
