package lifecycle

import (
	"time"

	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/machine"
)

// Due is when a rule acts; the zero value is never.
type Due struct {
	At   time.Time
	Rule string // its id
}

// Reached reports whether the time has come at now.
func (d Due) Reached(now time.Time) bool { return d.Rule != "" && !now.Before(d.At) }

// sooner keeps the earlier of d and what a rule says.
func (d *Due) sooner(at time.Time, r *Rule) {
	if d.Rule == "" || at.Before(d.At) {
		*d = Due{at, r.ID}
	}
}

// at returns when a current version that was made then has the age.
func (a Age) at(made time.Time, day calendar.Day) time.Time {
	if a.Date != nil {
		return *a.Date
	}
	return day.After(made, int(*a.Days))
}

// Expiry returns when a version expires if it stays the current one of key.
func (c *Config) Expiry(key string, rec *machine.Record, day calendar.Day) (d Due) {
	for i := range c.Rules {
		r := &c.Rules[i]
		if e := r.Expiration; e != nil && e.Markers == nil && r.selects(key, rec.Size, rec.Tags) {
			d.sooner(e.at(rec.Modified.Std(), day), r)
		}
	}
	return d
}

// Abortion returns when a multipart upload is aborted if it is not completed before.
func (c *Config) Abortion(key string, initiated time.Time, day calendar.Day) (d Due) {
	for i := range c.Rules {
		if r := &c.Rules[i]; r.Abort != nil && r.selects(key, 0, nil) {
			d.sooner(day.After(initiated, int(r.Abort.Days)), r)
		}
	}
	return d
}

// reached reports whether a noncurrent version in that place has the age at now.
func (a NoncurrentAge) reached(at place, now time.Time, day calendar.Day) bool {
	return at.Newer >= a.keep() && !now.Before(day.After(at.Since.Std(), int(*a.Days)))
}

func (a NoncurrentAge) keep() int {
	if a.Keep == nil {
		return 0
	}
	return int(*a.Keep)
}
