package sql

import (
	"fmt"
	"strings"
	"time"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// maxFormat bounds the pattern of TO_STRING, in bytes.
const maxFormat = 1 << 10

// fieldLayouts has Go's layouts for the fields of TO_STRING's patterns.
var fieldLayouts = map[string]string{
	"yy": "06", "yyyy": "2006",
	"M": "1", "MM": "01", "MMM": "Jan", "MMMM": "January",
	"d": "2", "dd": "02",
	"a": "PM", "h": "3", "hh": "03", "HH": "15",
	"m": "4", "mm": "04", "s": "5", "ss": "05",
	"XX": "Z0700", "XXX": "Z07:00", "XXXX": "Z0700", "XXXXX": "Z07:00",
	"xx": "-0700", "xxx": "-07:00", "xxxx": "-0700", "xxxxx": "-07:00",
}

func badFormat(why string) error {
	return s3err.Errorf(s3err.EvaluatorInvalidTimestampFormatPattern, "The pattern of TO_STRING %s.", why)
}

// toString is TO_STRING. A run of one letter is a field; other characters, and
// all between single quotes, stand for themselves.
func toString(_ *env, args []value.Value) (value.Value, error) {
	t, err := value.ToTimestamp(args[0])
	if err != nil {
		return nil, err
	}
	format, err := text(args[1])
	if len(format) > maxFormat {
		return nil, badFormat("is longer than 1 KiB")
	}
	var out []byte
	quoted := false
	for format != "" {
		c, n := format[0], 1
		switch {
		case strings.HasPrefix(format, "''"):
			out, n = append(out, c), 2
		case c == '\'':
			quoted = !quoted
		case quoted || c|0x20 < 'a' || c|0x20 > 'z':
			out = append(out, c)
		default:
			n = len(format) - len(strings.TrimLeft(format, format[:1]))
			if out, err = appendField(out, t.Time, format[:n]); err != nil {
				return nil, err
			}
		}
		format = format[n:]
	}
	if quoted {
		return nil, badFormat("has a quote that is never closed")
	}
	return string(out), err
}

func appendField(b []byte, t time.Time, field string) ([]byte, error) {
	switch {
	case fieldLayouts[field] != "":
		return t.AppendFormat(b, fieldLayouts[field]), nil
	case field[0] == 'y':
		return fmt.Appendf(b, "%0*d", len(field), t.Year()), nil
	case field == "MMMMM":
		return append(b, t.Month().String()[0]), nil
	case field == "H":
		return fmt.Append(b, t.Hour()), nil
	case field == "n":
		return fmt.Append(b, t.Nanosecond()), nil
	case field[0] == 'S' && len(field) <= 9:
		return fmt.Appendf(b, "%09d", t.Nanosecond())[:len(b)+len(field)], nil
	case field == "X" || field == "x": // the minutes only if there are any
		return append(b, strings.TrimSuffix(t.Format(fieldLayouts[field+field]), "00")...), nil
	}
	return nil, badFormat("has letters that are not a field; put plain text in single quotes")
}
