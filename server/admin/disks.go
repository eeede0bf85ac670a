package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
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

// diskHandler adds, replaces and reopens disks.
type diskHandler struct {
	nodes    localNodes
	journals journalChecker
	dev      bool
}

// replaceTimeout bounds formatting and registering a disk.
const replaceTimeout = time.Minute

func (h diskHandler) replaceDisk(r *http.Request, body client.ReplaceDiskRequest) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), replaceTimeout)
	defer cancel()
	n, row, err := h.nodes.findNode(ctx, body.Node)
	if err != nil {
		return nil, err
	}
	done := client.ReplacedDisk{Node: body.Node, Path: body.Path}
	if number, err := strconv.ParseUint(body.Path, 10, 32); err == nil {
		facts := health.Collect(ctx, n.Fabric(), n.Root())
		if slices.Contains(facts.UnplacedDisks(row.Id), uint32(number)) {
			done.Replaces = uint32(number)
			done.GroupsUnreadable, err = h.approveReplacement(ctx, n, facts, []uint32{done.Replaces}, body)
			if err != nil {
				return nil, err
			}
			return done, n.Root().MarkReplaced(ctx, placement.DiskID(number))
		}
		isPath := slices.ContainsFunc(row.Paths, func(p *pb.DiskPath) bool { return filepath.Clean(p.Path) == body.Path })
		if path, ok := facts.WhereIs(row.Id, uint32(number)); ok && !isPath {
			return nil, cannotGiveUp(body, path)
		}
	}
	reply, err := n.ReplaceDisk(ctx, placement.NodeID(row.Id), body.Path, func() (err error) {
		facts := health.Collect(ctx, n.Fabric(), n.Root())
		done.GroupsUnreadable, err = h.approveReplacement(ctx, n, facts, facts.MissingAt(row.Id, body.Path), body)
		return err
	})
	if err != nil {
		return nil, err
	}
	done.Disk, done.Replaces = reply.Disk, reply.Replaces
	return done, nil
}

// cannotGiveUp explains why a disk's number is not accepted. path is where the disk belongs, or "".
func cannotGiveUp(req client.ReplaceDiskRequest, path string) error {
	e := &store.Error{Op: "give up disk", Kind: store.KindConflict, Resource: req.Path}
	if path != "" {
		e.Err = fmt.Errorf("it belongs at %s", path)
		e.Hint = "if it has failed, mount an empty disk there, and give that path instead of the number"
		return e
	}
	e.Err = errors.New("only a disk that is missing and marked out can be given up")
	e.Hint = fmt.Sprintf("a missing disk is marked out after down_out; to rebuild its data now, run `cairn apply --drain %s`", req.Path)
	return e
}

// approveReplacement fails if missing disks may have the last copy of some data, unless the request
// is forced. It then returns how many placement groups need them.
func (h diskHandler) approveReplacement(ctx context.Context, n *node.Node, f *health.Facts, missing []uint32, req client.ReplaceDiskRequest) (groups int, err error) {
	loss := health.Loss{Disks: missing}
	if req.Force {
		last, err := f.LastCopies(loss, nil)
		return last.Groups, err
	}
	last, err := h.journals.lastCopyOf(ctx, n, f, loss)
	if err != nil || last == "" {
		return 0, err
	}
	return 0, &store.Error{
		Op: "replace disk", Kind: store.KindConflict, Resource: req.Path,
		Err:  fmt.Errorf("the missing disk may have the last copy of %s", last),
		Hint: "mount it, or bring back the other missing disks and nodes; if it is permanently lost, repeat with --force",
	}
}

func (h diskHandler) addDisk(r *http.Request, body client.AddDiskRequest) (any, error) {
	if h.dev {
		return nil, &store.Error{Op: "add disk", Kind: store.KindInvalid, Hint: "the nodes of `cairn dev` have a fixed set of disks"}
	}
	ctx, cancel := context.WithTimeout(r.Context(), replaceTimeout)
	defer cancel()
	n, row, err := h.nodes.findNode(ctx, body.Node)
	if err != nil {
		return nil, err
	}
	id, err := n.AddDisk(ctx, placement.NodeID(row.Id), config.Disk{Path: body.Path, Bytes: body.Bytes, Class: cmp.Or(strings.ToLower(body.Class), "ssd")})
	return client.AddedDisk{Node: body.Node, Path: body.Path, Disk: uint32(id)}, err
}

// reopenDisk has no timeout of its own: opening a disk may have to rebuild its index.
func (h diskHandler) reopenDisk(r *http.Request, body client.ReopenDiskRequest) (any, error) {
	ctx, cancel := context.WithTimeout(r.Context(), replaceTimeout)
	defer cancel()
	n, row, err := h.nodes.findNode(ctx, body.Node)
	if err != nil {
		return nil, err
	}
	id, err := n.ReopenDisk(r.Context(), placement.NodeID(row.Id), body.Path)
	return client.ReopenedDisk{Node: body.Node, Path: body.Path, Disk: uint32(id)}, err
}
