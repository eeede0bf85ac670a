package meta

import (
	"bytes"
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/fabric"
	"github.com/cairn-storage/cairn/node/raftgroup"
	"github.com/cairn-storage/cairn/node/rpc"
	"github.com/cairn-storage/cairn/placement"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

const (
	// measureTime is how long one survey measures the sizes of a group's ranges. The rest wait.
	measureTime = 100 * time.Millisecond
	// catchUpTime is how long a survey may also spend, for all groups, on ranges that have no size yet.
	// A new leader's group takes part in no balancing until it has them all.
	catchUpTime = time.Second
	// A survey names the topRanges largest and busiest ranges of a group, and smallRanges small ones.
	topRanges   = 8
	smallRanges = 64
)

// Survey asks a node for the size and the load of the groups that it leads.
func (c *Client) Survey(ctx context.Context, node placement.NodeID, q *pb.MetaSurvey) (*pb.MetaSurveyReply, error) {
	return rpc.MetaSurvey.Call(ctx, c.fabric, node, q)
}

func (s *Server) survey(_ context.Context, _ fabric.Peer, q *pb.MetaSurvey) (*pb.MetaSurveyReply, error) {
	reply := &pb.MetaSurveyReply{Short: s.host.Short()}
	catchUpEnd := time.Now().Add(catchUpTime)
	for _, g := range s.led() {
		load, err := s.surveyGroup(g, q, catchUpEnd)
		if err != nil {
			return nil, err
		}
		reply.Groups = append(reply.Groups, load)
	}
	return reply, nil
}

func (s *Server) surveyGroup(g *replica, q *pb.MetaSurvey, catchUpEnd time.Time) (*pb.GroupLoad, error) {
	g.meter.surveying.Lock()
	defer g.meter.surveying.Unlock()
	term := g.Stats().Term
	namespaces := g.meter.surveyed(g.mirror, q.Listing || term != g.meter.term)
	for key := range g.meter.ranges.Range {
		if r := key.(*rangeRow); term != g.meter.term || g.mirror.of(r.ns).find(r.start) != r || len(s.view.Ranges(r.ns)) == 0 {
			g.meter.ranges.Delete(key)
		}
	}
	g.meter.term = term
	load := &pb.GroupLoad{Group: uint32(g.ID()), Measured: true, Bytes: g.meter.dormant.bytes}
	began := time.Now()
	for ns, has := range namespaces {
		if q.Ns != 0 && store.NS(q.Ns) != ns || len(s.view.Ranges(ns)) == 0 {
			continue
		}
		for _, r := range has.ranges {
			if !r.owned() {
				continue
			}
			u := g.meter.of(r)
			if u.stale() && time.Since(began) < measureTime || !u.hasSize() && time.Now().Before(catchUpEnd) {
				size, median, err := g.measure(r)
				if err != nil {
					return nil, err
				}
				u.setSize(size, median)
			}
			if !q.Listing {
				u.endInterval(q.QuietWrites)
			}
			x, measured := u.report(r)
			load.Bytes += x.Bytes
			load.Writes += x.Writes
			load.Measured = load.Measured && measured
			if measured || !q.Listing {
				load.Ranges = append(load.Ranges, x)
			}
		}
	}
	if q.Listing {
		return load, nil
	}
	load.Ranges = notable(load.Ranges, q.SmallBytes)
	g.meter.rest(load.Ranges)
	for _, x := range load.Ranges {
		if err := g.alignSplitKeys(x); err != nil {
			return nil, err
		}
	}
	return load, nil
}

// alignSplitKeys replaces a range's split keys by those that a [store.Coordinator] prefers.
func (g *replica) alignSplitKeys(x *pb.RangeLoad) error {
	co, ok := g.machines[store.NS(x.Ns).Kind()].(store.Coordinator)
	if !ok || x.BySize == nil && x.ByLoad == nil {
		return nil
	}
	snap, err := g.ReadLocal()
	if err != nil {
		return err
	}
	defer snap.Close()
	state := g.mirror.of(store.NS(x.Ns))
	rd := &reader{rows: snap, rng: state.find(x.Start), mirror: g.mirror, state: state}
	for _, key := range []*[]byte{&x.BySize, &x.ByLoad} {
		if rd.rng == nil {
			*key = nil
		} else {
			*key, err = co.SplitKey(rd, *key)
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// notable returns the ranges that the balancer may want to change.
func notable(all []*pb.RangeLoad, smallBytes int64) (some []*pb.RangeLoad) {
	take := func(n int, order func(a, b *pb.RangeLoad) int) {
		slices.SortFunc(all, order)
		n = min(n, len(all))
		some, all = append(some, all[:n]...), all[n:]
	}
	take(topRanges, func(a, b *pb.RangeLoad) int { return cmp.Compare(b.Writes, a.Writes) })
	take(topRanges, func(a, b *pb.RangeLoad) int { return cmp.Compare(b.Bytes, a.Bytes) })
	all = slices.DeleteFunc(all, func(r *pb.RangeLoad) bool { return !r.Quiet || r.Bytes > smallBytes || len(r.Start)+len(r.End) == 0 })
	take(smallRanges, func(a, b *pb.RangeLoad) int { return cmp.Compare(a.Bytes, b.Bytes) })
	return some
}

// measure returns about how many bytes the rows of a range have, and a key that halves them, or nil.
func (g *replica) measure(r *rangeRow) (size int64, median []byte, err error) {
	snap, err := g.ReadLocal()
	if err != nil {
		return 0, nil, err
	}
	defer snap.Close()
	var samples []raftgroup.Sample
	for col := firstCol; col <= lastCol; col++ {
		lower, upper := r.bounds(col)
		found, err := g.Sample(snap, lower, upper)
		if err != nil {
			return 0, nil, err
		}
		for _, x := range found {
			// A table's bound need not be a row's key; then its bytes count at the range's start.
			x.Key, _, _, _ = splitKey(x.Key[9:], nil)
			samples, size = append(samples, x), size+x.Bytes
		}
	}
	slices.SortFunc(samples, func(a, b raftgroup.Sample) int { return bytes.Compare(a.Key, b.Key) })
	var before int64
	for i, x := range samples {
		// Where one key has most of the bytes, a split would cut off slivers for ever.
		if i > 0 && 2*(before+x.Bytes/2) >= size && 8*before < 7*size && 8*before > size && !bytes.Equal(x.Key, samples[i-1].Key) {
			return size, x.Key, nil
		}
		before += x.Bytes
	}
	return size, nil, nil
}
