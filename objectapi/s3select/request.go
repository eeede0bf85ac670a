package s3select

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3xml"
)

// request is the document SelectObjectContentRequest.
type request struct {
	Expression      string
	ExpressionType  string
	RequestProgress struct{ Enabled bool }
	Input           *inputFormat  `xml:"InputSerialization"`
	Output          *outputFormat `xml:"OutputSerialization"`
	ScanRange       *scanRange
}

type inputFormat struct {
	CompressionType string
	CSV             *csvInput
	JSON            *struct{ Type string }
	Parquet         *struct{}
}

type outputFormat struct {
	CSV  *csvOutput
	JSON *jsonOutput
}

// dialect is what CSV input and output have in common.
type dialect struct {
	RecordDelimiter      string
	FieldDelimiter       string
	QuoteCharacter       string
	QuoteEscapeCharacter string
}

type csvInput struct {
	dialect
	FileHeaderInfo             string
	Comments                   *string
	AllowQuotedRecordDelimiter bool
}

type csvOutput struct {
	dialect
	QuoteFields string
}

type jsonOutput struct{ RecordDelimiter string }

// scanRange has the first and the last byte at which a record may begin. End
// alone is a number of bytes at the end of the object.
type scanRange struct{ Start, End *int64 }

// delimiters finds the record delimiters of a request. botocore sends a carriage
// return in them as it is, which an XML parser would take for a line feed.
var delimiters = regexp.MustCompile(`<RecordDelimiter>[^<]*`)

// parseRequest returns a request that is valid and has its defaults.
func parseRequest(doc []byte) (*request, error) {
	doc = delimiters.ReplaceAllFunc(doc, func(b []byte) []byte { return bytes.ReplaceAll(b, []byte("\r"), []byte("&#13;")) })
	var r request
	// The examples of the API reference have another root than the SDKs.
	root := "SelectObjectContentRequest"
	if bytes.Contains(doc, []byte("</SelectRequest>")) {
		root = "SelectRequest"
	}
	if err := s3xml.Unmarshal(doc, root, &r); err != nil {
		return nil, err
	}
	if r.Expression == "" || r.ExpressionType == "" || r.Input == nil || r.Output == nil {
		return nil, s3err.Errorf(s3err.MissingRequiredParameter,
			"The request must have Expression, ExpressionType, InputSerialization and OutputSerialization.")
	}
	return &r, cmp.Or(
		choice(&r.ExpressionType, s3err.InvalidExpressionType, "ExpressionType", "SQL"),
		r.Input.check(), r.Output.check(), r.ScanRange.check(r.Input))
}

func (f *inputFormat) check() error {
	err := cmp.Or(
		exactlyOne("InputSerialization", "CSV, JSON and Parquet", f.CSV != nil, f.JSON != nil, f.Parquet != nil),
		choice(&f.CompressionType, s3err.InvalidCompressionFormat, "CompressionType", "NONE", "GZIP", "BZIP2"))
	switch {
	case err != nil:
		return err
	case f.CSV != nil:
		if f.CSV.Comments == nil {
			f.CSV.Comments = new("#")
		}
		return cmp.Or(f.CSV.check(), characters(f.CSV.Comments, "Comments", "", 1),
			choice(&f.CSV.FileHeaderInfo, s3err.InvalidFileHeaderInfo, "FileHeaderInfo", "NONE", "IGNORE", "USE"))
	case f.JSON != nil:
		return choice(&f.JSON.Type, s3err.InvalidJSONType, "Type", "DOCUMENT", "LINES")
	case f.CompressionType != "NONE":
		return s3err.Errorf(s3err.InvalidRequestParameter, "CompressionType must be NONE for Parquet, which compresses its columns itself.")
	}
	return nil
}

func (f *outputFormat) check() error {
	if err := exactlyOne("OutputSerialization", "CSV and JSON", f.CSV != nil, f.JSON != nil); err != nil {
		return err
	}
	if f.JSON != nil {
		return characters(&f.JSON.RecordDelimiter, "RecordDelimiter", "\n", 2)
	}
	return cmp.Or(f.CSV.check(), choice(&f.CSV.QuoteFields, s3err.InvalidQuoteFields, "QuoteFields", "ASNEEDED", "ALWAYS"))
}

func (d *dialect) check() error {
	err := cmp.Or(
		characters(&d.RecordDelimiter, "RecordDelimiter", "\n", 2),
		characters(&d.FieldDelimiter, "FieldDelimiter", ",", 1),
		characters(&d.QuoteCharacter, "QuoteCharacter", `"`, 1))
	if d.FieldDelimiter == d.QuoteCharacter || strings.ContainsAny(d.RecordDelimiter, d.FieldDelimiter+d.QuoteCharacter) {
		return s3err.Errorf(s3err.InvalidRequestParameter, "RecordDelimiter, FieldDelimiter and QuoteCharacter must differ.")
	}
	return cmp.Or(err, characters(&d.QuoteEscapeCharacter, "QuoteEscapeCharacter", d.QuoteCharacter, 1))
}

func (s *scanRange) check(f *inputFormat) error {
	switch {
	case s == nil:
		return nil
	case s.Start == nil && s.End == nil, s.Start != nil && *s.Start < 0, s.End != nil && *s.End < 0,
		s.Start != nil && s.End != nil && *s.Start > *s.End:
		return s3err.Errorf(s3err.InvalidRequestParameter, "ScanRange must have Start or End, not negative and in order.")
	case f.CompressionType != "NONE", f.CSV != nil && f.CSV.AllowQuotedRecordDelimiter, f.JSON != nil && f.JSON.Type != "LINES":
		return s3err.Errorf(s3err.UnsupportedScanRangeInput,
			"ScanRange is for Parquet, and for uncompressed JSON lines or CSV without quoted record delimiters.")
	}
	return nil
}

// bounds returns the first and the last byte of the range in an object of size.
func (s *scanRange) bounds(size int64) (first, last int64) {
	switch {
	case s == nil:
		return 0, unbounded
	case s.Start == nil:
		return max(size-*s.End, 0), unbounded
	case s.End == nil:
		return *s.Start, unbounded
	}
	return *s.Start, *s.End
}

func exactlyOne(element, of string, given ...bool) error {
	switch first := slices.Index(given, true); {
	case first < 0:
		return s3err.Errorf(s3err.MissingRequiredParameter, "%s must have one of %s.", element, of)
	case slices.Contains(given[first+1:], true):
		return s3err.Errorf(s3err.ObjectSerializationConflict, "%s must have only one of %s.", element, of)
	}
	return nil
}

// choice checks that *s is one of values, in any case. The first is the default.
func choice(s *string, code s3err.Code, element string, values ...string) error {
	if *s = cmp.Or(strings.ToUpper(*s), values[0]); !slices.Contains(values, *s) {
		return s3err.Errorf(code, "%s must be %s.", element, strings.Join(values, " or "))
	}
	return nil
}

// characters gives *s its default and checks its length.
func characters(s *string, element, byDefault string, most int) error {
	if *s = cmp.Or(*s, byDefault); utf8.RuneCountInString(*s) > most {
		return s3err.Errorf(s3err.InvalidRequestParameter, "%s has %d characters; the maximum is %d.", element, utf8.RuneCountInString(*s), most)
	}
	return nil
}
