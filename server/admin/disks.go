package admin

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// ReplaceDisk is the request of POST /v1/disks/replace.
type ReplaceDisk struct {
	Node string `json:"node"`
	Path string `json:"path"`
	// Force replaces the disk even if data cannot be read without it.
	Force bool `json:"force"`
}

// ReplacedDisk is the response.
type ReplacedDisk struct {
	Node     string           `json:"node"`
	Path     string           `json:"path"`
	Disk     placement.DiskID `json:"disk"`
	Replaces placement.DiskID `json:"replaces,omitempty"`
	// Unreadable counts the placement groups that cannot be rebuilt without the old disk.
	Unreadable int `json:"groups_unreadable"`
}

// replaceTimeout bounds formatting and registering a disk.
const replaceTimeout = time.Minute

func (s *Server) replaceDisk(r *http.Request) (any, error) {
	const op = "replace disk"
	var body ReplaceDisk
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
	done := ReplacedDisk{Node: body.Node, Path: body.Path}
	reply, err := n.ReplaceDisk(ctx, placement.NodeID(row.Id), body.Path, func() error {
		facts := health.Collect(ctx, n.Fabric(), n.Root())
		if done.Unreadable, err = facts.LastCopies(row.Id, body.Path); err != nil || done.Unreadable == 0 || body.Force {
			return err
		}
		return &store.Error{
			Op: op, Kind: store.KindConflict, Resource: body.Path,
			Err:  fmt.Errorf("the missing disk may have the last copy of data: %d placement groups cannot be read without it", done.Unreadable),
			Hint: "mount it, or bring back the other disks and nodes that are missing; if it is lost for good, repeat with --force",
		}
	})
	if err != nil {
		return nil, err
	}
	done.Disk, done.Replaces = placement.DiskID(reply.Disk), placement.DiskID(reply.Replaces)
	return done, nil
}
