// Package expire deletes the off-site points that a rule no longer keeps, and then the objects that
// no kept point needs.
//
// Manifests go first, so a crash leaves only garbage, which the next sweep finds. A sweep deletes
// nothing unless it has read every kept point, and nothing that a later point could need.
package expire

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/node/offsite/archive"
)

// Rule keeps the last point of so many hours, days, weeks and months in UTC. Periods without a
// point do not count, so an outage expires nothing. With any hourly ones, it also keeps all points of
// the hour before the newest.
type Rule struct {
	Hourly, Daily, Weekly, Monthly int
	InUse                          []archive.PointID // are kept too
}

// Split divides points, which are in order, into kept and expired ones. The newest complete point is
// always kept, and a partial point never takes the place of a complete one.
func (r Rule) Split(points []archive.PointID) (kept, expired []archive.PointID) {
	keep := map[archive.PointID]bool{}
	r.mark(points, keep)
	r.mark(slices.DeleteFunc(slices.Clone(points), archive.PointID.Partial), keep)
	for _, id := range points {
		if keep[id] || slices.Contains(r.InUse, id) {
			kept = append(kept, id)
		} else {
			expired = append(expired, id)
		}
	}
	return kept, expired
}

// maxRecent bounds the points of the last hour that are kept.
const maxRecent = 60

func (r Rule) mark(points []archive.PointID, keep map[archive.PointID]bool) {
	last := func(count int, period func(time.Time) time.Time) {
		seen := map[time.Time]bool{}
		for _, id := range slices.Backward(points) {
			if p := period(id.Time()); !seen[p] && len(seen) < count {
				seen[p] = true
				keep[id] = true
			}
		}
	}
	const day = 24 * time.Hour
	last(max(r.Hourly, 1), func(t time.Time) time.Time { return t.Truncate(time.Hour) })
	last(r.Daily, func(t time.Time) time.Time { return t.Truncate(day) })
	last(r.Weekly, func(t time.Time) time.Time { return t.Truncate(7 * day) }) // the zero time is a Monday
	last(r.Monthly, func(t time.Time) time.Time { return t.Truncate(day).AddDate(0, 0, -t.Day()) })
	for _, id := range points[max(len(points)-maxRecent, 0):] {
		if r.Hourly > 0 && points[len(points)-1].Time().Sub(id.Time()) < time.Hour {
			keep[id] = true
		}
	}
}
