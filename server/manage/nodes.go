package manage

import (
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
)

// Nodes finds a node of this process.
type Nodes interface {
	// First returns one that may still be starting, and FirstReady one that can reach rows and blobs.
	First() (*node.Node, error)
	FirstReady() (*node.Node, error)
}

func bucketRegistry(nodes Nodes) (*bucket.Registry, error) {
	n, err := nodes.FirstReady()
	if err != nil {
		return nil, err
	}
	return bucket.NewRegistry(n.Store()), nil // large documents are rows
}

// nodeOf returns the name of a process's node, or that of the process.
func nodeOf(nodes Nodes, process string) string {
	if row := nodeRow(nodes, process); row != nil {
		return row.Name
	}
	return process
}

// nodeRow returns the node of a process, which is named NODE.NUMBER, if it is known.
func nodeRow(nodes Nodes, process string) *pb.NodeRow {
	number, _, _ := strings.Cut(process, ".")
	n, err := nodes.First()
	if err != nil {
		return nil
	}
	id, _ := strconv.ParseUint(number, 10, 32) // 0, which no node has, if it is no number
	return n.Root().View().Node(placement.NodeID(id))
}

func nodesOfDisks(nodes Nodes, disks []uint32) (names []string) {
	n, err := nodes.First()
	if err != nil {
		return nil
	}
	for _, d := range disks {
		if row := n.Root().View().Disk(placement.DiskID(d)); row != nil {
			names = append(names, nodeOf(nodes, strconv.FormatUint(uint64(row.Node), 10)))
		}
	}
	return names
}

// viewsOf converts each item of a list. The result is never nil, so its JSON is always an array.
func viewsOf[T, V any](items []T, view func(*T) V) []V {
	views := make([]V, len(items))
	for i := range items {
		views[i] = view(&items[i])
	}
	return views
}
