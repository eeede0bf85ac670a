package s3select

import (
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3err"
)

func requireClientError(t *testing.T, err error) {
	var e *s3err.Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, 400, e.Status())
}

// FuzzCSV: what was read and written reads as the same records again.
func FuzzCSV(f *testing.F) {
	f.Add("a,\"b\"\"c\"d,\"e\nf\"\n\n,", false)
	f.Add("a§\"b\\\"\\\\\"\r\nc", true)
	f.Fuzz(func(t *testing.T, object string, odd bool) {
		dialect := ""
		if odd {
			dialect = `<FieldDelimiter>§</FieldDelimiter><RecordDelimiter>&#13;&#10;</RecordDelimiter><QuoteEscapeCharacter>\</QuoteEscapeCharacter>`
		}
		in := "<CSV><Comments/><AllowQuotedRecordDelimiter>true</AllowQuotedRecordDelimiter>" + dialect + "</CSV>"
		written, err := trial{in: in, out: "<CSV><QuoteFields>ALWAYS</QuoteFields>" + dialect + "</CSV>"}.run(t, object)
		if err != nil {
			requireClientError(t, err)
			return
		}
		asJSON := trial{in: in, out: jsonOut}
		if want, err := asJSON.run(t, object); err == nil {
			require.Equal(t, want.records, asJSON.must(t, written.records).records)
		}
	})
}

// FuzzJSON: results are JSON, and mean what encoding/json takes the object for.
func FuzzJSON(f *testing.F) {
	f.Add(`{"a":[1,-2.50,3e2,{"b":null}],"c":"\u00e9\n\ud83d\ude00","d":true}`)
	f.Add("[[],{}] 1\n\"x\"")
	f.Fuzz(func(t *testing.T, object string) {
		if _, err := (trial{sql: "SELECT * FROM S3Object[*].a[*].*", in: jsonIn}).run(t, object); err != nil {
			requireClientError(t, err)
		}
		a, err := trial{sql: "SELECT s AS v FROM S3Object s", in: jsonIn, out: jsonOut}.run(t, object)
		if err != nil {
			requireClientError(t, err)
			if len(object) < 100 && utf8.ValidString(object) {
				require.Error(t, json.Unmarshal([]byte(object), new(any)), "refused with %v", err)
			}
			return
		}
		for line := range strings.Lines(a.records) {
			require.True(t, json.Valid([]byte(line)), line)
		}
		if len(object) < 38 && json.Valid([]byte(object)) { // longer numbers are rounded
			require.JSONEq(t, `{"v":`+object+`}`, a.records)
		}
	})
}

func FuzzRequest(f *testing.F) {
	f.Add(trial{in: jsonIn, more: scanRangeOf(1, 5)}.document())
	f.Add(trial{in: "<CSV><FileHeaderInfo>USE</FileHeaderInfo><QuoteCharacter>'</QuoteCharacter></CSV>"}.document())
	f.Fuzz(func(t *testing.T, doc []byte) {
		const object = "1,'2'\n{}\n"
		s, err := Parse(doc, time.Now)
		if err == nil {
			err = s.Run(t.Context(), strings.NewReader(object), int64(len(object)), &strings.Builder{})
		}
		if err != nil {
			requireClientError(t, err)
		}
	})
}
