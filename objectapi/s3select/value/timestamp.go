package value

import (
	"strings"
	"time"
)

// Timestamp is a moment with its offset from UTC, and how exactly it is printed.
type Timestamp struct {
	Time      time.Time
	Precision Precision
}

// Precision is the last part of a timestamp that is printed. Second+n has n
// digits behind the point, up to Nanosecond.
type Precision uint8

// The precisions, from the coarsest.
const (
	Year Precision = iota
	Month
	Day
	Minute
	Second
	Millisecond = Second + 3
	Microsecond = Second + 6
	Nanosecond  = Second + 9
)

var layouts = [...]string{
	Year:   "2006T",
	Month:  "2006-01T",
	Day:    "2006-01-02",
	Minute: "2006-01-02T15:04Z07:00",
	Second: "2006-01-02T15:04:05Z07:00",
}

func (p Precision) layout() string {
	if p <= Second {
		return layouts[p]
	}
	return "2006-01-02T15:04:05." + strings.Repeat("0", int(p-Second)) + "Z07:00"
}

// ParseTimestamp reads the forms of https://www.w3.org/TR/NOTE-datetime, where a
// year or a month ends in T and a day may. A time without an offset is in UTC.
func ParseTimestamp(s string) (Timestamp, bool) {
	if len(s) > 64 {
		return Timestamp{}, false
	}
	date, clock, _ := strings.Cut(s, "T")
	zone := strings.IndexAny(clock, "Z+-")
	if zone >= 0 {
		clock = clock[:zone]
	} else if clock != "" {
		s += "Z"
	}
	p := Second
	switch {
	case len(date) == len("2006"):
		p = Year
	case len(date) == len("2006-01"):
		p = Month
	case clock == "":
		p, s = Day, strings.TrimSuffix(s, "T")
	case len(clock) == len("15:04"):
		p = Minute
	}
	t, err := time.ParseInLocation(layouts[p], s, time.UTC) // seconds may have a fraction in any layout
	_, fraction, _ := strings.Cut(clock, ".")
	return Timestamp{t, p + Precision(min(len(fraction), 9))}, err == nil
}
