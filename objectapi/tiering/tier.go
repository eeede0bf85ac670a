package tiering

import (
	"time"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/class"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// Tier is an access tier of INTELLIGENT_TIERING. Numbers are stored.
type Tier uint8

// The tiers, from warm to cold. The last two need a restore.
const (
	Frequent Tier = iota
	Infrequent
	ArchiveInstant
	Archive
	DeepArchive
)

// tiers has each tier's name in S3 and the class that it is like.
var tiers = [...]struct{ name, like string }{
	Frequent:       {"FREQUENT", class.Standard},
	Infrequent:     {"INFREQUENT", class.StandardIA},
	ArchiveInstant: {"ARCHIVE_INSTANT_ACCESS", class.GlacierIR},
	Archive:        {"ARCHIVE_ACCESS", class.Glacier},
	DeepArchive:    {"DEEP_ARCHIVE_ACCESS", class.DeepArchive},
}

// String returns the tier's name in S3.
func (t Tier) String() string { return tiers[t].name }

// Like returns the storage class whose placement and restore times the tier has.
func (t Tier) Like() string { return tiers[t].like }

// Days without access after which a version enters the tiers that need no configuration.
const (
	infrequentDays = 30
	instantDays    = 90
)

// smallest is the size in bytes below which a version stays in the first tier.
const smallest = 128 << 10

// Monitored reports whether a version moves between tiers.
func Monitored(rec *machine.Record) bool {
	return rec.StorageClass == class.IntelligentTiering && rec.Size >= smallest
}

// Read returns the state of a monitored version after a read at now, and whether
// that is news: it is once a day.
func (s State) Read(rec *machine.Record, now time.Time, day calendar.Day) (_ State, news bool) {
	if !s.LastAccess(rec).Before(day.Start(now)) {
		return s, false
	}
	s.Accessed = store.TimeOf(now)
	return s, true
}

// LastAccess returns the time from which the days without access are counted.
func (s State) LastAccess(rec *machine.Record) time.Time { return max(s.Accessed, rec.Modified).Std() }

// Wanted returns the tier in which a monitored version belongs at now, given its
// bucket's configurations. Only a restore takes a version out of an
// archive tier, and it stays where it is until that has been completed.
func (s State) Wanted(key string, rec *machine.Record, configs []bucket.Entry[Config], now time.Time, day calendar.Day) Tier {
	if s.Restore != (Restore{}) {
		return s.Tier
	}
	idle := func(days int) bool { return !now.Before(day.After(s.LastAccess(rec), days)) }
	want := Frequent
	switch {
	case s.Tier >= Archive:
		want = s.Tier
	case idle(instantDays):
		want = ArchiveInstant
	case idle(infrequentDays):
		want = Infrequent
	}
	for _, c := range configs {
		for _, t := range c.Value.Tierings {
			if t.tier() > want && c.Value.selects(key, rec.Tags) && idle(t.Days) {
				want = t.tier()
			}
		}
	}
	return want
}
