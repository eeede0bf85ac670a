package upload

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"sync/atomic"

	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/archive"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// ReasonAgain marks the failure of a pass that another pass can avoid.
const ReasonAgain = "offsite-again"

// Again returns an error with [ReasonAgain].
func Again(why string) error {
	return &store.Error{Op: "take an off-site point", Kind: store.KindUnavailable, Reason: ReasonAgain, Err: errors.New(why)}
}

// groupUpload is the upload of one metadata group's snapshot.
type groupUpload struct {
	source   Source
	throttle *throttle
	export   *meta.Export
	request  *pb.OffsiteUpload
	to       archive.Archive
	rows     *atomic.Int64
}

func (g *groupUpload) run(ctx context.Context) (*pb.OffsiteGroup, error) {
	follows, err := g.export.Follows(g.request.Ranges)
	if !follows {
		return nil, cmp.Or(err, Again("a range was being split or merged"))
	}
	result, err := g.write(ctx, g.request.Previous)
	if archive.DamageOf(err) != nil {
		return g.write(ctx, nil)
	}
	return result, err
}

// write stores a delta to a chain, or without one a base.
func (g *groupUpload) write(ctx context.Context, previous *pb.OffsiteGroup) (*pb.OffsiteGroup, error) {
	table := g.to.NewWriter(ctx, g.request.Series, archive.Layout{Section: sectionOf})
	defer table.Close()
	blobs := newBlobSender(ctx, g, table)
	err := g.eachRow(ctx, previous, func(key, value []byte) error {
		g.rows.Add(1)
		if err := table.Add(key, value); err != nil || value == nil {
			return err
		}
		return blobs.sendAllOf(key, value)
	})
	gaps, sendErr := blobs.wait()
	if err := cmp.Or(err, sendErr); err != nil {
		return nil, err
	}
	tables, err := table.AppendTo(ctx, previous.GetTables())
	if err != nil {
		return nil, err
	}
	return &pb.OffsiteGroup{
		Tables: tables, BaseMs: previous.GetBaseMs(), Ranges: max(previous.GetRanges(), uint32(len(g.request.Ranges))), Gaps: gaps,
		Tracker: g.export.Tracker, Index: g.export.Index, Scope: g.request.Scope,
	}, nil
}

// sectionOf gives each page one namespace. In a bucket, which is usable without some pages, it is one column.
func sectionOf(key []byte) []byte {
	if store.NS(binary.BigEndian.Uint64(key)).Kind() == store.KindObject {
		return key[:9]
	}
	return key[:8]
}

// eachRow visits the rows of the new table.
func (g *groupUpload) eachRow(ctx context.Context, previous *pb.OffsiteGroup, visit meta.RowFunc) error {
	scan := func(visit meta.RowFunc) error { return g.export.Scan(g.request.Ranges, g.throttle.paced(ctx, visit)) }
	if previous == nil {
		return scan(visit)
	}
	if bytes.Equal(previous.Scope, g.request.Scope) {
		since := meta.Position{Tracker: previous.Tracker, Index: previous.Index}
		known, err := g.export.Changes(ctx, since, g.request.Ranges, visit)
		if known || err != nil {
			return err
		}
	}
	chain, err := g.to.Chain(ctx, previous.Tables)
	if err != nil {
		return err
	}
	return chain.Diff(ctx, scan, visit)
}
