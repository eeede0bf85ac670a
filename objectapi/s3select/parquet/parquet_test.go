package parquet

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"testing"

	pq "github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

var all = Selection{Uses: func(string) bool { return true }, Last: math.MaxInt64, Inflated: func(int) error { return nil }}

var errEnough = errors.New("enough records")

// records returns the first thousand records as JSON.
func records(file []byte, sel Selection) (lines []string, err error) {
	err = Read(bytes.NewReader(file), int64(len(file)), sel, func(v value.Value) error {
		if lines = append(lines, string(value.AppendJSON(nil, v))); len(lines) == 1000 {
			return errEnough
		}
		return nil
	})
	return lines, err
}

func write[T any](t testing.TB, rows []T, options ...pq.WriterOption) []byte {
	var b bytes.Buffer
	w := pq.NewGenericWriter[T](&b, options...)
	for chunk := range slices.Chunk(rows, 40) {
		_, err := w.Write(chunk)
		require.NoError(t, err)
	}
	require.NoError(t, w.Close())
	return b.Bytes()
}

// mixed has every encoding and every kind of nesting.
type mixed struct {
	Flag     bool
	Plain    string           `parquet:",plain"`
	Lengths  string           // DELTA_LENGTH_BYTE_ARRAY
	Prefixed string           `parquet:",delta"`
	Word     string           `parquet:",dict"`
	Small    int32            `parquet:",dict"`
	Delta32  int32            `parquet:",delta"`
	Delta64  int64            `parquet:",delta"`
	Split    float64          `parquet:",split"`
	Maybe    *int64           `parquet:",optional"`
	Matrix   [][]int32        `parquet:",list"`
	Items    []item           `parquet:",list"`
	Counts   map[string]int64 // one entry at most, for the sake of order
}

type item struct {
	Name  *string `parquet:",optional"`
	Inner *inner  `parquet:",optional"`
}

type inner struct {
	Tags []string `parquet:",list"`
}

func mixedRows(n int) []mixed {
	r := rand.New(rand.NewPCG(1, 2))
	rows := make([]mixed, n)
	for i := range rows {
		word := strings.Repeat("ab", r.IntN(5))
		m := mixed{
			Flag: r.IntN(2) == 0, Plain: word, Lengths: word, Prefixed: fmt.Sprint(word, i), Word: word,
			Small: int32(i / 30), Delta32: int32(r.Uint32()), Delta64: int64(r.Uint64()) >> (i / 4 % 64), Split: float64(i) / 8,
			Matrix: [][]int32{}, Items: []item{}, Counts: map[string]int64{},
		}
		if r.IntN(3) > 0 {
			m.Maybe, m.Counts[word] = new(int64(i)), int64(i)
		}
		for j := range r.IntN(4) {
			m.Matrix = append(m.Matrix, []int32{1, 2, 3}[:r.IntN(4)])
			var it item
			if j != 1 {
				it.Name = &word
			}
			if r.IntN(2) == 0 {
				it.Inner = &inner{[]string{"x", "y"}[:r.IntN(3)]}
			}
			m.Items = append(m.Items, it)
		}
		rows[i] = m
	}
	return rows
}

var codecs = []compress.Codec{&pq.Uncompressed, &pq.Snappy, &pq.Gzip, &pq.Zstd}

func TestReadsWhatParquetGoWrites(t *testing.T) {
	rows := mixedRows(400)
	var want []string
	for _, row := range rows {
		b, err := json.Marshal(row)
		require.NoError(t, err)
		want = append(want, string(b))
	}
	for _, codec := range codecs {
		for version, pageSize := range map[int]int{1: 256, 2: 1 << 16} {
			file := write(t, rows, pq.Compression(codec), pq.DataPageVersion(version), pq.PageBufferSize(pageSize), pq.MaxRowsPerRowGroup(300))
			got, err := records(file, all)
			require.NoError(t, err)
			require.Equal(t, want, got, "%s, pages of version %d", codec, version)
		}
	}
}

func TestLogicalTypes(t *testing.T) {
	type row struct {
		Date     int32   `parquet:",date"`
		Millis   int64   `parquet:",timestamp(millisecond)"`
		Nanos    int64   `parquet:",timestamp(nanosecond)"`
		Price    int64   `parquet:",decimal(2:10)"`
		Wide     [9]byte `parquet:",decimal(1:20)"`
		U32      uint32
		U64      uint64
		Float    float32
		ID       [16]byte `parquet:",uuid"`
		Repeated []int32
	}
	minusTwo := [9]byte{255, 255, 255, 255, 255, 255, 255, 255, 254}
	got, err := records(write(t, []row{{1, 1500, -1, -1250, minusTwo, math.MaxUint32, math.MaxUint64, 1.1, [16]byte{15: 1}, []int32{1, 2}}}), all)
	require.NoError(t, err)
	require.Equal(t, []string{`{"Date":"1970-01-02","Millis":"1970-01-01T00:00:01.500Z","Nanos":"1969-12-31T23:59:59.999999999Z",` +
		`"Price":-12.50,"Wide":-0.2,"U32":4294967295,"U64":18446744073709551615,"Float":1.1,` +
		`"ID":"00000000-0000-0000-0000-000000000001","Repeated":2}`}, got)
}

type counting struct {
	io.ReaderAt
	bytes int
}

func (c *counting) ReadAt(p []byte, off int64) (int, error) {
	c.bytes += len(p)
	return c.ReaderAt.ReadAt(p, off)
}

