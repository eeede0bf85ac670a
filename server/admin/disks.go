package admin

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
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
	n, err := s.first()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(r.Context(), replaceTimeout)
	defer cancel()
	if err := n.Root().Sync(ctx); err != nil {
		return nil, err
	}
	row := n.Root().View().NodeNamed(body.Node)
	if row == nil {
		return nil, &store.Error{Op: op, Kind: store.KindNotFound, Resource: fmt.Sprintf("node %q", body.Node), Hint: "see `cairn node list`"}
	}
	done := client.ReplacedDisk{Node: body.Node, Path: body.Path}
	reply, err := n.ReplaceDisk(ctx, placement.NodeID(row.Id), body.Path, func() error {
		facts := health.Collect(ctx, n.Fabric(), n.Root())
		if done.GroupsUnreadable, err = facts.LastCopies(row.Id, body.Path); err != nil || done.GroupsUnreadable == 0 || body.Force {
			return err
		}
		return &store.Error{
			Op: op, Kind: store.KindConflict, Resource: body.Path,
			Err:  fmt.Errorf("the missing disk may have the last copy of data: %d placement groups cannot be read without it", done.GroupsUnreadable),
			Hint: "mount it, or bring back the other missing disks and nodes; if it is permanently lost, repeat with --force",
		}
	})
	if err != nil {
		return nil, err
	}
	done.Disk, done.Replaces = reply.Disk, reply.Replaces
	return done, nil
}
