package recovery

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cairn-storage/cairn/internal/parallel"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/rpc"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	journalFormat = 1
	maxListed     = 1 << 20
	maxVolumeID   = 64
	// journalProbes is how many segments a survivor looks for at a time.
	journalProbes = 16
)

var journalFormats = wire.Formats{Newest: journalFormat}

// journalQuery names a group, and the disks whose journals remain.
type journalQuery struct {
	group uint32
	disks []uint32
}

func (q *journalQuery) wire(c *wire.Coder) {
	wire.U32(c, &q.group)
	wire.List(c, &q.disks, maxListed, func(d *uint32) { wire.U32(c, d) })
}

// journalRisks lists volumes by what their journals lose.
type journalRisks struct {
	lost     []string // no remaining disk is known to have a segment
	impaired []string // an open segment keeps one of three replicas, which has the flushed writes
	direct   []string // their records may refer to blobs, whose missing shards no row lists
}

func (j *journalRisks) lists() []*[]string { return []*[]string{&j.lost, &j.impaired, &j.direct} }

func (j *journalRisks) wire(c *wire.Coder) {
	for _, volumes := range j.lists() {
		wire.List(c, volumes, maxListed, func(v *string) { c.Str(v, maxVolumeID) })
	}
}

// add merges other into j, and leaves each list sorted and without repetitions.
func (j *journalRisks) add(other journalRisks) {
	for i, volumes := range j.lists() {
		all := append(*volumes, *other.lists()[i]...)
		slices.Sort(all)
		*volumes = slices.Compact(all)
	}
}

func encodeMessage(fields func(*wire.Coder)) []byte {
	c := wire.NewWriter(journalFormat)
	fields(c)
	return c.B
}

// addJournalLosses adds to a plan the volumes whose newest writes may be on the lost nodes only.
func (r *run) addJournalLosses(ctx context.Context, p *Plan, f *health.Facts) {
	loss := health.Loss{Nodes: r.lost}
	disks := f.JournalDisks(loss)
	var all journalRisks
	for _, g := range p.Groups {
		if g.isRoot() {
			continue
		}
		risks, err := r.askJournals(ctx, r.journalSource(g), journalQuery{group: g.id, disks: disks})
		if err != nil {
			p.Losses = append(p.Losses, fmt.Sprintf("the volume journals of group %s cannot be checked: %v", g.Name, err))
			continue
		}
		all.add(risks)
	}
	if len(all.lost) > 0 {
		p.Losses = append(p.Losses, fmt.Sprintf("no remaining disk has a part of the journal of %s, so flushed writes may be lost", health.List(all.lost)))
	}
	if len(all.direct) > 0 && !f.UnflushedBlobsSurvive(loss) {
		p.Losses = append(p.Losses, fmt.Sprintf("the latest large writes to %s keep too few shards if a node was down or slow when they were made", health.List(all.direct)))
	}
	p.VolumesAtRisk = all.lost
	p.VolumesImpaired = slices.DeleteFunc(all.impaired, func(v string) bool { return slices.Contains(all.lost, v) })
}

// journalSource returns a survivor that has the most advanced log of a group.
func (r *run) journalSource(g Group) (node uint32) {
	complete := func(x *pb.SurvivingReplica) bool {
		return x.Group == g.id && x.LastIndex == g.force.LastIndex && x.LastTerm == g.force.LastTerm
	}
	for i, report := range r.reports {
		if !slices.ContainsFunc(report.Replicas, complete) {
			continue
		}
		if node == 0 || r.survivors[i] == g.leader { // a leader has applied most
			node = r.survivors[i]
		}
	}
	return node
}

func (c Cluster) askJournals(ctx context.Context, node uint32, q journalQuery) (risks journalRisks, err error) {
	reply, err := call(ctx, c.Fabric, node, rpc.RecoveryJournals, encodeMessage(q.wire))
	if err != nil {
		return risks, err
	}
	err = journalFormats.Decode(reply, risks.wire, store.KindInvalid, "list of volumes")
	return risks, err
}

// sealedSegment is a segment that ends at a known record. It may have been sealed without one of its
// replicas.
type sealedSegment struct {
	log    store.Log
	number uint32
	needs  store.SegmentNeeds // with the remaining holders only
}

func (s Survivor) serveJournals(ctx context.Context, _ fabric.Peer, req []byte) ([]byte, error) {
	var q journalQuery
	if err := journalFormats.Decode(req, q.wire, store.KindInvalid, "journal query"); err != nil {
		return nil, err
	}
	g, err := s.group(q.group)
	if err != nil {
		return nil, err
	}
	var found journalRisks
	var sealed []sealedSegment
	err = meta.NeededSegments(g, s.Machines, func(l store.Log, number uint32, needs store.SegmentNeeds, direct bool) {
		replicas := len(needs.Holders)
		needs.Holders = slices.DeleteFunc(slices.Clone(needs.Holders), func(d uint32) bool { return !slices.Contains(q.disks, d) })
		switch left := len(needs.Holders); {
		case left == 0:
			found.lost = append(found.lost, needs.Volume)
		case left >= replicas-1: // a write is acknowledged on two
		case needs.To == math.MaxUint64:
			found.impaired = append(found.impaired, needs.Volume)
		default:
			sealed = append(sealed, sealedSegment{l, number, needs})
		}
		if direct {
			found.direct = append(found.direct, needs.Volume)
		}
	})
	if err != nil {
		return nil, err
	}
	found.add(journalRisks{lost: s.incomplete(ctx, sealed)})
	return encodeMessage(found.wire), nil
}

// incomplete names the volumes of the segments whose last record no remaining disk returns.
func (s Survivor) incomplete(ctx context.Context, segments []sealedSegment) (volumes []string) {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	for some := range slices.Chunk(segments, journalProbes) {
		whole := parallel.Map(len(some), some, func(x sealedSegment) bool { return s.hasLastRecord(ctx, x) })
		for i, x := range some {
			if !whole[i] {
				volumes = append(volumes, x.needs.Volume)
			}
		}
	}
	return volumes
}

func (s Survivor) hasLastRecord(ctx context.Context, x sealedSegment) bool {
	return slices.ContainsFunc(x.needs.Holders, func(disk uint32) bool {
		records, err := s.Journals.Read(ctx, disk, x.log, x.number, x.needs.To-1, 1)
		if err != nil {
			return false
		}
		defer records.Release()
		return len(records.Records) > 0
	})
}
