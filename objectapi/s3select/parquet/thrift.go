package parquet

import (
	"errors"

	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// These are the parts of format.FileMetaData that reading needs. The whole takes
// ten times the memory for each column chunk.
type (
	fileMeta struct {
		Schema    []format.SchemaElement `thrift:"2,required"`
		RowGroups []rowGroup             `thrift:"4,required"`
	}
	rowGroup struct {
		Columns []columnChunk `thrift:"1,required"`
		Rows    int64         `thrift:"3,required"`
	}
	columnChunk struct {
		Meta chunkMeta `thrift:"3,required"`
	}
	chunkMeta struct {
		Codec      format.CompressionCodec `thrift:"4,required"`
		Size       int64                   `thrift:"7,required"`
		Data       int64                   `thrift:"9,required"`
		Dictionary int64                   `thrift:"11,optional"`
	}
)

// start returns the offset of the chunk's first page.
func (m chunkMeta) start() int64 {
	if m.Dictionary > 0 && (m.Dictionary < m.Data || m.Data == 0) {
		return m.Dictionary
	}
	return m.Data
}

// Bounds on a Thrift structure.
const (
	maxNesting = 16
	maxList    = 1 << 15
	maxStructs = 1 << 19 // in all its lists
)

var (
	compact   thrift.CompactProtocol
	errThrift = errors.New("the structure is not valid Parquet")
)

// decodeThrift decodes the structure that b begins with and returns its length.
// Strings of v point into b. The structure is walked first, since the decoder
// recurses as deep and allocates lists as long as the bytes say.
func decodeThrift(b []byte, v any) (n int, err error) {
	w := walker{Reader: compact.NewReaderFromBytes(b)}
	if err := w.walk(thrift.STRUCT, 0); err != nil {
		return 0, err
	}
	n = w.BytesRead()
	return n, thrift.NewDecoder(compact.NewReaderFromBytes(b[:n])).Decode(v)
}

type walker struct {
	thrift.Reader
	structs int
}

func (w *walker) walk(t thrift.Type, depth int) (err error) {
	if depth > maxNesting {
		return errThrift
	}
	switch t {
	case thrift.TRUE, thrift.FALSE: // a field's type is its value
	case thrift.I8:
		_, err = w.ReadInt8()
	case thrift.I16, thrift.I32, thrift.I64:
		_, err = w.ReadInt64()
	case thrift.DOUBLE:
		_, err = w.ReadFloat64()
	case thrift.BINARY:
		_, err = w.ReadBytes()
	case thrift.LIST:
		return w.list(depth)
	case thrift.STRUCT:
		for err == nil {
			var f thrift.Field
			if f, err = w.ReadField(); err != nil || f.Type == thrift.STOP {
				break
			}
			err = w.walk(f.Type, depth+1)
		}
	default:
		return errThrift
	}
	return err
}

func (w *walker) list(depth int) error {
	l, err := w.ReadList()
	if l.Type == thrift.STRUCT {
		w.structs += int(l.Size)
	}
	if l.Size > maxList || w.structs > maxStructs || l.Type == thrift.TRUE || l.Type == thrift.FALSE {
		return errThrift
	}
	for i := int32(0); i < l.Size && err == nil; i++ {
		err = w.walk(l.Type, depth+1)
	}
	return err
}
