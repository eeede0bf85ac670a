package metric

import (
	"encoding/binary"
	"slices"
	"time"
)

const day = 24 * time.Hour

// tier is a resolution at which points are kept.
type tier struct {
	number byte // stored
	step   time.Duration
	keep   time.Duration
	block  time.Duration // stored, by what it makes of keys
}

// tiers are AWS's, the finest first.
var tiers = []tier{
	{1, time.Minute, 15 * day, day},
	{2, 5 * time.Minute, 63 * day, 7 * day},
	{3, time.Hour, 455 * day, 30 * day},
}

// count returns how many spans have passed at t since the Unix epoch.
func count(t time.Time, span time.Duration) uint32 { return uint32(t.Unix() / int64(span.Seconds())) }

func (t tier) blockKey(block uint32) []byte {
	return binary.BigEndian.AppendUint32([]byte{'p', t.number}, block)
}

func (t tier) slotKey(block uint32, id seriesID, slot uint32) []byte {
	return binary.BigEndian.AppendUint32(append(t.blockKey(block), id[:]...), slot)
}

// key returns that of the row to which a point is added.
func (t tier) key(id seriesID, p *Point) []byte {
	return append(t.slotKey(count(p.Time, t.block), id, count(p.Time, t.step)), byte(slices.Index(units, p.Unit)))
}

// parse returns the time and unit in a key.
func (t tier) parse(key []byte) (at time.Time, unit Unit, ok bool) {
	const tail = 5
	if len(key) < tail || int(key[len(key)-1]) >= len(units) {
		return at, "", false
	}
	slot := binary.BigEndian.Uint32(key[len(key)-tail:])
	return time.Unix(int64(slot)*int64(t.step.Seconds()), 0).UTC(), units[key[len(key)-1]], true
}

// fits reports whether t is where a step begins.
func (t tier) fits(at time.Time) bool { return at.Truncate(t.step).Equal(at) }
