package archive

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/root"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// Contents reads the namespaces of a point. It may be used concurrently.
type Contents struct {
	*Point
	Map    *root.View
	chains map[uint32]Chain
	broken map[uint32]error // the groups with a damaged index
}

// Namer names some data for people, with its resource. what is from a [store.Referrer]. It may be called concurrently.
type Namer func(ctx context.Context, ns store.NS, what string) string

// Open reads the root group's rows and all indexes.
func (p *Point) Open(ctx context.Context) (*Contents, error) {
	view, err := p.View(ctx)
	if err != nil {
		return nil, err
	}
	c := &Contents{Point: p, Map: view, chains: map[uint32]Chain{}, broken: map[uint32]error{}}
	for _, g := range p.Groups {
		chain, err := p.Chain(ctx, g.Tables)
		if err != nil && DamageOf(err) == nil {
			return nil, err
		}
		c.chains[g.Id] = chain
		c.broken[g.Id] = err
	}
	return c, nil
}

// Namespaces returns those that the point has, in order.
func (c *Contents) Namespaces() []store.NS {
	all := slices.Sorted(maps.Keys(c.Map.Namespaces()))
	return slices.DeleteFunc(all, func(ns store.NS) bool { return c.Excluded[uint64(ns)] != "" })
}

// ChainOf returns the chain with the rows of a range, under their export keys.
func (c *Contents) ChainOf(r *pb.RangeRow) (Chain, error) {
	if what := c.Excluded[r.Ns]; what != "" {
		return Chain{}, store.Errorf(store.KindInvalid, "read point "+string(c.ID), "%s was excluded by its tag", what)
	}
	chain, ok := c.chains[r.Group]
	if !ok {
		return chain, damaged(Damage{Name: c.PointName(c.ID)})
	}
	return chain, c.broken[r.Group]
}

// Scan visits the rows of a namespace. A damaged page is passed to tolerate. If that returns true,
// the scan leaves out all rows between the page's keys, since those of other tables may be outdated.
func (c *Contents) Scan(ctx context.Context, ns store.NS, visit meta.RowFunc, tolerate func(*Damage) bool) error {
	ranges := c.Map.Ranges(ns)
	scanned := map[uint32]bool{}
	for _, r := range ranges {
		if scanned[r.Group] {
			continue
		}
		scanned[r.Group] = true
		chain, err := c.ChainOf(r)
		if err != nil {
			return err
		}
		var skipTo []byte
		chain.Load = func(ctx context.Context, page *pb.OffsitePage) ([]Row, error) {
			rows, err := c.Rows(ctx, page)
			if damage := DamageOf(err); damage == nil || !tolerate(damage) {
				return rows, err
			}
			skipTo = slices.MaxFunc([][]byte{skipTo, page.Last}, bytes.Compare)
			return nil, nil
		}
		err = chain.Cursor(meta.ExportBounds(ns)).Each(ctx, func(key, value []byte) error {
			i, err := meta.RangeOfExported(ranges, key)
			if i < 0 || ranges[i].Group != r.Group || bytes.Compare(key, skipTo) <= 0 {
				return err
			}
			return visit(key, value)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// ObjectKeys returns the keys of a damaged page of a bucket, whose other objects are usable without
// it. In a volume or a file, missing rows would read as zeroes. d may be nil.
func (d *Damage) ObjectKeys() (first, last string, ok bool) {
	if d == nil {
		return "", "", false
	}
	from, fromErr := meta.ParseExportKey(d.Page.GetFirst())
	to, toErr := meta.ParseExportKey(d.Page.GetLast())
	return string(from.Key), string(to.Key), fromErr == nil && toErr == nil && from.NS.Kind() == store.KindObject
}
