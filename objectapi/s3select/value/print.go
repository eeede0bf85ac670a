package value

import (
	"math"
	"strconv"
	"unicode/utf8"
)

// AppendText appends v as a field of CSV has it, without quotes: nothing for
// NULL and MISSING, and JSON for what is nested.
func AppendText(b []byte, v Value) []byte {
	switch x := v.(type) {
	case nil, Missing:
		return b
	case bool:
		return strconv.AppendBool(b, x)
	case int64:
		return strconv.AppendInt(b, x, 10)
	case float64:
		if abs := math.Abs(x); abs != 0 && (abs < 1e-6 || abs >= 1e21) {
			return strconv.AppendFloat(b, x, 'e', -1, 64)
		}
		return strconv.AppendFloat(b, x, 'f', -1, 64)
	case Decimal:
		if x.Exponent < -64 || x.Exponent > 38 {
			return x.Append(b, 'e')
		}
		return x.Append(b, 'f')
	case string:
		return append(b, x...)
	case Timestamp:
		return x.Time.AppendFormat(b, x.Precision.layout())
	}
	return AppendJSON(b, v)
}

// AppendJSON appends v as JSON. Members that are MISSING are left out; floats
// that JSON has no numeral for are null. An object is cut short once it is beyond
// MaxRecord, since a query can name one large value thousands of times: the
// caller must refuse what is that long.
func AppendJSON(b []byte, v Value) []byte {
	switch x := v.(type) {
	case nil, Missing:
		return append(b, "null"...)
	case float64:
		if math.IsNaN(x) || math.IsInf(x, 0) {
			return append(b, "null"...)
		}
	case string:
		return appendQuoted(b, x)
	case Timestamp:
		return append(AppendText(append(b, '"'), v), '"')
	case List:
		b = append(b, '[')
		for _, element := range x {
			b = AppendJSON(separate(b, '['), element)
		}
		return append(b, ']')
	case *Object:
		most := len(b) + MaxRecord
		b = append(b, '{')
		for i, member := range x.Values {
			if _, missing := member.(Missing); !missing && len(b) <= most {
				b = AppendJSON(appendName(b, x.Names[i]), member)
			}
		}
		return append(b, '}')
	case *Row:
		b = append(b, '{')
		for i, field := range x.Fields {
			b = appendQuoted(appendName(b, x.Name(i)), field)
		}
		return append(b, '}')
	}
	return AppendText(b, v)
}

// separate appends a comma unless b ends in open, which no value does.
func separate(b []byte, open byte) []byte {
	if b[len(b)-1] == open {
		return b
	}
	return append(b, ',')
}

func appendName(b []byte, name string) []byte {
	return append(appendQuoted(separate(b, '{'), name), ':')
}

// appendQuoted appends a JSON string; bytes that are not UTF-8 become U+FFFD.
func appendQuoted(b []byte, s string) []byte {
	const hex = "0123456789abcdef"
	b = append(b, '"')
	for _, r := range s {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r >= ' ':
			b = utf8.AppendRune(b, r)
		case r == '\n':
			b = append(b, `\n`...)
		case r == '\r':
			b = append(b, `\r`...)
		case r == '\t':
			b = append(b, `\t`...)
		default:
			b = append(b, '\\', 'u', '0', '0', hex[r>>4], hex[r&15])
		}
	}
	return append(b, '"')
}
