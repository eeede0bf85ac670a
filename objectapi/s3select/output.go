package s3select

import (
	"bytes"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// append appends a record of the result, a *value.Object or a *value.Row.
func (f *outputFormat) append(b []byte, record value.Value) ([]byte, error) {
	most := len(b) + value.MaxRecord
	var delimiter string
	if f.JSON != nil {
		b, delimiter = value.AppendJSON(b, record), f.JSON.RecordDelimiter
	} else {
		b, delimiter = f.CSV.appendFields(b, record, most), f.CSV.RecordDelimiter
	}
	if len(b) > most {
		return nil, value.ErrTooLarge
	}
	return append(b, delimiter...), nil
}

// appendFields gives up once b is longer than most.
func (f *csvOutput) appendFields(b []byte, record value.Value, most int) []byte {
	start := len(b)
	switch r := record.(type) {
	case *value.Row:
		for _, field := range r.Fields {
			b = f.endField(append(b, field...), len(b))
		}
	case *value.Object:
		for i := 0; i < len(r.Values) && len(b) <= most+len(f.FieldDelimiter); i++ {
			b = f.endField(value.AppendText(b, r.Values[i]), len(b))
		}
	}
	return b[:max(start, len(b)-len(f.FieldDelimiter))]
}

// endField quotes b[start:] if it has to, and appends the field delimiter.
func (f *csvOutput) endField(b []byte, start int) []byte {
	if f.QuoteFields == "ALWAYS" || f.needsQuotes(b[start:]) {
		field, quote, escape := string(b[start:]), f.QuoteCharacter, f.QuoteEscapeCharacter
		if escape != quote {
			field = strings.ReplaceAll(field, escape, escape+escape)
		}
		b = append(b[:start], quote...)
		b = append(b, strings.ReplaceAll(field, quote, escape+quote)...)
		b = append(b, quote...)
	}
	return append(b, f.FieldDelimiter...)
}

func (f *csvOutput) needsQuotes(field []byte) bool {
	for _, special := range [...]string{f.FieldDelimiter, f.QuoteCharacter, f.RecordDelimiter, "\n", "\r"} {
		if bytes.Contains(field, []byte(special)) {
			return true
		}
	}
	return false
}
