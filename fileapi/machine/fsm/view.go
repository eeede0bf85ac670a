package fsm

import (
	"encoding/binary"

	"github.com/cairn-storage/cairn/fileapi/intent"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// view reads the rows of a filesystem.
type view struct {
	rd     store.Reader
	layout machine.Layout
	ranges *intent.Txn // what rd reads from, if the filesystem was split
}

// load reads a row; it returns nil if there is none.
func load[T any, P interface {
	*T
	machine.Wirer
}](v view, col store.Col, n machine.Ino, suffix []byte, what string) (*T, error) {
	b, ok, err := v.rd.Get(col, n.Key(), suffix)
	if err != nil || !ok {
		return nil, err
	}
	rec := new(T)
	return rec, machine.DecodeRow(b, P(rec), what)
}

// walk calls f for the rows of an inode in col, beginning at the suffix from,
// until f says stop. Within a command it shows the rows as they were before.
func (v view) walk(col store.Col, n machine.Ino, from []byte, f func(suffix, value []byte) (stop bool, err error)) (err error) {
	it, err := v.rd.Iter(col, n.Key(), (n + 1).Key())
	if err != nil {
		return err
	}
	defer func() {
		if cerr := it.Close(); err == nil {
			err = cerr
		}
	}()
	for ok := it.SeekGE(n.Key(), from); ok; ok = it.Next() {
		if stop, err := f(it.Suffix(), it.Value()); stop || err != nil {
			return err
		}
	}
	return nil
}

// mark is a row that says all by being there.
type mark struct{}

func (*mark) Wire(*wire.Coder) {}

// suffix32 reads the first u32 of a suffix.
func suffix32(suffix []byte) uint32 { return binary.BigEndian.Uint32(suffix) }

// suffix64 reads the i-th u64 of a suffix.
func suffix64(suffix []byte, i int) uint64 { return binary.BigEndian.Uint64(suffix[8*i:]) }
