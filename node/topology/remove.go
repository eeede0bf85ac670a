package topology

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const lostHint = "bring it or other nodes back; if they are lost for good, see `cairn recover --help`"

// HoldsLastCopy is the error for the removal of a node that [health.Facts.LastCopies] finds data on.
func HoldsLastCopy(name, of string) error {
	return &store.Error{
		Op: "remove node", Kind: store.KindConflict, Resource: name, Hint: lostHint,
		Err: fmt.Errorf("it may hold the last copy of %s", of),
	}
}

// CheckRemoval returns the number of a node that may be removed: one that is drained, or one that
// is down and holds the last copy of no blob. The caller checks the journals of the latter.
func CheckRemoval(f *health.Facts, name string, journals Journals) (uint32, error) {
	const op = "remove node"
	conflict := func(hint, format string, args ...any) (uint32, error) {
		return 0, &store.Error{Op: op, Kind: store.KindConflict, Resource: name, Err: fmt.Errorf(format, args...), Hint: hint}
	}
	n := nodeNamed(f, name)
	if n == nil {
		return 0, &store.Error{Op: op, Kind: store.KindNotFound, Resource: fmt.Sprintf("%q", name), Hint: "`cairn node list` shows the names"}
	}
	if placement.NodeID(n.Id) == f.Asked {
		return conflict("run the command against another node", "this is the node that received the command")
	}
	waits := []string{"it is not drained"}
	if slices.Contains(f.Plan.GetNodes(), n.Id) {
		waits = append(diskWaits(f, journals, func(d *pb.DiskRow) bool { return d.Node == n.Id }), voteWaits(f, n.Id)...)
	}
	if len(waits) == 0 {
		return n.Id, nil
	}
	if f.ReportOf(n.Id) != nil {
		hint := fmt.Sprintf("run `cairn apply --drain %s` and wait until it is safe to switch off", name)
		if drainEnded(f, name) && reportMissing(f) {
			hint = "try again in a minute; if this persists, check the group with `cairn status`"
		}
		return conflict(hint, "the node is up, and %s", strings.Join(waits, "; "))
	}
	if f.Liveness[placement.NodeID(n.Id)].State == root.Up {
		return conflict("check the network; if the node has just stopped, try again in a few seconds", "the node does not respond here but still sends heartbeats")
	}
	for _, g := range f.Groups {
		if _, leader := f.Leader(g.Id); leader == nil {
			return conflict(lostHint, "group %s has no leader", health.GroupName(g.Id))
		}
	}
	if losses := f.LostWithout([]uint32{n.Id}); len(losses) > 0 {
		return conflict(lostHint, "without it, %s", strings.Join(losses, "; "))
	}
	last, err := f.LastCopies(health.Loss{Nodes: []uint32{n.Id}}, nil)
	if err != nil {
		return 0, err
	}
	if last.Groups > 0 {
		return conflict(lostHint, "without it, blobs that lack shards may keep too few to be read, in %d placement groups", last.Groups)
	}
	return n.Id, nil
}
