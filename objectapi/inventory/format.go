package inventory

import (
	"compress/gzip"
	"fmt"
	"io"
	"reflect"
	"strconv"
	"strings"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/cairn-storage/cairn/internal/cell"
	"github.com/cairn-storage/cairn/internal/uri"
)

// format is a kind of data file.
type format struct {
	extension, contentType string
	schema                 func([]column) string // as a manifest has it
	open                   func(io.Writer, []column) rowWriter
}

var formats = map[string]*format{
	"CSV":     {".csv.gz", "application/gzip", csvSchema, newCSV},
	"Parquet": {".parquet", "application/vnd.apache.parquet", parquetSchema, newParquet},
}

// rowWriter writes one data file, which is whole after Close.
type rowWriter interface {
	write(row []any) error
	Close() error
}

// csvWriter writes no header, every field in quotes, and keys URL-encoded. So no
// field has a quote or a line break in it.
type csvWriter struct {
	*gzip.Writer
	line []byte
}

func newCSV(w io.Writer, _ []column) rowWriter { return &csvWriter{Writer: gzip.NewWriter(w)} }

func csvSchema(columns []column) string {
	var names []string
	for _, c := range columns {
		names = append(names, c.name)
	}
	return strings.Join(names, ", ")
}

func (w *csvWriter) write(row []any) error {
	b := w.line[:0]
	for i, field := range row {
		b = append(b, '"')
		switch v := field.(type) {
		case string:
			if i == keyColumn {
				b = append(b, cell.Encoded(string(uri.AppendEncodedPath(nil, v)))...)
			} else {
				b = append(b, v...)
			}
		case bool:
			b = strconv.AppendBool(b, v)
		case int64:
			b = strconv.AppendInt(b, v, 10)
		case time.Time:
			b = v.UTC().AppendFormat(b, "2006-01-02T15:04:05.000Z")
		}
		b = append(b, '"', ',')
	}
	b[len(b)-1] = '\n'
	w.line = b
	_, err := w.Write(b)
	return err
}

type parquetWriter struct {
	*parquet.Writer
	row parquet.Row
}

// required reports whether every row has a value in column i.
func required(i int) bool { return i < len(always) }

// schemaOf goes by way of a struct, since a parquet.Group sorts its fields by name.
func schemaOf(columns []column) *parquet.Schema {
	var fields []reflect.StructField
	for i, c := range columns {
		kind, tag := reflect.TypeOf(c.like), c.parquet
		if _, isTime := c.like.(time.Time); isTime {
			kind, tag = reflect.TypeFor[int64](), tag+",timestamp(millisecond)"
		}
		if !required(i) {
			tag += ",optional"
		}
		if kind.Kind() == reflect.String {
			tag += ",plain" // which every reader knows
		}
		fields = append(fields, reflect.StructField{Name: c.name, Type: kind, Tag: reflect.StructTag(fmt.Sprintf("parquet:%q", tag))})
	}
	return parquet.NewSchema("s3.inventory", parquet.SchemaOf(reflect.New(reflect.StructOf(fields)).Interface()))
}

func parquetSchema(columns []column) string {
	s := "message s3.inventory {"
	for i, c := range columns {
		repetition, field := "optional", "binary %s (UTF8)"
		if required(i) {
			repetition = "required"
		}
		switch c.like.(type) {
		case bool:
			field = "boolean %s"
		case int64:
			field = "int64 %s"
		case time.Time:
			field = "int64 %s (TIMESTAMP_MILLIS)"
		}
		s += " " + repetition + " " + fmt.Sprintf(field, c.parquet) + ";"
	}
	return s + " }"
}

func newParquet(w io.Writer, columns []column) rowWriter {
	return &parquetWriter{Writer: parquet.NewWriter(w, schemaOf(columns), parquet.Compression(&parquet.Snappy), parquet.DataPageVersion(1))}
}

func (w *parquetWriter) write(row []any) error {
	w.row = w.row[:0]
	for i, field := range row {
		if t, isTime := field.(time.Time); isTime {
			field = t.UnixMilli()
		}
		defined := 1
		if field == nil || required(i) {
			defined = 0
		}
		w.row = append(w.row, parquet.ValueOf(field).Level(0, defined, i))
	}
	_, err := w.WriteRows([]parquet.Row{w.row})
	return err
}
