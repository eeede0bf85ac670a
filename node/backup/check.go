package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/node/meta"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// probes is how many blobs are looked for at a time.
const probes = 16

// Dangling is something that refers to a blob which cannot be read.
type Dangling struct {
	In   string `json:"in"`   // a bucket, a filesystem or a family of volumes
	What string `json:"what"` // in there
	Blob string `json:"blob"` // the first such
	// Gone says that all disks which should have the blob answer, and lack it.
	Gone  bool   `json:"gone"`
	Error string `json:"error"`
}

// Checked is how far a check is, and what it has found since it last told.
type Checked struct {
	Done     int        `json:"groups_done"`
	Groups   int        `json:"groups"`
	Refs     int64      `json:"refs"`
	Dangling []Dangling `json:"dangling"`
}

// Check reads the first byte of every blob that a row refers to, and calls tell after each
// page of rows. It changes nothing, and clients may go on.
func (c Cluster) Check(ctx context.Context, tell func(Checked) error) error {
	defer c.Blobs.Reading()()
	var state Checked
	return c.scanRows(ctx, meta.Scan{}, func(rows []*pb.Row, done, groups int) error {
		state.Done, state.Groups = done, groups
		if err := c.checkRows(ctx, rows, &state); err != nil {
			return err
		}
		return tell(state)
	})
}

func (c Cluster) checkRows(ctx context.Context, rows []*pb.Row, state *Checked) error {
	found := make([]Dangling, len(rows))
	var refs atomic.Int64
	var g errgroup.Group
	g.SetLimit(probes)
	for i, row := range rows {
		g.Go(func() error {
			ns, what, all, err := meta.RefsOfRow(c.Machines, row.Key, row.Value)
			if err == nil {
				refs.Add(int64(len(all)))
				found[i] = c.probe(ctx, ns, what, all)
			}
			return err
		})
	}
	err := g.Wait()
	found = slices.DeleteFunc(found, func(d Dangling) bool { return d.Blob == "" })
	state.Refs += refs.Load()
	state.Dangling = slices.CompactFunc(found, func(a, b Dangling) bool { return a.In == b.In && a.What == b.What && a.Gone == b.Gone })
	return cmp.Or(err, ctx.Err())
}

// probe returns the zero value if all blobs are there.
func (c Cluster) probe(ctx context.Context, ns store.NS, what string, refs []store.Ref) Dangling {
	for _, ref := range refs {
		b, err := c.Blobs.Get(ctx, ref, 0, 1)
		if err != nil {
			gone := store.Is(err, store.KindNotFound) && !errors.Is(err, store.ErrUnconfirmed)
			return Dangling{c.Root.View().Describe(ns), what, ref.Blob.String(), gone, err.Error()}
		}
		b.Release()
	}
	return Dangling{}
}
