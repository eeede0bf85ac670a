package sql

import (
	"errors"
	"fmt"
	"math"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

var now = time.Date(2017, 10, 13, 16, 2, 11, 123e6, time.UTC)

var sample = &value.Object{
	Names: []string{"n", "word", "Twin", "TWIN", "nothing", "list", "cast"},
	Values: []value.Value{int64(7), "héllo", "a", "b", nil,
		value.List{int64(1), &value.Object{Names: []string{"deep"}, Values: []value.Value{true}}}, "keyword"},
}

// evaluate returns the value of an expression on a record.
func evaluate(expression string, record value.Value) (value.Value, error) {
	q, err := Parse("SELECT "+expression+" FROM S3Object s", now)
	if err != nil {
		return nil, err
	}
	result, err := q.Record(record)
	if err != nil {
		return nil, err
	}
	return result.(*value.Object).Values[0], nil
}

func codeOf(t testing.TB, err error) s3err.Code {
	var e *s3err.Error
	require.ErrorAs(t, err, &e)
	require.Equal(t, 400, e.Status())
	return e.Code
}

// TestTranscripts takes each line of "eval" for an expression on the sample, and
// each line of "parse" for a statement.
func TestTranscripts(t *testing.T) {
	datadriven.Walk(t, "testdata/transcripts", func(t *testing.T, path string) {
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			var out strings.Builder
			for line := range strings.SplitSeq(d.Input, "\n") {
				if d.Cmd == "parse" {
					_, err := Parse(line, now)
					fmt.Fprintln(&out, err)
				} else if v, err := evaluate(line, sample); err != nil {
					fmt.Fprintf(&out, "%s → %s\n", line, codeOf(t, err))
				} else {
					fmt.Fprintln(&out, strings.TrimSpace(fmt.Sprintf("%s → %s %s", line, value.Type(v), value.AppendText(nil, v))))
				}
			}
			return out.String()
		})
	})
}

func TestBounds(t *testing.T) {
	long := &value.Object{Names: []string{"a"}, Values: []value.Value{strings.Repeat("a", value.MaxRecord-8)}}
	for expression, want := range map[string]s3err.Code{
		strings.Repeat(" ", maxText) + "1":                   s3err.ExpressionTooLong,
		strings.Repeat("(", 100_000):                         s3err.UnsupportedSQLStructure,
		strings.Repeat("NOT ", 50_000) + "true":              s3err.UnsupportedSQLStructure,
		strings.Repeat("- ", 100_000) + "a":                  s3err.UnsupportedSQLStructure,
		"s" + strings.Repeat(".a", 1000):                     s3err.ParseInvalidPathComponent,
		strings.Repeat("9", 1000):                            s3err.LexerInvalidLiteral,
		"a || a":                                             s3err.OverMaxRecordSize,
		"a LIKE '%" + strings.Repeat("a", 100_000) + "b'":    s3err.UnsupportedSQLOperation,
		strings.Repeat("a || '', ", 10_000) + "1":            s3err.UnsupportedSQLOperation,
		"TRIM('" + strings.Repeat("é", 50_000) + "' FROM a)": s3err.UnsupportedSQLOperation,
	} {
		_, err := evaluate(expression, long)
		require.Equal(t, want, codeOf(t, err), "%.40s", expression)
	}

	v, err := evaluate("a LIKE '"+strings.Repeat("%a", 100)+"%b'", long)
	require.NoError(t, err, "many wildcards cost one pass")
	require.Equal(t, false, v)
	v, err = evaluate(strings.Repeat("1+", 100_000)+"1", long)
	require.NoError(t, err, "a chain is not nesting")
	require.Equal(t, int64(100_001), v)
}

func TestUses(t *testing.T) {
	for list, want := range map[string][]bool{
		"COUNT(*)": {false, false}, "s.A.b": {true, false}, `a || "B"`: {true, true}, "s": {true, true}, "s.*": {true, true},
	} {
		q, err := Parse("SELECT "+list+" FROM S3Object s", now)
		require.NoError(t, err)
		require.Equal(t, want, []bool{q.Uses("a"), q.Uses("B")}, list)
	}
}

func TestLikeAgreesWithRegexp(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := rapid.StringOfN(rapid.RuneFrom([]rune("abé")), 0, 8, -1).Draw(t, "s")
		source := rapid.StringOfN(rapid.RuneFrom([]rune("abé%_")), 0, 6, -1).Draw(t, "pattern")
		p, err := compile(source, "")
		require.NoError(t, err)
		re := regexp.MustCompile("^" + strings.NewReplacer("%", ".*", "_", ".").Replace(source) + "$")
		require.Equal(t, re.MatchString(s), p.match(&env{}, s))
	})
}

// TestIntegersAgreeWithDecimals: a result is exact, or an overflow if it does not fit.
func TestIntegersAgreeWithDecimals(t *testing.T) {
	edges := []int64{math.MinInt64, math.MinInt64 + 1, -1 << 32, -2, -1, 0, 1, 2, 1 << 31, math.MaxInt64}
	for _, a := range edges {
		for _, b := range edges {
			for _, op := range "+-*/%" {
				got, err := evaluate(fmt.Sprintf("%d %c %d", a, op, b), nil)
				want, wantErr := evaluate(fmt.Sprintf("CAST(%d.0 %c %d AS INT)", a, op, b), nil)
				require.Equal(t, wantErr, err, "%d %c %d", a, op, b)
				require.Equal(t, want, got, "%d %c %d", a, op, b)
			}
		}
	}
}

// FuzzSQL parses and evaluates: nothing panics, and every error is the client's.
func FuzzSQL(f *testing.F) {
	for _, name := range []string{"operators", "functions", "dates"} {
		b, err := os.ReadFile("testdata/transcripts/" + name)
		require.NoError(f, err)
		for line := range strings.Lines(string(b)) {
			if expression, _, ok := strings.Cut(line, " → "); ok {
				f.Add("SELECT "+expression+" FROM S3Object s", "12.5")
			}
		}
	}
	f.Add("SELECT COUNT(*), AVG(_1), MAX(s._2) FROM S3Object[*].a[0].* AS s WHERE _1 > 3 LIMIT 2;", "2010T")
	f.Fuzz(func(t *testing.T, text, field string) {
		q, err := Parse(text, now)
		if err != nil {
			codeOf(t, err)
			return
		}
		q.Uses(field)
		row := &value.Row{Header: []string{"n", "word"}, Fields: []string{field, "héllo", field}}
		var errs error
		for _, record := range []value.Value{sample, row, field, value.Missing{}} {
			result, err := q.Record(record)
			value.AppendJSON(nil, result)
			errs = errors.Join(errs, err)
		}
		if _, err = q.Finish(); errors.Join(errs, err) != nil {
			codeOf(t, errors.Join(errs, err))
		}
	})
}
