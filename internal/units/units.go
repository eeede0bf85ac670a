// Package units parses the sizes and durations that people type. Every flag and setting uses it.
//
// Units are not case-sensitive, a space may precede them, and numbers may have a fraction.
package units

import (
	"fmt"
	"math/big"
	"regexp"
	"strings"
	"time"
)

const number = `(\d+\.?\d*|\.\d+)`

// maxText bounds the input, so that arithmetic on it is cheap.
const maxText = 128

var sizeForm = regexp.MustCompile(`^` + number + `\s*(?:([kmgtpe])(?:ib?|b)?|b|bytes?)?$`)

// ParseSize returns the bytes in a size such as "500MiB", "10GB" or "1.5t". K, KB, Ki and KiB all
// mean 1024, and so on up to E. A number without a unit is bytes.
func ParseSize(s string) (int64, error) {
	m := sizeForm.FindStringSubmatch(normalize(s))
	if m == nil || m[2] == "" && strings.Contains(m[1], ".") {
		return 0, fmt.Errorf("%.40q is not a size; write a number and a unit, as in 500MiB, 10GB or 1.5T", s)
	}
	unit := int64(1)
	if m[2] != "" {
		unit <<= 10 * (strings.Index("kmgtpe", m[2]) + 1)
	}
	return fit(s, scale(m[1], unit))
}

var countForm = regexp.MustCompile(`^` + number + `\s*(?:([kmgtp])(?:ib)?)?$`)

// ParseCount returns a number such as "500" or "1.5K". Its units are powers of 1000.
func ParseCount(s string) (int64, error) {
	m := countForm.FindStringSubmatch(normalize(s))
	if m == nil || m[2] == "" && strings.Contains(m[1], ".") {
		return 0, fmt.Errorf("%.40q is not an amount; write a whole number, as in 500 or 2K", s)
	}
	unit := int64(1)
	if m[2] != "" {
		for range strings.Index("kmgtp", m[2]) + 1 {
			unit *= 1000
		}
	}
	return fit(s, scale(m[1], unit))
}

const day = 24 * time.Hour

var timeUnits = map[string]time.Duration{
	"ns": time.Nanosecond, "us": time.Microsecond, "µs": time.Microsecond, "μs": time.Microsecond,
	"ms": time.Millisecond, "msec": time.Millisecond, "millisecond": time.Millisecond, "milliseconds": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day,
	"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
	"y": 365 * day, "year": 365 * day, "years": 365 * day,
}

var timeTerm = regexp.MustCompile(`^` + number + `\s*(\pL*)\s*`)

// ParseDuration returns a duration such as "90s", "10 min", "1h30m" or "14d". It accepts all that
// [time.ParseDuration] does. Only zero needs no unit.
func ParseDuration(s string) (time.Duration, error) {
	rest, negative := strings.CutPrefix(normalize(s), "-")
	if !negative {
		rest = strings.TrimPrefix(rest, "+")
	}
	if rest == "0" {
		return 0, nil
	}
	sum := new(big.Int)
	for first := true; first || rest != ""; first = false {
		m := timeTerm.FindStringSubmatch(rest)
		switch {
		case m != nil && m[2] == "" && m[0] == rest:
			return 0, fmt.Errorf("%.40q needs a unit, as in %[2]ss, %[2]sm, %[2]sh or %[2]sd", s, m[1])
		case m == nil || timeUnits[m[2]] == 0:
			return 0, fmt.Errorf("%.40q is not a duration; write a number and a unit, as in 90s, 10m, 6h or 14d", s)
		}
		sum.Add(sum, scale(m[1], int64(timeUnits[m[2]])))
		rest = rest[len(m[0]):]
	}
	if negative {
		sum.Neg(sum)
	}
	n, err := fit(s, sum)
	return time.Duration(n), err
}

// FormatDuration writes whole days, hours and minutes as "14d", "3h" and "10m".
func FormatDuration(d time.Duration) string {
	switch {
	case d == 0:
		return "0s"
	case d%day == 0 && d > day:
		return fmt.Sprintf("%dd", d/day)
	case d%time.Hour == 0:
		return fmt.Sprintf("%dh", d/time.Hour)
	case d%time.Minute == 0:
		return fmt.Sprintf("%dm", d/time.Minute)
	}
	return d.String()
}

// normalize returns "", which no form matches, for a text that is too long.
func normalize(s string) string {
	if len(s) > maxText {
		return ""
	}
	return strings.ToLower(strings.TrimSpace(strings.ReplaceAll(s, "\u00a0", " ")))
}

// scale multiplies exactly, and drops the fraction of the result. decimal matches [number].
func scale(decimal string, unit int64) *big.Int {
	r, _ := new(big.Rat).SetString(decimal)
	r.Mul(r, big.NewRat(unit, 1))
	return new(big.Int).Quo(r.Num(), r.Denom())
}

func fit(s string, n *big.Int) (int64, error) {
	if !n.IsInt64() {
		return 0, fmt.Errorf("%.40q is too large", s)
	}
	return n.Int64(), nil
}
