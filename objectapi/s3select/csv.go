package s3select

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

// csvReader reads CSV as leniently as AWS does: rows may differ in length, a quote
// is special only at the beginning of a field, and what follows the closing quote
// belongs to the field. Empty lines are no records.
type csvReader struct {
	*csvInput
	in     *text
	crlf   bool   // the last line ended with CR LF, and the delimiter is LF
	raw    []byte // the lines of the current record
	field  []byte
	fields []string
}

// readCSV calls each with every record that begins at first or later: a *value.Row
// that is valid during the call.
func readCSV(in *text, format *csvInput, first int64, each func(value.Value) error) error {
	r := &csvReader{csvInput: format, in: in}
	var row value.Row
	err := r.begin(&row, first)
	for err == nil {
		if err = r.next(in.last); err == nil {
			row.Fields = r.fields
			err = each(&row)
		}
	}
	if err == io.EOF {
		return nil
	}
	return err
}

// begin reads the header, wherever the range is, and moves to the range.
func (r *csvReader) begin(row *value.Row, first int64) error {
	if r.FileHeaderInfo != "NONE" {
		if err := r.next(unbounded); err != nil {
			return err
		}
	}
	if r.FileHeaderInfo == "USE" {
		row.Header = slices.Clone(r.fields)
	}
	return r.in.seek(first, r.RecordDelimiter)
}

// next reads the fields of the next record; io.EOF if none begins up to last.
func (r *csvReader) next(last int64) error {
	for r.in.off <= last {
		if r.in.off == 0 {
			if err := r.in.skipMark(); err != nil {
				return err
			}
		}
		r.raw = r.raw[:0]
		line, err := r.line()
		if err != nil {
			return err
		}
		if line != "" && (*r.Comments == "" || !strings.HasPrefix(line, *r.Comments)) {
			return r.split(line)
		}
	}
	return io.EOF
}

// line returns the next line of the record without its delimiter.
func (r *csvReader) line() (_ string, err error) {
	start := len(r.raw)
	if r.raw, err = r.in.line(r.raw, r.RecordDelimiter); err != nil {
		return "", err
	}
	line := bytes.TrimSuffix(r.raw[start:], []byte(r.RecordDelimiter))
	if r.crlf = r.RecordDelimiter == "\n" && bytes.HasSuffix(line, []byte("\r")); r.crlf {
		line = line[:len(line)-1]
	}
	if !utf8.Valid(line) || bytes.IndexByte(line, 0) >= 0 { // UTF-16 without a byte order mark has NULs
		return "", errEncoding
	}
	return string(line), nil
}

func (r *csvReader) split(line string) (err error) {
	r.fields = r.fields[:0]
	for more := true; more; {
		var field string
		rest, quoted := strings.CutPrefix(line, r.QuoteCharacter)
		if quoted {
			if line, err = r.quoted(rest); err != nil {
				return err
			}
		}
		field, line, more = strings.Cut(line, r.FieldDelimiter)
		if err := r.checkLineEnds(field); err != nil {
			return err
		}
		if quoted {
			field = string(r.field) + field
		}
		r.fields = append(r.fields, field)
	}
	return nil
}

// checkLineEnds rejects an object whose lines end otherwise than the delimiter says, because its
// records would run together. That shows in a line end outside quotes, in a first record that
// has no delimiter or the default one.
func (r *csvReader) checkLineEnds(unquoted string) error {
	first := r.in.off <= int64(len(r.raw)+len(byteOrderMark))
	if !first || strings.Trim(r.RecordDelimiter, "\r\n") != "" || !strings.ContainsAny(unquoted, "\r\n") ||
		r.RecordDelimiter != "\n" && bytes.HasSuffix(r.raw, []byte(r.RecordDelimiter)) {
		return nil
	}
	return s3err.Errorf(s3err.CSVParsingError,
		"The first record has a line end that is not the RecordDelimiter %q. Set RecordDelimiter to the object's line end.", r.RecordDelimiter)
}

// quoted reads up to the closing quote into r.field, and returns the rest of the
// line in which that is.
func (r *csvReader) quoted(line string) (rest string, err error) {
	quote, escape := r.QuoteCharacter, r.QuoteEscapeCharacter
	r.field = r.field[:0]
	for {
		if line == "" {
			if line, err = r.continued(); err != nil {
				return "", err
			}
			continue
		}
		n := 1
		switch after, escaped := strings.CutPrefix(line, escape); {
		case escaped && strings.HasPrefix(after, quote):
			line, n = after, len(quote)
		case escaped && strings.HasPrefix(after, escape):
			line, n = after, len(escape)
		case strings.HasPrefix(line, quote):
			return line[len(quote):], nil
		}
		r.field, line = append(r.field, line[:n]...), line[n:]
	}
}

// continued returns the next line of a field whose quote is open.
func (r *csvReader) continued() (line string, err error) {
	if !r.AllowQuotedRecordDelimiter {
		return "", s3err.Errorf(s3err.CSVEscapingRecordDelimiter,
			"A quote is open at the end of the line before byte %d. If fields hold record delimiters, set AllowQuotedRecordDelimiter.", r.in.off)
	}
	if r.crlf {
		r.field = append(r.field, '\r')
	}
	r.field = append(r.field, r.RecordDelimiter...)
	if line, err = r.line(); err == io.EOF {
		return "", s3err.Errorf(s3err.CSVParsingError, "A quote is open at the end of the object.")
	}
	return line, err
}
