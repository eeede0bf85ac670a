package health

import (
	"fmt"
	"slices"
	"strings"

	pb "github.com/cairn-storage/cairn/proto"
)

func findSplitAndNodes(v *view) []Condition { return append(findSplit(v), findNodes(v)...) }

// findSplit reports the removed nodes that have in turn removed the nodes of this cluster.
func findSplit(v *view) []Condition {
	var others []string
	for _, r := range v.Reports {
		for _, id := range r.GetSplitFrom() {
			name := fmt.Sprintf("node %d", id)
			if i := slices.IndexFunc(v.Facts.Removed, func(n *pb.NodeRow) bool { return n.Id == id }); i >= 0 {
				name = v.Facts.Removed[i].Name
			}
			others = append(others, name)
		}
	}
	if len(others) == 0 {
		return nil
	}
	others = slices.Compact(slices.Sorted(slices.Values(others)))
	return []Condition{{
		Name: "cluster-split", Severity: Critical, Affected: others,
		What:   "the cluster has split in two",
		detail: fmt.Sprintf("%s went on as a second cluster, and neither has the other's writes", list(others)),
		Next: "send all clients to the half that is to stay, copy what it lacks from the other, and power the other off; " +
			"if this half stays, then run `cairn recover --yes --lost " + strings.Join(others, ",") + "`",
	}}
}