func TestReadsOnlyWhatIsSelected(t *testing.T) {
	type row struct {
		N    int64
		Bulk string
	}
	bulk := strings.Repeat("x", 100_000)
	file := write(t, []row{{1, bulk}, {2, bulk}, {3, bulk}}, pq.MaxRowsPerRowGroup(1), pq.SkipPageBounds("Bulk"))
	sel := all
	sel.Uses = func(column string) bool { return column == "N" }
	in := &counting{ReaderAt: bytes.NewReader(file)}
	require.NoError(t, Read(in, int64(len(file)), sel, func(value.Value) error { return nil }))
	require.Less(t, in.bytes, 10_000)

	sel.First, sel.Last = 5, int64(len(file))/2
	got, err := records(file, sel)
	require.NoError(t, err)
	require.Equal(t, []string{`{"N":2}`}, got, "the row group that begins in the range")

	sel.Uses = func(string) bool { return false }
	got, err = records(file, sel)
	require.NoError(t, err)
	require.Equal(t, []string{`{}`}, got, "as for COUNT(*)")
}

func withFooter(body, footer []byte) []byte {
	return append(binary.LittleEndian.AppendUint32(slices.Concat([]byte(magic), body, footer), uint32(len(footer))), magic...)
}

// forged returns a file with one column of one page, which claims 2³¹-1 values.
func forged(t *testing.T, repetition format.FieldRepetitionType, codec format.CompressionCodec, encoding format.Encoding, size int, page []byte) []byte {
	header, err := thrift.Marshal(&compact, &format.PageHeader{
		UncompressedPageSize: int32(size), CompressedPageSize: int32(len(page)),
		DataPageHeader: thrift.New(format.DataPageHeader{
			NumValues: math.MaxInt32, Encoding: encoding, DefinitionLevelEncoding: format.RLE, RepetitionLevelEncoding: format.RLE,
		}),
	})
	require.NoError(t, err)
	footer, err := thrift.Marshal(&compact, &fileMeta{
		Schema: []format.SchemaElement{
			{Name: "root", NumChildren: thrift.New[int32](1)},
			{Name: "a", Type: thrift.New(format.Int64), RepetitionType: thrift.New(repetition)},
		},
		RowGroups: []rowGroup{{Rows: math.MaxInt64, Columns: []columnChunk{{chunkMeta{Codec: codec, Data: 4, Size: int64(len(header) + len(page))}}}}},
	})
	require.NoError(t, err)
	return withFooter(append(header, page...), footer)
}

// TestClaimsCostNoMemory gives the reader small files that claim to hold much.
func TestClaimsCostNoMemory(t *testing.T) {
	huge := binary.AppendUvarint(nil, math.MaxInt32)
	ones := slices.Concat([]byte{6, 0, 0, 0}, binary.AppendUvarint(nil, 1<<31), []byte{1}) // levels
	zeros := slices.Concat(binary.AppendUvarint(nil, 1<<30), []byte{1}, huge, []byte{0, 0, 0})
	zstdBomb, err := pq.Zstd.Encode(nil, make([]byte, 64<<20))
	require.NoError(t, err)
	damaged, tooLarge := s3err.New(s3err.ParquetParsingError), s3err.New(s3err.OverMaxParquetBlockSize)
	for name, c := range map[string]struct {
		file []byte
		want error
	}{
		"long list":      {withFooter(nil, slices.Concat([]byte{0x29, 0xfc}, huge)), damaged},
		"deep footer":    {withFooter(nil, bytes.Repeat([]byte{0xfc}, 4<<20)), damaged},
		"large footer":   {withFooter(nil, make([]byte, maxFooter+1)), tooLarge},
		"large page":     {forged(t, format.Required, format.Snappy, format.Plain, math.MaxInt32, nil), tooLarge},
		"snappy bomb":    {forged(t, format.Required, format.Snappy, format.Plain, 8, huge), damaged},
		"zstd bomb":      {forged(t, format.Required, format.Zstd, format.Plain, 8, zstdBomb), damaged},
		"unknown codec":  {forged(t, format.Required, format.LZO, format.Plain, 8, huge), s3err.New(s3err.ParquetUnsupportedCompressionCodec)},
		"endless column": {forged(t, format.Required, format.Uncompressed, format.DeltaBinaryPacked, len(zeros), zeros), errEnough},
		"endless record": {
			forged(t, format.Repeated, format.Uncompressed, format.DeltaBinaryPacked, 2*len(ones)+len(zeros), slices.Concat(ones, ones, zeros)),
			s3err.New(s3err.OverMaxRecordSize),
		},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := records(c.file, all)
		runtime.ReadMemStats(&after)
		require.ErrorIs(t, err, c.want, name)
		require.Less(t, after.TotalAlloc-before.TotalAlloc, uint64(16<<20), name)
	}
}

func requireReadOrRefused(t *testing.T, file []byte) {
	if _, err := records(file, all); err != nil && err != errEnough {
		var e *s3err.Error
		require.ErrorAs(t, err, &e)
	}
}

func TestDamageAtAnyByte(t *testing.T) {
	file := write(t, mixedRows(4))
	for i := range file {
		damaged := bytes.Clone(file)
		damaged[i] ^= 1 << (i % 8)
		requireReadOrRefused(t, damaged)
	}
}

func FuzzParquet(f *testing.F) {
	for i, codec := range codecs {
		f.Add(write(f, mixedRows(5), pq.Compression(codec), pq.DataPageVersion(1+i%2)))
	}
	f.Add(write(f, mixedRows(5)))
	f.Fuzz(requireReadOrRefused)
}
