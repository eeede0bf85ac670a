// Package value is the data model of S3 Select: what a reader makes of a file,
// what SQL computes with, and how it is converted, compared and printed.
//
// Values are not changed once they are made. Errors are *s3err.Error with the
// codes of Select.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/s3-select-sql-reference-data-types.html
package value

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

// Value is one of: nil (NULL), [Missing], bool, int64, float64, [Decimal],
// string, [Timestamp], [List], *[Object], *[Row].
type Value = any

// Missing is the value of what a record does not have.
type Missing struct{}

// List is an array.
type List []Value

// Object has members in order; Values[i] is named Names[i].
type Object struct {
	Names  []string
	Values []Value
}

// Row is a record of a CSV file. Header is nil if the file's is not used, and
// need not be as long as Fields.
type Row struct {
	Header []string
	Fields []string
}

// Name returns the name of field i: the header's, or _1 for the first.
func (r *Row) Name(i int) string {
	if i < len(r.Header) {
		return r.Header[i]
	}
	return Positional(i)
}

// Positional returns the name of column i, counted from 0, if it has no other.
func Positional(i int) string { return "_" + strconv.Itoa(i+1) }

// Bounds on a record of the input or the result.
const (
	MaxRecord = 1 << 20 // bytes
	MaxDepth  = 100     // levels of lists and objects
)

// ErrTooLarge says that a record is beyond MaxRecord.
var ErrTooLarge = s3err.Errorf(s3err.OverMaxRecordSize, "A record of the input or the result is larger than 1 MiB.")

// Absent reports whether v is NULL or MISSING.
func Absent(v Value) bool {
	_, missing := v.(Missing)
	return v == nil || missing
}

// Type returns the name of v's type, for messages. Messages do not show values:
// they are logged, and an object's contents must not be.
func Type(v Value) string {
	switch v.(type) {
	case nil:
		return "NULL"
	case Missing:
		return "MISSING"
	case bool:
		return "BOOL"
	case int64:
		return "INT"
	case float64:
		return "FLOAT"
	case Decimal:
		return "DECIMAL"
	case string:
		return "STRING"
	case Timestamp:
		return "TIMESTAMP"
	case List:
		return "LIST"
	}
	return "STRUCT"
}

// Compare orders two scalars as cmp.Compare does. A string that meets another
// type is read as one of that type. ok is false if the two cannot be compared.
func Compare(a, b Value) (order int, ok bool) {
	if x, isText := a.(string); isText {
		if y, isText := b.(string); isText {
			return strings.Compare(x, y), true
		}
		order, ok = Compare(b, a)
		return -order, ok
	}
	switch x := a.(type) {
	case bool:
		if y, err := ToBool(b); err == nil && !isNumber(b) {
			return cmp.Compare(ofBool(x), ofBool(y)), true
		}
	case Timestamp:
		if y, err := ToTimestamp(b); err == nil {
			return x.Time.Compare(y.Time), true
		}
	case int64, float64, Decimal:
		if y, err := ToNumber(b); err == nil {
			return compareNumbers(a, y), true
		}
	}
	return 0, false
}

func ofBool(b bool) int64 {
	if b {
		return 1
	}
	return 0
}
