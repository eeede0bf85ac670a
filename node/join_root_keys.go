package node

import (
	"fmt"
	"slices"

	pb "github.com/cairn-storage/cairn/proto"
)

// checkRootKeys rejects a newcomer unless it has this node's first root key, and this node has the
// newcomer's. If either side has not named its keys, the newcomer compares them when it starts.
func (j *joining) checkRootKeys(theirs []string) error {
	var report pb.ReportReply
	j.report(&report)
	var ours []string
	for _, k := range report.GetRootKeys().GetKeys() {
		if k.Configured {
			ours = append(ours, k.Name)
		}
	}
	if len(ours) == 0 || len(theirs) == 0 || slices.Contains(theirs, ours[0]) && slices.Contains(ours, theirs[0]) {
		return nil
	}
	return conflict("join", fmt.Errorf("the root key of this node is %.255q, but that of node %s is %q", theirs[0], j.id.Name, ours[0]),
		fmt.Sprintf("give this node the same encryption settings, key file and CAIRN_ROOT_KEY as %s, and join again", j.id.Name))
}
