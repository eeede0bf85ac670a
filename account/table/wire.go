package table

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/store"
)

const format = 1

// The queries.
const (
	queryRows      = 1
	queryPartition = 2
	queryKeys      = 3
)

func appendBytes(b, s []byte) []byte { return append(binary.AppendUvarint(b, uint64(len(s))), s...) }

func appendList(b []byte, list [][]byte) []byte {
	b = binary.AppendUvarint(b, uint64(len(list)))
	for _, s := range list {
		b = appendBytes(b, s)
	}
	return b
}

func appendRows(b []byte, rows []Row) []byte {
	b = binary.AppendUvarint(b, uint64(len(rows)))
	for _, r := range rows {
		b = appendBytes(appendBytes(b, r.Key), r.Value)
	}
	return b
}

// decoder reads what the append functions wrote. After an error it yields zeros.
type decoder struct {
	b   []byte
	err error
}

func decode(b []byte) *decoder {
	if len(b) == 0 || b[0] != format {
		return &decoder{err: store.Errorf(store.KindUnknownFormat, "decode table", "the format is not %d", format)}
	}
	return &decoder{b: b[1:]}
}

func (d *decoder) fail() {
	if d.b = nil; d.err == nil {
		d.err = store.Errorf(store.KindInvalid, "decode table", "the message is malformed")
	}
}

func (d *decoder) number() uint64 {
	v, n := binary.Uvarint(d.b)
	if n <= 0 {
		d.fail()
		return 0
	}
	d.b = d.b[n:]
	return v
}

// count reads a number of things that take a byte each at least.
func (d *decoder) count() int {
	n := d.number()
	if n > uint64(len(d.b)) {
		d.fail()
		return 0
	}
	return int(n)
}

// bytes returns nil for an empty string.
func (d *decoder) bytes() []byte {
	n := d.count()
	if n == 0 {
		return nil
	}
	s := d.b[:n:n]
	d.b = d.b[n:]
	return s
}

func (d *decoder) list() (list [][]byte) {
	for n := d.count(); n > 0 && d.err == nil; n-- {
		list = append(list, d.bytes())
	}
	return list
}

func (d *decoder) rows() (rows []Row) {
	for n := d.count(); n > 0 && d.err == nil; n-- {
		rows = append(rows, Row{d.bytes(), d.bytes()})
	}
	return rows
}

func (d *decoder) end() error {
	if len(d.b) > 0 {
		d.fail()
	}
	return d.err
}

func (b Batch) encode(partition string) []byte {
	cmd := appendRows(appendRows(appendBytes([]byte{format}, []byte(partition)), b.If), b.Put)
	return appendAdditions(appendList(cmd, b.Delete), b.Add)
}

func decodeBatch(cmd []byte) (partition []byte, b Batch, err error) {
	if len(cmd) > MaxBatch {
		return nil, b, store.Errorf(store.KindTooLarge, "write table", "a batch of %d bytes; %d are allowed", len(cmd), MaxBatch)
	}
	d := decode(cmd)
	partition, b = d.bytes(), Batch{If: d.rows(), Put: d.rows(), Delete: d.list(), Add: d.additions()}
	if len(partition) == 0 {
		d.fail()
	}
	return partition, b, d.end()
}
