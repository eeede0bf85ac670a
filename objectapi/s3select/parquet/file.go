// Package parquet reads the records of a Parquet file that nobody trusts.
//
// It reads the footer, and then only the columns and row groups that are asked
// for, a page of each column at a time. Structures are decoded with parquet-go's
// Thrift. Pages are not decoded with parquet-go, because that allocates whatever
// a few bytes of a file claim: a run of a billion values, a page that inflates
// without end. Here values are decoded one by one, and every buffer is charged to
// [MaxMemory] before it is made.
//
// Errors are those of the file's ReadAt, or *s3err.Error with the codes of Select.
//
// Source: https://parquet.apache.org/docs/file-format/
package parquet

import (
	"encoding/binary"
	"io"

	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/objectapi/s3select/value"
)

const (
	// MaxMemory bounds the buffers of one Read, in bytes.
	MaxMemory = 128 << 20

	maxFooter = 16 << 20
	magic     = "PAR1"
)

func corrupt(what string) error {
	return s3err.Msg(s3err.ParquetParsingError, "The object is not a valid Parquet file: "+what+".")
}

// Selection says what to read of a file.
type Selection struct {
	// Uses reports whether a top-level column is wanted. Records lack the others.
	Uses func(column string) bool
	// The row groups that begin from byte First to byte Last are read.
	First, Last int64
	// Inflated is told the size of every page that is read, after decompression.
	// Its error ends the reading.
	Inflated func(bytes int) error
}

// reader is the state of one Read.
type reader struct {
	Selection
	file   io.ReaderAt
	size   int64
	memory int // charged for the current row group
	weight int // of the current record

	compressed []byte // the buffer for pages of any column as they are stored
}

// Read calls each with every record, a *value.Object, until it returns an error.
func Read(file io.ReaderAt, size int64, sel Selection, each func(value.Value) error) error {
	r := &reader{Selection: sel, file: file, size: size}
	meta, err := r.footer()
	if err != nil {
		return err
	}
	root, columns, err := parseSchema(meta.Schema, sel.Uses)
	if err != nil {
		return err
	}
	for _, group := range meta.RowGroups {
		if len(group.Columns) != columns || group.Rows < 0 {
			return corrupt("a row group does not fit the schema")
		}
		if columns == 0 || group.Rows == 0 {
			continue
		}
		if start := group.Columns[0].Meta.start(); start >= sel.First && start <= sel.Last {
			if err := r.readGroup(root, group, each); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r *reader) footer() (*fileMeta, error) {
	var tail [8]byte
	room := r.size - int64(len(magic)+len(tail))
	if room < 0 {
		return nil, corrupt("it is too short")
	}
	if _, err := r.file.ReadAt(tail[:], r.size-8); err != nil {
		return nil, err
	}
	n := int64(binary.LittleEndian.Uint32(tail[:]))
	switch {
	case string(tail[4:]) != magic || n > room:
		return nil, corrupt("it has no footer, or an encrypted one")
	case n > maxFooter:
		return nil, s3err.Errorf(s3err.OverMaxParquetBlockSize, "The footer of the Parquet file is larger than %d MiB.", maxFooter>>20)
	}
	b := make([]byte, n)
	if _, err := r.file.ReadAt(b, r.size-8-n); err != nil {
		return nil, err
	}
	var meta fileMeta
	if _, err := decodeThrift(b, &meta); err != nil {
		return nil, corrupt("its footer is damaged, or lists too much")
	}
	return &meta, nil
}

func (r *reader) readGroup(root *node, group rowGroup, each func(value.Value) error) error {
	r.memory, r.compressed = 0, nil
	for _, leaf := range root.leaves {
		leaf.column = nil // the last group's buffers go before this one's come
	}
	// A quarter of the memory is for reading ahead.
	window := min(max(MaxMemory/4/max(len(root.leaves), 1), 16<<10), 2<<20)
	for _, leaf := range root.leaves {
		var err error
		if leaf.column, err = r.openColumn(leaf, group.Columns[leaf.index].Meta, window); err != nil {
			return err
		}
	}
	for range group.Rows {
		r.weight = 0
		record, err := r.present(root)
		if err != nil {
			return err
		}
		if err := each(record); err != nil {
			return err
		}
	}
	return nil
}

// charge accounts for n more bytes of memory.
func (r *reader) charge(n int) error {
	if r.memory += n; r.memory > MaxMemory {
		return s3err.Errorf(s3err.OverMaxParquetBlockSize,
			"One page of each selected column takes more than %d MiB. Select fewer columns, or write the file with smaller pages.", MaxMemory>>20)
	}
	return nil
}

// resize returns a buffer of n bytes, which is b if that has room.
func (r *reader) resize(b []byte, n int) ([]byte, error) {
	if n <= cap(b) {
		return b[:n], nil
	}
	if err := r.charge(n - cap(b)); err != nil {
		return nil, err
	}
	return make([]byte, n), nil
}
