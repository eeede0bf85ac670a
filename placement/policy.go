package placement

import (
	"fmt"
	"slices"

	"github.com/cairn-storage/cairn/store"
)

// MaxShards is the largest k+m of a policy; masks of shards are 16 bits wide.
const MaxShards = 16

// SmallBlob is the size in bytes below which a blob is kept as copies rather
// than erasure-coded: three fsyncs instead of six to twelve.
const SmallBlob = store.SmallBlob

// Policy is a code and what an acknowledged write in it survives.
type Policy struct {
	ID       PolicyID
	K, M     uint8
	Level    Level // the failure domain that an acknowledged write in a normal row survives
	Fallback Level // the same for fallback rows; LevelNone: the policy has none
	Class    store.Class
	Zone     string // the one of a one-zone policy; empty: its groups take turns in the zones
	State    State
	Label    string // what it survives, in words, as chosen; at most 255 bytes
}

// N returns the number of shards.
func (p Policy) N() int { return int(p.K) + int(p.M) }

// All is the mask of all shards.
func (p Policy) All() uint16 { return uint16(1<<p.N() - 1) }

// Overhead returns raw bytes per byte of payload.
func (p Policy) Overhead() float64 { return float64(p.N()) / float64(p.K) }

// Code returns the code as people write it: "RS(5,4)", "3 copies".
func (p Policy) Code() string {
	switch {
	case p.K == 1 && p.M == 0:
		return "single copy"
	case p.K == 1:
		return fmt.Sprintf("%d copies", p.N())
	}
	return fmt.Sprintf("RS(%d,%d)", p.K, p.M)
}

// standIns are the classes that keep a blob of each class, in order of preference. Each
// is at least as safe as the one before it.
var standIns = [...][]store.Class{
	store.ClassStandard: {store.ClassStandard},
	store.ClassEconomy:  {store.ClassEconomy, store.ClassStandard},
	store.ClassOneZone:  {store.ClassOneZone, store.ClassWide, store.ClassStandard},
	store.ClassWide:     {store.ClassWide, store.ClassStandard},
	store.ClassArchive:  {store.ClassArchive, store.ClassWide, store.ClassStandard},
}

// Select returns the open policy for a blob of size bytes in a class, or in the class that
// stands in where the cluster has none for it. A small blob is kept as copies, those of the
// standard class if its own has none: what is too small to be worth a code costs little.
// Of several it is the newest.
func Select(policies []Policy, class store.Class, size int) (Policy, bool) {
	if !class.Known() {
		return Policy{}, false
	}
	best, bestRank := Policy{}, 0
	for _, p := range policies {
		at := slices.Index(standIns[class], p.Class)
		if p.State != StateOpen || at < 0 {
			continue
		}
		rank := 2 * (len(standIns) - at)
		switch small := size < SmallBlob; {
		case small && p.K == 1:
			rank += 2 * len(standIns)
		case !small && p.K > 1:
			rank++
		}
		if rank > bestRank || (rank == bestRank && p.ID > best.ID) {
			best, bestRank = p, rank
		}
	}
	return best, bestRank > 0
}

// The first byte of a policy row.
const (
	policyFormat     = 1
	policyFormatZone = 2
)

// policyFixed is the length of a policy row without its label.
const policyFixed = 8

// AppendPolicy appends the policy's row value to dst; the id is in the key.
//
// Format 1: u8 format | u8 k | u8 m | u8 level | u8 fallback level | u8 class |
// u8 state | u8 n | n bytes label. Format 2, of policies that name a zone: the same, and
// the zone's name up to the end.
func AppendPolicy(dst []byte, p Policy) []byte {
	label := p.Label[:min(len(p.Label), 255)]
	format := byte(policyFormat)
	if p.Zone != "" {
		format = policyFormatZone
	}
	dst = append(dst, format, p.K, p.M, byte(p.Level), byte(p.Fallback), byte(p.Class), byte(p.State), byte(len(label)))
	return append(append(dst, label...), p.Zone...)
}

// DecodePolicy reads what [AppendPolicy] wrote. Damaged input gives an error of
// [store.KindCorrupt], a newer format one of [store.KindUnknownFormat].
func DecodePolicy(id PolicyID, b []byte) (Policy, error) {
	const op = "decode policy"
	if len(b) > 0 && b[0] != policyFormat && b[0] != policyFormatZone {
		return Policy{}, store.Errorf(store.KindUnknownFormat, op, "policy %d has format %d", id, b[0])
	}
	if len(b) < policyFixed || len(b) < policyFixed+int(b[7]) || (len(b) > policyFixed+int(b[7])) != (b[0] == policyFormatZone) {
		return Policy{}, store.Errorf(store.KindCorrupt, op, "policy %d has %d bytes", id, len(b))
	}
	end := policyFixed + int(b[7])
	p := Policy{
		ID: id, K: b[1], M: b[2], Level: Level(b[3]), Fallback: Level(b[4]),
		Class: store.Class(b[5]), State: State(b[6]), Label: string(b[policyFixed:end]), Zone: string(b[end:]),
	}
	if err := p.Validate(); err != nil {
		return Policy{}, &store.Error{Op: op, Kind: store.KindCorrupt, Err: err}
	}
	return p, nil
}

// Validate returns an error of [store.KindInvalid] if the policy makes no sense.
func (p Policy) Validate() error {
	if p.K == 0 || p.N() > MaxShards || p.Level == LevelNone || p.Level > LevelZone ||
		p.Fallback > LevelZone || !p.Class.Known() || p.State > StateRetired || len(p.Label) > 255 ||
		p.Zone != "" && p.Class != store.ClassOneZone {
		return store.Errorf(store.KindInvalid, "check policy", "policy %d: %+v", p.ID, p)
	}
	return nil
}
