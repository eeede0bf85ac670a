package meta

import (
	"iter"
	"maps"
	"slices"

	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

// fullSurveyEvery is after how many surveys the dormant ranges are visited again, so that deleted ones
// stop counting.
const fullSurveyEvery = 60

// dormant has the ranges that surveys skip, so that their cost follows the load and not the number of
// namespaces. A write gives such a range a new usage. meter.surveying guards it.
type dormant struct {
	usages   map[*rangeRow]*usage
	bytes    int64
	surveys  int    // since the last full one
	reshapes uint64 // of the mirror at that time
}

// surveyed returns the namespaces that a survey visits: those that are not dormant, or all if full.
func (m *meter) surveyed(mirror *mirror, full bool) iter.Seq2[store.NS, *mirrored] {
	d := &m.dormant
	d.surveys++
	if reshapes := mirror.reshapes.Load(); full || len(d.usages) == 0 || d.surveys >= fullSurveyEvery || d.reshapes != reshapes {
		for r, u := range d.usages {
			m.ranges.LoadOrStore(r, u)
		}
		*d = dormant{usages: map[*rangeRow]*usage{}, reshapes: reshapes}
		return mirror.all
	}
	active := map[store.NS]*mirrored{}
	for key := range m.ranges.Range {
		r := key.(*rangeRow)
		active[r.ns] = mirror.of(r.ns)
		if u := d.usages[r]; u != nil {
			d.bytes -= u.bytes
			delete(d.usages, r)
		}
	}
	return maps.All(active)
}

// rest makes the whole namespaces dormant that have had no write for a window, unless they are notable.
func (m *meter) rest(notable []*pb.RangeLoad) {
	for key, value := range m.ranges.Range {
		r := key.(*rangeRow)
		u := value.(*usage)
		named := slices.ContainsFunc(notable, func(x *pb.RangeLoad) bool { return store.NS(x.Ns) == r.ns })
		if r.whole() && !named && u.unused() {
			m.ranges.Delete(r)
			m.dormant.usages[r] = u
			m.dormant.bytes += u.bytes
		}
	}
}

func (u *usage) unused() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.measured && u.changed <= u.bytes/8 && u.writes == 0 && len(u.rates) == Intervals && slices.Max(u.rates) == 0
}
