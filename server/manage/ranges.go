package manage

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cairn-storage/cairn/account/caller"
	"github.com/cairn-storage/cairn/blockapi/catalog"
	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/ranges"
	"github.com/cairn-storage/cairn/server/gateway"
	"github.com/cairn-storage/cairn/store"
)

// Ranges lists, splits, merges and moves metadata ranges. Their bounds are keys and directories.
type Ranges struct {
	*Names
	Catalog func() (*gateway.Files, error) // fails until the service has started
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

// List returns the ranges of a bucket, a volume or a filesystem, or without a name of all that the caller
// may list. It hides their bounds from a caller who may not list what is in them.
func (h *Ranges) List(c *caller.Caller, name string, directories bool) (*client.RangeList, error) {
	n, err := h.Nodes.FirstReady()
	if err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	viewer := c.Viewer()
	entries := maps.Clone(n.Root().View().Namespaces())
	maps.DeleteFunc(entries, func(ns store.NS, entry store.Name) bool {
		return !viewer.Reaches(entry.Owner) || listing(viewer, ns.Kind(), entry.Owner) != nil
	})
	namespaces := slices.Collect(maps.Keys(entries))
	if name != "" {
		ns, err := findNamespace(c.Context(), n, name)
		if _, listed := entries[ns]; c.Who != nil && (store.Is(err, store.KindNotFound) || err == nil && !listed) {
			err = &store.Error{Op: "find ranges", Kind: store.KindNotFound, Resource: name, Hint: "name a bucket, fs:NAME or volume:NAME that you may list"}
		}
		if err != nil {
			return nil, err
		}
		namespaces = []store.NS{ns}
	}
	list := describeRanges(c.Context(), n, namespaces...)
	if directories {
		h.nameDirectories(c.Context(), list.Ranges)
	}
	for ns, entry := range entries {
		h.hideBounds(viewer, ns, entry, list.Ranges)
	}
	return &list, nil
}

// hideBounds takes the keys and directories out of a namespace's ranges if the caller may not list them.
// The empty key stays, which marks the first and the last range. The ranges are in order.
func (h *Ranges) hideBounds(viewer *caller.Caller, ns store.NS, entry store.Name, all []client.Range) {
	name := namespaceName(ns, entry)
	first, _ := slices.BinarySearchFunc(all, name, func(x client.Range, name string) int { return cmp.Compare(x.Name, name) })
	if first == len(all) || all[first].Name != name || all[first].Start+all[first].End == "" || h.authorizeContents(viewer, ns, entry) == nil {
		return
	}
	for i := first; i < len(all) && all[i].Name == name; i++ {
		all[i].Directories = nil
		for _, bound := range []*string{&all[i].Start, &all[i].End} {
			if *bound != "" {
				*bound = client.HiddenKey
			}
		}
	}
}

// authorizeContents refuses a caller who may not list the objects or directories in a namespace.
func (h *Ranges) authorizeContents(c *caller.Caller, ns store.NS, entry store.Name) error {
	if c.Who == nil || ns.Kind() != store.KindObject && ns.Kind() != store.KindFile {
		return nil
	}
	return h.authorize(c, ns.Kind(), entry.Name, true)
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

// Change splits, merges or moves a range, and returns the ranges of its namespace. That tells on which
// side of a bound its key is, and whether a path exists.
func (h *Ranges) Change(c *caller.Caller, verb string, req client.RangeRequest) (*client.RangeList, error) {
	n, err := h.Nodes.FirstReady()
	if err == nil {
		err = c.RequireEveryAccount()
	}
	if err != nil {
		return nil, err
	}
	ns, err := findNamespace(c.Context(), n, req.Name)
	if err != nil {
		return nil, err
	}
	entry := n.Root().View().Namespaces()[ns]
	if !c.Reader().Reaches(entry.Owner) {
		return nil, caller.OtherAccount("the ranges belong to another account")
	}
	if err := h.authorizeContents(c, ns, entry); err != nil {
		return nil, err
	}
	if err := c.Proceed(); err != nil {
		return nil, err
	}
	change := ranges.Cluster.Split
	switch verb {
	case "merge":
		change = ranges.Cluster.Merge
	case "move":
		change = func(c ranges.Cluster, ctx context.Context, ns store.NS, key []byte) error {
			return c.Move(ctx, ns, key, req.Group)
		}
	}
	keys := [][]byte{[]byte(req.Key)}
	if ns.Kind() == store.KindFile {
		keys, err = h.fileKeys(c.Context(), req.Name, req.Key, verb == "split")
		if err != nil {
			return nil, err
		}
	}
	for _, key := range keys {
		if err := change(n.Ranges(), c.Context(), ns, key); err != nil {
			return nil, err
		}
	}
	list := describeRanges(c.Context(), n, ns)
	list.Key = showKey(ns, keys[0])
	return &list, nil
}
