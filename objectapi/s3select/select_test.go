package s3select

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/hex"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws/protocol/eventstream"
	"github.com/cockroachdb/datadriven"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

const (
	csvIn   = "<CSV/>"
	jsonIn  = "<JSON><Type>LINES</Type></JSON>"
	csvOut  = "<CSV/>"
	jsonOut = "<JSON/>"
)

// trial is one select in a test.
type trial struct {
	sql, in, out string
	more         string        // further elements of the request
	step         time.Duration // the clock moves by this whenever it is read
}

// answer is what a client makes of an event stream.
type answer struct {
	records string
	events  []string
	stats   string
}

func (c trial) document() []byte {
	var sql strings.Builder
	_ = xml.EscapeText(&sql, []byte(cmp.Or(c.sql, "SELECT * FROM S3Object")))
	return fmt.Appendf(nil, "<SelectObjectContentRequest><Expression>%s</Expression><ExpressionType>SQL</ExpressionType>"+
		"<InputSerialization>%s</InputSerialization><OutputSerialization>%s</OutputSerialization>%s</SelectObjectContentRequest>",
		&sql, cmp.Or(c.in, csvIn), cmp.Or(c.out, csvOut), c.more)
}

func (c trial) write(ctx context.Context, object io.ReaderAt, size int, w io.Writer) error {
	var now time.Time
	s, err := Parse(c.document(), func() time.Time {
		now = now.Add(c.step)
		return now
	})
	if err != nil {
		return err
	}
	return s.Run(ctx, object, int64(size), w)
}

func (c trial) run(t testing.TB, object string) (a answer, err error) {
	var stream bytes.Buffer
	err = c.write(context.Background(), strings.NewReader(object), len(object), &stream)
	for stream.Len() > 0 {
		m, err := eventstream.NewDecoder().Decode(&stream, nil)
		require.NoError(t, err)
		event := m.Headers.Get(":event-type").String()
		switch a.events = append(a.events, event); event {
		case "Records":
			a.records += string(m.Payload)
		case "Stats":
			a.stats = string(m.Payload)
		}
	}
	return a, err
}

func (c trial) must(t testing.TB, object string) answer {
	a, err := c.run(t, object)
	require.NoError(t, err)
	return a
}

func (c trial) fails(t testing.TB, want s3err.Code, object string) {
	t.Helper()
	a, err := c.run(t, object)
	require.ErrorIs(t, err, s3err.New(want))
	require.NotContains(t, a.events, "End")
}

// TestTranscripts proves S3-13. "object" sets the object. "select" runs each line
// that is a statement, in the formats of the lines "in", "out" and "more" before it.
func TestTranscripts(t *testing.T) {
	unescape := strings.NewReplacer("␍", "\r", "␊", "\n", "␉", "\t", "‹bom›", "\ufeff", "‹ff›", "\xff").Replace
	datadriven.Walk(t, "testdata/transcripts", func(t *testing.T, path string) {
		var object string
		datadriven.RunTest(t, path, func(t *testing.T, d *datadriven.TestData) string {
			if d.Cmd == "object" {
				object = unescape(d.Input)
				return ""
			}
			var c trial
			var out strings.Builder
			for line := range strings.SplitSeq(d.Input, "\n") {
				word, rest, _ := strings.Cut(unescape(line), " ")
				if element := map[string]*string{"in": &c.in, "out": &c.out, "more": &c.more}[word]; element != nil {
					*element = rest
					continue
				}
				c.sql = line
				a, err := c.run(t, object)
				fmt.Fprintf(&out, "> %s\n", line)
				for record := range strings.Lines(strings.ReplaceAll(a.records, "\r", "␍")) {
					fmt.Fprintln(&out, cmp.Or(strings.TrimSuffix(record, "\n"), "(empty)"))
				}
				if err != nil {
					fmt.Fprintln(&out, err)
				}
			}
			return out.String()
		})
	})
}

func scanRangeOf(first, last int) string {
	return fmt.Sprintf("<ScanRange><Start>%d</Start><End>%d</End></ScanRange>", first, last)
}

// TestScanRangesPartition cuts objects at every byte: each record is in one range.
func TestScanRangesPartition(t *testing.T) {
	for in, object := range map[string]string{
		csvIn: "\ufeffa,1\n\n#c\n\"b\",2\nc,3",
		"<CSV><FileHeaderInfo>USE</FileHeaderInfo><RecordDelimiter>\r\n</RecordDelimiter></CSV>": "#c\r\nk,v\r\na,1\n1\r\nb,2\r\n",
		jsonIn: "\ufeff{\"a\":1}\n  {\"a\":2} {\"a\":3}\r\n\n4",
	} {
		c := trial{in: in, out: jsonOut}
		whole := c.must(t, object).records
		require.NotEmpty(t, whole)
		for cut := range len(object) + 2 {
			c.more = scanRangeOf(0, cut)
			front := c.must(t, object).records
			c.more = scanRangeOf(cut+1, 1000)
			require.Equal(t, whole, front+c.must(t, object).records, "%q cut behind byte %d", object, cut)
		}
	}
}

