package health

import (
	"slices"

	pb "github.com/cairn-storage/cairn/proto"
)

// addRootKeys allows for root keys that wrap stored keys and that some node lacks or cannot use. What
// they wrap is readable only through the other nodes, so no loss is promised.
func (o *Outlook) addRootKeys(loss Loss) {
	uses := rootKeyUses(o.f)
	for _, name := range sortedKeys(uses) {
		use := uses[name]
		if use.wrapped == 0 || len(use.lack)+len(use.failing) == 0 {
			continue
		}
		o.Data.limitTo(noMargin)
		o.Data.blobs = o.Data.blobs.And(noMargin)
		remains := func(n *pb.NodeRow) bool {
			return slices.Contains(use.have, n.Name) && !slices.Contains(use.failing, n.Name) && !slices.Contains(loss.Nodes, n.Id)
		}
		if slices.ContainsFunc(o.f.Nodes, remains) {
			continue
		}
		o.MissingRootKeys = append(o.MissingRootKeys, name)
		// A node that reports no keys may be the one that has it.
		mayHave := func(n *pb.NodeRow) bool {
			return slices.Contains(loss.Nodes, n.Id) && !slices.Contains(use.lack, n.Name)
		}
		o.LosesRootKey = o.LosesRootKey || slices.ContainsFunc(o.f.Nodes, mayHave)
	}
}
