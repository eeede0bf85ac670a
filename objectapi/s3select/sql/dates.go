package sql

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-select-sql-reference-date.html

type datePart int

const (
	partYear datePart = iota
	partMonth
	partDay
	partHour
	partMinute
	partSecond
	partZoneHour
	partZoneMinute
)

var partNames = []string{"YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND", "TIMEZONE_HOUR", "TIMEZONE_MINUTE"}

// units has the length of each part, in months or in seconds, and the precision
// that shows it.
var units = [...]struct {
	months, seconds int64
	precision       value.Precision
}{
	partYear:   {12, 0, value.Year},
	partMonth:  {1, 0, value.Month},
	partDay:    {0, 86400, value.Day},
	partHour:   {0, 3600, value.Minute},
	partMinute: {0, 60, value.Minute},
	partSecond: {0, 1, value.Second},
}

// datePart parses a part up to last, and the separator behind it.
func (p *parser) datePart(separator string, last datePart) datePart {
	part := slices.IndexFunc(partNames[:last+1], func(name string) bool { return p.is(name) })
	if part < 0 {
		p.expected(s3err.ParseExpectedDatePart, "a part of a date, such as YEAR,")
	}
	p.next()
	p.expect(separator)
	return datePart(part)
}

var errYears = s3err.Errorf(s3err.IllegalSQLFunctionArgument, "DATE_ADD leads outside the years 1 to 9999.")

func dateAdd(part datePart) function {
	return func(_ *env, args []value.Value) (value.Value, error) {
		n, err := value.ToInt(args[0])
		if err != nil {
			return nil, err
		}
		t, err := value.ToTimestamp(args[1])
		if err != nil {
			return nil, err
		}
		unit := units[part]
		if most := 10_000 * 366 * 86400 / (unit.seconds + unit.months*31*86400); n > most || n < -most {
			return nil, errYears
		}
		sum := addMonths(t.Time, n*unit.months)
		sum = time.Unix(sum.Unix()+n*unit.seconds, int64(sum.Nanosecond())).In(sum.Location())
		if sum.Year() < 1 || sum.Year() > 9999 {
			return nil, errYears
		}
		return value.Timestamp{Time: sum, Precision: max(t.Precision, unit.precision)}, nil
	}
}

// addMonths ends on the last day of a month that is too short for t's.
func addMonths(t time.Time, n int64) time.Time {
	sum := t.AddDate(0, int(n), 0)
	if sum.Day() != t.Day() {
		return sum.AddDate(0, 0, -sum.Day())
	}
	return sum
}

// dateDiff counts the whole units from the first timestamp to the second.
func dateDiff(part datePart) function {
	return func(_ *env, args []value.Value) (value.Value, error) {
		first, err := value.ToTimestamp(args[0])
		if err != nil {
			return nil, err
		}
		second, err := value.ToTimestamp(args[1])
		if err != nil {
			return nil, err
		}
		from, to, sign := first.Time, second.Time, int64(1)
		if to.Before(from) {
			from, to, sign = to, from, -1
		}
		if unit := units[part].months; unit > 0 {
			to = to.In(from.Location())
			months := int64(to.Year()-from.Year())*12 + int64(to.Month()-from.Month())
			if addMonths(from, months).After(to) {
				months--
			}
			return sign * months / unit, nil
		}
		seconds := to.Unix() - from.Unix()
		if to.Nanosecond() < from.Nanosecond() {
			seconds--
		}
		return sign * seconds / units[part].seconds, nil
	}
}

func extract(part datePart) function {
	return func(_ *env, args []value.Value) (value.Value, error) {
		t, err := value.ToTimestamp(args[0])
		year, month, day := t.Time.Date()
		hour, minute, second := t.Time.Clock()
		_, zone := t.Time.Zone()
		return int64([...]int{year, int(month), day, hour, minute, second, zone / 3600, zone % 3600 / 60}[part]), err
	}
}
