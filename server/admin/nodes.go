package admin

import (
	"context"
	"fmt"
	"net/http"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// localNodes returns the nodes of this process that are ready, the one to ask first.
type localNodes func() []*node.Node

// first returns the node to ask.
func (l localNodes) first() (*node.Node, error) {
	if nodes := l(); len(nodes) > 0 {
		return nodes[0], nil
	}
	return nil, &store.Error{
		Op: "query node", Kind: store.KindUnavailable,
		Hint: "no node of this process is ready: it is waiting for a quorum of the root Raft group, or was killed",
	}
}

// firstReady is [localNodes.first] for routes that use rows or blobs, which a starting node cannot reach yet.
func (l localNodes) firstReady() (*node.Node, error) {
	n, err := l.first()
	if err != nil {
		return nil, err
	}
	select {
	case <-n.Ready():
		return n, nil
	default:
		return nil, &store.Error{Op: "query node", Kind: store.KindUnavailable, Hint: "the node is still starting; try again, or see `cairn status`"}
	}
}

// findAny and findReady are first and firstReady for [answerFor].
func (l localNodes) findAny(*http.Request) (*node.Node, error)   { return l.first() }
func (l localNodes) findReady(*http.Request) (*node.Node, error) { return l.firstReady() }

// firstSynced is [localNodes.first], after the node has applied all that the root has committed.
func (l localNodes) firstSynced(ctx context.Context) (*node.Node, error) {
	n, err := l.first()
	if err != nil {
		return nil, err
	}
	return n, n.Root().Sync(ctx)
}

// findNode returns the node to ask, and the current row of the node with a name.
func (l localNodes) findNode(ctx context.Context, name string) (*node.Node, *pb.NodeRow, error) {
	n, err := l.firstSynced(ctx)
	if err != nil {
		return nil, nil, err
	}
	row := n.Root().View().NodeNamed(name)
	if row == nil {
		return nil, nil, &store.Error{Op: "find node", Kind: store.KindNotFound, Resource: fmt.Sprintf("%q", name), Hint: "see `cairn node list`"}
	}
	return n, row, nil
}

// currentFacts are facts with all that the root has committed: an old map could call a
// disk empty that has been given shards again.
func (l localNodes) currentFacts(r *http.Request) (*health.Facts, *node.Node, error) {
	n, err := l.firstSynced(r.Context())
	if err != nil {
		return nil, nil, err
	}
	return health.Collect(r.Context(), n.Fabric(), n.Root()), n, nil
}

// First and FirstReady implement [manage.Nodes].
func (l localNodes) First() (*node.Node, error)      { return l.first() }
func (l localNodes) FirstReady() (*node.Node, error) { return l.firstReady() }
