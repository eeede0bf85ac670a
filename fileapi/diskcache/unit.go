package diskcache

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"time"

	"github.com/cairn-storage/cairn/store"
)

const (
	unitSize  = 1 << 20
	blockSize = 16 << 10
	suffix    = ".v1"
	// touchAfter is how old the time of a file is before a read renews it.
	touchAfter = time.Minute
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// blocks returns how many it takes for n bytes.
func blocks(n int) int { return (n + blockSize - 1) / blockSize }

// unit is the part of a blob that one file has.
type unit struct {
	ref store.Ref
	no  int
}

func (u unit) name() string { return fmt.Sprintf("%s-%d%s", u.ref.Blob, u.no, suffix) }
func (u unit) start() int   { return u.no * unitSize }
func (u unit) size() int    { return min(unitSize, int(u.ref.Len)-u.start()) }

// sums returns those of whole blocks, as the file has them.
func (u unit) sums(p []byte) (sums []byte) {
	seed := crc32.Checksum([]byte(u.name()), castagnoli)
	for block := range slices.Chunk(p, blockSize) {
		sums = binary.BigEndian.AppendUint32(sums, crc32.Update(seed, castagnoli, block))
	}
	return sums
}

// read fills p with the whole blocks at off, and reports whether these are there and sound.
func (u unit) read(dir *os.Root, p []byte, off int) bool {
	f, err := dir.Open(u.name())
	if err != nil {
		return false
	}
	defer f.Close()
	sums := make([]byte, blocks(len(p))*crc32.Size)
	if _, err := f.ReadAt(sums, int64(u.size()+blocks(off)*crc32.Size)); err != nil {
		return false
	}
	if _, err := f.ReadAt(p, int64(off)); err != nil || !bytes.Equal(sums, u.sums(p)) {
		return false
	}
	if info, err := f.Stat(); err == nil && time.Since(info.ModTime()) > touchAfter {
		_ = dir.Chtimes(u.name(), time.Time{}, time.Now()) // else it is evicted early
	}
	return true
}

// write stores the unit in place: whoever else writes this file writes the same bytes, and who reads
// it too early finds no sums.
func (u unit) write(dir *os.Root, data []byte) error {
	f, err := dir.OpenFile(u.name(), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	if _, err = f.Write(data); err == nil {
		_, err = f.Write(u.sums(data))
	}
	return errors.Join(err, f.Close())
}
