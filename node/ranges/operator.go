package ranges

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Range is a row of the directory with what its group has measured.
type Range struct {
	*pb.RangeRow
	Load *pb.RangeLoad // nil: it is not known
}

// List returns the ranges of namespaces, each's in order.
func (c Cluster) List(ctx context.Context, namespaces ...store.NS) (all []Range) {
	type place struct {
		ns         uint64
		start, end string
	}
	q := &pb.MetaSurvey{Listing: true}
	loads := map[place]*pb.RangeLoad{}
	if len(namespaces) == 1 {
		q.Ns = uint64(namespaces[0])
	}
	for _, reply := range c.survey(ctx, q) {
		for _, g := range reply.Groups {
			for _, x := range g.Ranges {
				loads[place{x.Ns, string(x.Start), string(x.End)}] = x
			}
		}
	}
	for _, ns := range namespaces {
		for _, r := range c.Root.View().Ranges(ns) {
			all = append(all, Range{r, loads[place{r.Ns, string(r.Start), string(r.End)}]})
		}
	}
	return all
}

// Split makes a range begin at a key. The balancer does not undo that. It may be repeated.
func (c Cluster) Split(ctx context.Context, ns store.NS, key []byte) error {
	return c.change(ctx, ns, key, func(r *pb.RangeRow) error {
		if len(key) > 0 && bytes.Equal(r.Start, key) {
			return nil
		}
		return c.Root.Split(ctx, r, key, true)
	})
}

// Merge adds the range that begins at a key to the one before it.
func (c Cluster) Merge(ctx context.Context, ns store.NS, key []byte) error {
	return c.change(ctx, ns, key, func(r *pb.RangeRow) error {
		if !bytes.Equal(r.Start, key) {
			return &store.Error{Op: "merge ranges", Kind: store.KindNotFound, Err: fmt.Errorf("none begins at %q", key), Hint: "see `cairn metadata ranges`"}
		}
		return c.Root.Merge(ctx, r)
	})
}

// Move begins to move the range of a key to a group, unless it is there or on its way.
func (c Cluster) Move(ctx context.Context, ns store.NS, key []byte, to uint32) error {
	return c.change(ctx, ns, key, func(r *pb.RangeRow) (err error) {
		if r.To != to && (r.Group != to || r.To != 0) || to == 0 {
			_, err = c.Root.BeginMove(ctx, r, to)
		}
		return err
	})
}

// change calls try with the range of a key, and again if another change came between.
func (c Cluster) change(ctx context.Context, ns store.NS, key []byte, try func(*pb.RangeRow) error) error {
	for {
		d, err := c.Root.Directory(ctx, ns, 0)
		if err != nil {
			return err
		}
		i := slices.IndexFunc(d.Ranges, func(r *pb.RangeRow) bool { return len(r.End) == 0 || bytes.Compare(key, r.End) < 0 })
		if i < 0 {
			return store.Errorf(store.KindNotFound, "change range", "the namespace was deleted")
		}
		if err := try(d.Ranges[i]); store.ReasonOf(err) != root.ReasonChanged {
			return err
		}
	}
}