func TestEventStream(t *testing.T) {
	var stream bytes.Buffer
	require.NoError(t, trial{}.write(t.Context(), nil, 0, &stream))
	const end = "0000003800000028c1c684d40b3a6576656e742d74797065070003456e640d3a6d6573736167652d747970650700056576656e74fe2cee99"
	require.True(t, strings.HasSuffix(hex.EncodeToString(stream.Bytes()), end), "the bytes of End in AWS.md A.16")

	a := trial{}.must(t, strings.Repeat("0123456789\n", 60_000))
	require.Equal(t, []string{"Records", "Records", "Records", "Stats", "End"}, a.events)
	require.Len(t, a.records, 660_000)

	slow := trial{sql: "SELECT COUNT(*) FROM S3Object", step: quiet / 4}
	require.Equal(t, []string{"Cont", "Records", "Stats", "End"}, slow.must(t, "a\nb\nc\n").events)
	slow.more = "<RequestProgress><Enabled>true</Enabled></RequestProgress>"
	require.Equal(t, []string{"Progress", "Records", "Progress", "Stats", "End"}, slow.must(t, "a\nb\nc\n").events)

	trial{step: maxDuration / 2}.fails(t, s3err.RequestTimeout, "a\nb\nc\n")
}

func gzipped(s string) string {
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = io.WriteString(z, s)
	_ = z.Close()
	return b.String()
}

func unhex(s string) string {
	b, _ := hex.DecodeString(s)
	return string(b)
}

var (
	bzipped   = unhex("425a6839314159265359b24b81ea00000359000010000430003000200021931a8300b702178bb9229c28485925c0f500")       // "a,1\nb,2\n"
	bzipBomb  = unhex("425a6839314159265359daf4adae01325f1008c00000100008200030cc09aa69a04a515b501294578bb9229c28486d7a56d700") // 40,000,000 spaces
	withGzip  = "<CompressionType>GZIP</CompressionType>"
	withBzip2 = "<CompressionType>BZIP2</CompressionType>"
)

func TestCompression(t *testing.T) {
	z := gzipped("a,1\n") + gzipped("b,2\n")
	a := trial{sql: "SELECT _1 FROM S3Object", in: csvIn + withGzip}.must(t, z)
	require.Equal(t, "a\nb\n", a.records)
	require.Equal(t, fmt.Sprintf(
		"<Stats><BytesScanned>%d</BytesScanned><BytesProcessed>8</BytesProcessed><BytesReturned>4</BytesReturned></Stats>", len(z)), a.stats)
	require.Equal(t, "a,1\nb,2\n", trial{in: csvIn + withBzip2}.must(t, bzipped).records)

	trial{in: csvIn + withGzip}.fails(t, s3err.TruncatedInput, z[:len(z)-3])
	trial{in: csvIn + withGzip}.fails(t, s3err.InvalidCompressionFormat, bzipped)
	trial{in: csvIn + withBzip2}.fails(t, s3err.InvalidCompressionFormat, z)
	trial{}.fails(t, s3err.InvalidTextEncoding, z)
	trial{in: jsonIn + withBzip2}.fails(t, s3err.InvalidCompressionFormat, bzipBomb+bzipBomb)
}

func TestRecordsAreBounded(t *testing.T) {
	most := strings.Repeat("a", value.MaxRecord)
	require.Len(t, trial{}.must(t, most+"\n").records, len(most)+1)
	trial{}.fails(t, s3err.OverMaxRecordSize, most+"a\n")
	trial{in: "<CSV><AllowQuotedRecordDelimiter>true</AllowQuotedRecordDelimiter></CSV>"}.
		fails(t, s3err.OverMaxRecordSize, `"`+strings.Repeat("aaaaaaa\n", len(most)/4))

	count := trial{sql: "SELECT COUNT(*) FROM S3Object", in: jsonIn}
	document := "[" + strings.Repeat(`"aaaaaaaaaaaaa",`, len(most)/8) + "0]"
	count.fails(t, s3err.OverMaxRecordSize, `"`+most+`"`)
	count.fails(t, s3err.OverMaxRecordSize, document)
	count.fails(t, s3err.JSONParsingError, strings.Repeat("[", len(most)))
	count.fails(t, s3err.OverMaxRecordSize, strings.Repeat(`{"`+most[:len(most)/2]+`":`, 3))
	count.sql += "[*][*]"
	require.Equal(t, "131073\n", count.must(t, document).records, "the bound is on records, not on the document")

	for _, out := range []string{csvOut, jsonOut} {
		trial{sql: "SELECT " + strings.Repeat("_1,", 50_000) + "1 FROM S3Object", out: out}.fails(t, s3err.OverMaxRecordSize, most[8:])
	}
}

// failingAt is an object that cannot be read from an offset on.
type failingAt struct {
	io.ReaderAt
	from int64
}

var errLost = errors.New("the data is lost")

func (f failingAt) ReadAt(p []byte, off int64) (int, error) {
	if off+int64(len(p)) > f.from {
		return 0, errLost
	}
	return f.ReaderAt.ReadAt(p, off)
}

// TestFailureOfTheObject: it is neither the object's end nor blamed on its format.
func TestFailureOfTheObject(t *testing.T) {
	lines := strings.Repeat("1234567\n", firstBlock/4)
	members := strings.Repeat(gzipped("1\n"), firstBlock/8)
	for in, object := range map[string]string{csvIn: lines, jsonIn: lines, csvIn + withGzip: members, "<Parquet/>": lines} {
		lost := failingAt{strings.NewReader(object), firstBlock}
		require.Equal(t, errLost, trial{in: in}.write(t.Context(), lost, len(object), io.Discard), in)
	}
	limited := trial{sql: "SELECT * FROM S3Object LIMIT 3"}
	require.NoError(t, limited.write(t.Context(), failingAt{strings.NewReader(lines), firstBlock}, len(lines), io.Discard), "LIMIT ends the reading")

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, trial{}.write(ctx, strings.NewReader(lines), len(lines), io.Discard), context.Canceled)
}
