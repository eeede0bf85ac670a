// Package calendar counts days as S3's lifecycle rules, restores and tiers do: a
// number of days ends at the midnight UTC that follows them.
//
// For test suites a day can be made to last seconds. Such days have no midnight
// and are counted from the instant itself, as with Ceph's rgw_lc_debug_interval,
// which is what those suites' sleeps are made for.
//
// The package is pure: it reads no clock.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/intro-lifecycle-rules.html
package calendar

import "time"

// Day is how long a day lasts, at most [Real].
type Day time.Duration

// Real is the day of the calendar.
const Real = Day(24 * time.Hour)

// never is more days than any object will see, and few enough to be shown as a date.
const never = 1_000_000

// After returns when that many days after t are over.
func (d Day) After(t time.Time, days int) time.Time {
	days = min(days, never)
	if d == Real {
		return d.Start(t).AddDate(0, 0, days+1)
	}
	return time.UnixMilli(t.UnixMilli() + int64(days)*time.Duration(d).Milliseconds()).UTC()
}

// Start returns when the day of t began.
func (d Day) Start(t time.Time) time.Time { return t.UTC().Truncate(time.Duration(d)) }

// Next returns when to look again at what was not due at t: at midnight, or, as
// short days end at any time, after a fifth of one.
func (d Day) Next(t time.Time) time.Time {
	if d == Real {
		return d.After(t, 0)
	}
	return t.Add(time.Duration(d) / 5)
}

// Scale shortens a real duration as the day is shortened.
func (d Day) Scale(span time.Duration) time.Duration {
	return time.Duration(float64(span) * float64(d) / float64(Real))
}
