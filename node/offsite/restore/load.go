package restore

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	"github.com/cairn-storage/cairn/node/blob"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	namespacesAtOnce = 4
	// partBytes of names and ranges end a command of the root group.
	partBytes = 256 << 10
)

// Cluster is how a node that is ready reaches a cluster that is importing.
type Cluster struct {
	Root       *root.Client
	Rows       *meta.Client
	Blobs      *blob.Client
	Machines   []store.Machine
	Dir        string // of the node
	SigningKey []byte // in its identity
}

// Report records data that cannot be restored, durably. It is called concurrently.
type Report func(what string) error

// Load brings everything of a point into the cluster that is not damaged.
func (c Cluster) Load(ctx context.Context, from *archive.Contents, name archive.Namer, meter *record.Meter, report Report) error {
	var rows int64
	for _, g := range from.Groups[1:] { // the first is the root group
		for _, t := range g.Tables {
			rows += t.Rows
		}
	}
	meter.Begin("restoring records", rows)
	if err := c.addPlacementGroups(ctx, from.Map); err != nil {
		return err
	}
	groups, err := c.beginGeneration(ctx)
	if err != nil {
		return err
	}
	directory := assignRanges(from, groups)
	blobs := newBlobLoader(c.Blobs, from.Archive, meter)
	loads, within := errgroup.WithContext(ctx)
	loads.SetLimit(namespacesAtOnce)
	var abandoned sync.Map
	for ns, ranges := range directory {
		l := &namespaceLoader{Cluster: c, from: from, ns: ns, name: name, blobs: blobs, meter: meter, report: report}
		loads.Go(func() error {
			err := l.load(within, ranges)
			damage := archive.DamageOf(err)
			if damage == nil {
				return err
			}
			abandoned.Store(ns, true)
			return l.lost(within, "all of it", damage)
		})
	}
	if err := loads.Wait(); err != nil {
		return err
	}
	for ns := range abandoned.Range {
		delete(directory, ns.(store.NS))
	}
	return c.publish(ctx, from.Map.AllNames(), directory)
}

// Finish ends the import. The cluster then serves clients, and waits for the operator's acceptance.
func (c Cluster) Finish(ctx context.Context) error { return c.Root.Import(ctx, &pb.Import{Last: true}) }

// beginGeneration tells the metadata groups their generation, and returns them.
func (c Cluster) beginGeneration(ctx context.Context) (groups []uint32, err error) {
	view := c.Root.View()
	for _, g := range view.Groups() {
		if g.Id == uint32(root.Group) {
			continue
		}
		if err := c.Rows.BeginGeneration(ctx, g.Id, store.Era(view.Cluster().Era)); err != nil {
			return nil, err
		}
		groups = append(groups, g.Id)
	}
	slices.Sort(groups)
	return groups, nil
}

// assignRanges deals the point's ranges out to the groups, in the same way each time.
func assignRanges(from *archive.Contents, groups []uint32) map[store.NS][]*pb.RangeRow {
	directory := map[store.NS][]*pb.RangeRow{}
	turn := 0
	for _, ns := range from.Namespaces() {
		ranges := from.Map.Ranges(ns)
		for _, old := range ranges {
			r := &pb.RangeRow{Id: old.Id, Ns: old.Ns, Start: old.Start, End: old.End, Manual: old.Manual, Group: groups[turn%len(groups)], Gen: 1}
			if len(ranges) > 1 {
				r.Gen = 2
				r.Moved = true
			}
			directory[ns] = append(directory[ns], r)
			turn++
		}
	}
	return directory
}

// publish gives the root group the names, except for those of namespaces that were not restored.
// All ranges of a namespace go in one command, because the groups follow the directory.
func (c Cluster) publish(ctx context.Context, names []store.Name, directory map[store.NS][]*pb.RangeRow) error {
	part, size := &pb.Import{}, 0
	for _, n := range names {
		if !root.Imports(n.Kind) || n.NS() != 0 && directory[n.NS()] == nil {
			continue
		}
		next := &pb.Import{Names: []*pb.NameRow{root.RowOfName(n)}, Ranges: directory[n.NS()]}
		if size+proto.Size(next) > partBytes {
			if err := c.Root.Import(ctx, part); err != nil {
				return err
			}
			part, size = &pb.Import{}, 0
		}
		proto.Merge(part, next)
		size += proto.Size(next)
	}
	return c.Root.Import(ctx, part)
}
