package upload

import (
	"cmp"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	"github.com/cairn-storage/cairn/node/root"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// A chain gets a new base when it has maxTables, when its base is maxBaseAge old, or when its
	// deltas outweigh the base by minRebase bytes.
	maxTables  = 170
	maxBaseAge = 7 * 24 * time.Hour
	minRebase  = 16 << 20

	callTime = time.Minute
)

// Pass uploads one cut. Set the exported fields and call Run once.
type Pass struct {
	Fabric fabric.Fabric
	Cut    *backup.Cut
	Map    *root.View // of the cut
	// Point has the archive, the time and the excluded namespaces. Run adds the rest.
	Point    *archive.Point
	Location target.Location
	// Previous is the point to send changes to; nil: write new bases.
	Previous *archive.Point
	// Series is the ID of the newest point in the folder, or less than any ID.
	Series         string
	Name           archive.Namer // for the gaps
	BytesPerSecond int64
	Meter          *record.Meter

	active, sent atomic.Int64 // uploads that share the bandwidth, and their bytes
}

// Run returns nil when the target has every object of the point, except for the manifest.
func (p *Pass) Run(ctx context.Context) error {
	p.Meter.Begin("sending records", 0)
	groups := make([]*pb.OffsiteGroup, 1+len(p.Cut.Pins))
	p.active.Store(int64(len(groups)))
	scopes := scopesOf(p.Map, p.Point.Excluded)
	uploads, within := errgroup.WithContext(ctx)
	start := func(i int, id uint32, upload func() (*pb.OffsiteGroup, error)) {
		uploads.Go(func() error {
			defer p.active.Add(-1)
			g, err := upload()
			if err != nil {
				return err
			}
			g.Id = id
			g.BaseMs = cmp.Or(g.BaseMs, p.Point.TakenMs)
			groups[i] = g
			return nil
		})
	}
	start(0, uint32(root.Group), func() (*pb.OffsiteGroup, error) { return p.uploadRoot(within) })
	for i, pin := range p.Cut.Pins {
		start(1+i, pin.Group, func() (*pb.OffsiteGroup, error) {
			g, err := p.uploadGroup(within, pin, scopes[pin.Group])
			if err != nil {
				return nil, fmt.Errorf("node %s: %w", p.Map.Node(pin.Node).GetName(), err)
			}
			return g, nil
		})
	}
	if err := uploads.Wait(); err != nil {
		return err
	}
	p.Point.Groups = groups
	p.Point.SentBytes += p.sent.Load()
	for _, g := range groups {
		for _, gap := range g.Gaps {
			p.Point.Gaps = append(p.Point.Gaps, p.Name(ctx, store.NS(gap.Ns), gap.What))
		}
	}
	return nil
}

// chainToExtend returns the previous chain of a group, or nil if it needs a new base.
func (p *Pass) chainToExtend(group uint32, s scope) *pb.OffsiteGroup {
	if p.Previous == nil {
		return nil
	}
	g := p.Previous.Group(group)
	if len(g.GetTables()) == 0 || len(g.Tables) >= maxTables || len(g.Gaps) > 0 {
		return nil
	}
	var deltas int64
	for _, t := range g.Tables[1:] {
		deltas += t.RowBytes
	}
	maxAge := maxBaseAge - time.Duration(group%24)*time.Hour // groups take turns
	hasGarbage := deltas > 0 || len(s.ranges) < int(g.Ranges)
	if hasGarbage && p.Point.TakenMs-g.BaseMs > maxAge.Milliseconds() || deltas > g.Tables[0].RowBytes+minRebase {
		return nil
	}
	return g
}

// share returns the bandwidth of one upload.
func (p *Pass) share() int64 { return p.BytesPerSecond / p.active.Load() }

// uploadRoot writes a base each time, so that no damaged page can cost more than one point its registry.
func (p *Pass) uploadRoot(ctx context.Context) (*pb.OffsiteGroup, error) {
	to, err := p.Point.Mending(ctx)
	if err != nil {
		return nil, err
	}
	link := target.NewLink(p.share())
	to.Store = link.To(to.Store)
	table := to.NewWriter(ctx, p.Series, archive.Layout{Vital: true})
	defer table.Close()
	for _, row := range p.Cut.Root {
		if err := table.Add(row.Key, row.Value); err != nil {
			return nil, err
		}
	}
	tables, err := table.AppendTo(ctx, nil)
	p.count(int64(len(p.Cut.Root)), link.Sent())
	return &pb.OffsiteGroup{Tables: tables}, err
}

func (p *Pass) uploadGroup(ctx context.Context, pin backup.Pin, s scope) (*pb.OffsiteGroup, error) {
	_, err := call(ctx, p.Fabric, pin, rpc.OffsiteStart, &pb.OffsiteUpload{
		Pin: pin.Name, Target: p.Location.URL, Endpoint: p.Location.Endpoint, Folder: p.Point.Folder, Series: p.Series,
		Ranges: s.ranges, Scope: s.digest(), Previous: p.chainToExtend(pin.Group, s), BytesPerSecond: p.share(),
	})
	if err != nil {
		return nil, err
	}
	last := &pb.OffsiteProgress{}
	for last.Done == nil {
		now, err := call(ctx, p.Fabric, pin, rpc.OffsitePoll, &pb.OffsitePoll{Pin: pin.Name, BytesPerSecond: p.share()})
		if err != nil {
			return nil, err
		}
		p.count(now.Rows-last.Rows, now.SentBytes-last.SentBytes)
		last = now
	}
	return last.Done, nil
}

func (p *Pass) count(rows, sent int64) {
	p.sent.Add(sent)
	p.Meter.Add(rows, sent)
}

func call[Q, R any](ctx context.Context, f fabric.Fabric, pin backup.Pin, m *rpc.Method[Q, R], request Q) (R, error) {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	return m.Call(ctx, f, pin.Node, request)
}
