package holder

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/internal/diskfs"
	"github.com/cairn-storage/cairn/store"
)

// file is a file of the log. One that holds nothing any more is given a new life;
// the salt in its header, which the sum of every frame begins with, makes what is
// left of the earlier life invalid.
//
// The header stands in the first page and again in the second. They are written
// one after the other, with a sync in between, so a crash never spoils both.
type file struct {
	diskfs.File
	num uint32 // names it
	life
	seed  uint32
	fresh bool  // its name may not be durable; owned as the tail
	room  int64 // bytes that the disk has given it; see reserveLocked. Owned as the tail
	worn  bool  // some of it could not be read when the journal was opened

	// Owned as the index:
	end     int64 // where the last frame ends, once a later file is begun
	total   int64 // bytes of the frames that were put in the index
	live    int64 // and of those that are still there
	readers int   // it must not begin a new life
	age     int   // rounds of Maintain since this life began
	stuck   bool  // what is left cannot be moved
}

// life is what a header tells. Format 1: "cairnjnl" | u8 format | 3 zero |
// u32 number of the file | u64 seq | u64 salt | u64 last id | boot 16 | uuid 16 |
// u32 crc32c.
type life struct {
	seq  uint64 // grows with each life of any file
	salt uint64
	last uint64 // the last id that a segment was given before
	boot [16]byte
}

const (
	headerMagic  = "cairnjnl"
	headerFormat = 1
	headerUsed   = 76
	headerPages  = 2
	firstFrame   = headerPages * pageSize
	fileSuffix   = ".jnl"
)

func fileName(num uint32) string { return fmt.Sprintf("%08x%s", num, fileSuffix) }

func parseFileName(name string) (num uint32, ok bool) {
	digits, ok := strings.CutSuffix(name, fileSuffix)
	v, err := strconv.ParseUint(digits, 16, 32)
	return uint32(v), ok && err == nil && fileName(uint32(v)) == name
}

// begin gives the file a new life, in memory.
func (f *file) begin(l life) {
	f.life, f.seed = l, crc32.Checksum(binary.BigEndian.AppendUint64(nil, l.salt), castagnoli)
	f.end, f.total, f.age, f.stuck = 0, 0, 0, false
}

// header returns a page with the header.
func (f *file) header(uuid [16]byte) []byte {
	b := append(make([]byte, 0, pageSize), headerMagic...)
	b = append(b, headerFormat, 0, 0, 0)
	b = binary.BigEndian.AppendUint32(b, f.num)
	for _, v := range []uint64{f.seq, f.salt, f.last} {
		b = binary.BigEndian.AppendUint64(b, v)
	}
	b = append(append(b, f.boot[:]...), uuid[:]...)[:pageSize]
	putSum(b)
	return b
}

const headerSum = headerUsed - 4

// putSum completes a header.
func putSum(b []byte) {
	binary.BigEndian.PutUint32(b[headerSum:], crc32.Checksum(b[:headerSum], castagnoli))
}

// readHeader takes over the newer of the headers. A file whose making was cut
// short has none, and is free.
func (f *file) readHeader(uuid [16]byte) error {
	b := make([]byte, headerPages*pageSize)
	if _, err := f.readWorn(b, 0); err != nil && err != io.EOF {
		return fmt.Errorf("read %s: %w", fileName(f.num), err)
	}
	for _, page := range [][]byte{b[:headerUsed], b[pageSize : pageSize+headerUsed]} {
		l, ok, err := f.decodeHeader(page, uuid)
		if err != nil {
			return err
		}
		if ok && l.seq > f.seq {
			f.begin(l)
		}
	}
	if second := b[pageSize:]; f.seq == 0 && len(strings.Trim(string(second), "\x00")) > 0 {
		return malformed("both headers of %s are damaged", fileName(f.num))
	}
	return nil
}

// readWorn is ReadAt for files that may have pages which the disk cannot read: these come
// out as bytes that no sum is right for.
func (f *file) readWorn(b []byte, off int64) (n int, err error) {
	if n, err = f.ReadAt(b, off); !errors.Is(err, unix.EIO) {
		return n, err
	}
	f.worn = true
	for n = 0; n < len(b); {
		at := off + int64(n)
		page := b[n:min(n+int(pageSize-at%pageSize), len(b))]
		got, err := f.ReadAt(page, at)
		if errors.Is(err, unix.EIO) {
			copy(page, bytes.Repeat([]byte{0xEE}, len(page)))
			got, err = len(page), nil
		}
		if n += got; err != nil {
			return n, err
		}
	}
	return n, nil
}

func (f *file) decodeHeader(b []byte, uuid [16]byte) (l life, ok bool, err error) {
	if string(b[:8]) != headerMagic || binary.BigEndian.Uint32(b[headerSum:]) != crc32.Checksum(b[:headerSum], castagnoli) {
		return l, false, nil
	}
	if b[8] != headerFormat {
		return l, false, unknownFormat(fmt.Sprintf("%s format %d", fileName(f.num), b[8]))
	}
	if binary.BigEndian.Uint32(b[12:]) != f.num || [16]byte(b[56:]) != uuid {
		return l, false, &store.Error{Op: "open journal", Kind: store.KindCorrupt, Resource: fileName(f.num),
			Hint: "the file belongs to another disk; move it out of the directory"}
	}
	u64 := func(i int) uint64 { return binary.BigEndian.Uint64(b[16+8*i:]) }
	return life{seq: u64(0), salt: u64(1), last: u64(2), boot: [16]byte(b[40:])}, true, nil
}

// bootID returns what the machine has a new one of at each boot. If it cannot be
// had, each call is another boot: then less is vouched for, never more.
func bootID() (id [16]byte) {
	b, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if n, herr := hex.Decode(id[:], []byte(strings.ReplaceAll(strings.TrimSpace(string(b)), "-", ""))); err != nil || herr != nil || n != len(id) {
		binary.BigEndian.PutUint64(id[:], rand.Uint64())
		binary.BigEndian.PutUint64(id[8:], rand.Uint64())
	}
	return id
}
