package admin

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/ranges"
	"github.com/cairn-storage/cairn/store"
)

// rangeHandler lists, splits, merges and moves metadata ranges.
type rangeHandler struct {
	nodes localNodes
	files fileService
}

// rangePrefixes begin the names of namespaces that are not buckets.
var rangePrefixes = map[store.Kind]string{store.KindFile: "fs:", store.KindBlock: "volume:", store.KindTable: "table:"}

// namespaceName is what the routes of ranges call a namespace. A volume shares one with its snapshots
// and clones, which goes by the id of the first volume.
func namespaceName(ns store.NS, entry store.Name) string {
	if ns.Kind() == store.KindBlock {
		entry.Name = catalog.VolumeID{Family: ns, Branch: machine.Branch(1)}.String()
	}
	return rangePrefixes[ns.Kind()] + entry.Name
}

// findNamespace is the inverse of namespaceName. It also takes the name or the id of any volume.
func findNamespace(ctx context.Context, n *node.Node, name string) (store.NS, error) {
	if volume, ok := strings.CutPrefix(name, rangePrefixes[store.KindBlock]); ok {
		id, err := catalog.New(n.Store()).Resolve(ctx, volume)
		return id.Family, err
	}
	kind := store.KindObject
	nameKind := store.NameBucket
	rest := strings.TrimSuffix(strings.TrimPrefix(name, "s3://"), "/")
	if fs, ok := strings.CutPrefix(name, rangePrefixes[store.KindFile]); ok {
		kind = store.KindFile
		nameKind = store.NameFilesystem
		rest = fs
	} else if table, ok := strings.CutPrefix(name, rangePrefixes[store.KindTable]); ok {
		kind = store.KindTable
		nameKind = store.NameTable
		rest = table
	}
	entry, err := n.Root().Lookup(ctx, nameKind, rest)
	if store.Is(err, store.KindNotFound) {
		err = &store.Error{Op: "find ranges", Kind: store.KindNotFound, Resource: fmt.Sprintf("%.80q", name), Hint: "name a bucket, fs:NAME or volume:NAME"}
	}
	return store.MakeNS(kind, entry.ID), err
}

func (h rangeHandler) listRanges(r *http.Request) (any, error) {
	n, err := h.nodes.firstReady()
	if err != nil {
		return nil, err
	}
	namespaces := slices.Collect(maps.Keys(n.Root().View().Namespaces()))
	if name := r.URL.Query().Get("name"); name != "" {
		ns, err := findNamespace(r.Context(), n, name)
		if err != nil {
			return nil, err
		}
		namespaces = []store.NS{ns}
	}
	list := describeRanges(r.Context(), n, namespaces...)
	if r.URL.Query().Get("directories") == "true" {
		h.nameDirectories(r.Context(), list.Ranges)
	}
	return list, nil
}

func describeRanges(ctx context.Context, n *node.Node, namespaces ...store.NS) client.RangeList {
	list := client.RangeList{Ranges: []client.Range{}}
	entries := n.Root().View().Namespaces()
	for _, r := range n.Ranges().List(ctx, namespaces...) {
		list.Ranges = append(list.Ranges, client.Range{
			Name: namespaceName(store.NS(r.Ns), entries[store.NS(r.Ns)]), Start: showKey(store.NS(r.Ns), r.Start), End: showKey(store.NS(r.Ns), r.End),
			Group: r.Group, MovingTo: r.To, Manual: r.Manual, Measured: r.Load != nil, Bytes: r.Load.GetBytes(), Writes: r.Load.GetWrites(),
		})
	}
	slices.SortStableFunc(list.Ranges, func(a, b client.Range) int { return cmp.Compare(a.Name, b.Name) })
	return list
}

// changeRange serves a change, and answers with the ranges of its namespace.
func (h rangeHandler) changeRange(r *http.Request, n *node.Node, req client.RangeRequest) (any, error) {
	ns, err := findNamespace(r.Context(), n, req.Name)
	if err != nil {
		return nil, err
	}
	c := recordingOf(r).check
	entry := n.Root().View().Namespaces()[ns]
	if c.blindTo(entry.Owner) { // a range is named by the keys in it
		return nil, otherAccounts("the ranges belong to another account")
	}
	// The result of a change tells on which side of a bound its key is, and whether a path exists.
	if err := c.askForNames(ns.Kind(), namespaceName(ns, entry)); err != nil {
		return nil, err
	}
	change := ranges.Cluster.Split
	switch path.Base(r.URL.Path) {
	case "merge":
		change = ranges.Cluster.Merge
	case "move":
		change = func(c ranges.Cluster, ctx context.Context, ns store.NS, key []byte) error {
			return c.Move(ctx, ns, key, req.Group)
		}
	}
	keys := [][]byte{[]byte(req.Key)}
	if ns.Kind() == store.KindFile {
		keys, err = h.fileKeys(r.Context(), req.Name, req.Key, path.Base(r.URL.Path) == "split")
		if err != nil {
			return nil, err
		}
	}
	for _, key := range keys {
		if err := change(n.Ranges(), r.Context(), ns, key); err != nil {
			return nil, err
		}
	}
	list := describeRanges(r.Context(), n, ns)
	list.Key = showKey(ns, keys[0])
	return list, nil
}
