// Package guestfs tells the writes that ext4 and XFS make for themselves from the writes of file
// data. A full cluster rejects the data and keeps a reserve for the rest. The size of a write
// cannot decide that: a journal commit may have megabytes, and a program may append 4 KiB at a time.
//
// The filesystem must begin at the start of the volume. The client controls all that is parsed
// here, so a result is only a hint: it may select a limit, and must never affect what is stored.
package guestfs

import "slices"

// HeadBytes is the length of the start of a volume that holds the superblock. A write to it may
// outdate a [Layout].
const HeadBytes = 2048

// Kind is the purpose of a write.
type Kind uint8

// The kinds of writes.
const (
	Data     Kind = iota // file data, or not recognized
	Metadata             // inodes, directories and allocation maps
	Journal              // if such a write fails, the filesystem stops until it is mounted again
)

// Reader returns n bytes of a volume at an offset.
type Reader func(off, n int64) ([]byte, error)

// Layout describes a filesystem, and never changes. The zero value takes every write for [Data].
type Layout struct {
	blockSize int64
	journal   []span
	fixed     []span                  // metadata at fixed places, ordered and disjoint
	marked    func(block []byte) bool // recognizes other metadata; a block has at least a sector
}

const sectorSize = 512

// span is a range of bytes.
type span struct{ from, to int64 }

// compare returns 0 if the span contains an offset, and otherwise the side on which the span lies.
func (s span) compare(off int64) int {
	switch {
	case s.to <= off:
		return -1
	case s.from > off:
		return 1
	}
	return 0
}

// Detect reads the layout of a volume of size bytes. Its only errors are those of read.
func Detect(read Reader, size int64) (Layout, error) {
	head, err := read(0, HeadBytes)
	if err != nil {
		return Layout{}, err
	}
	if string(head[:4]) == "XFSB" {
		return xfsLayout(head), nil
	}
	return ext4Layout(head[1024:], read, size)
}

// Classify returns the kind of a write. The kernel merges adjacent writes, so half of the blocks decide.
func (l *Layout) Classify(p []byte, off int64) Kind {
	if l.blockSize == 0 {
		return Data
	}
	var blocks, journal, metadata int
	for block := range slices.Chunk(p, int(l.blockSize)) {
		_, fixed := slices.BinarySearchFunc(l.fixed, off, span.compare)
		switch {
		case isEmptyLogRecord(block):
			metadata++
		case slices.ContainsFunc(l.journal, func(s span) bool { return s.compare(off) == 0 }):
			journal++
		case fixed, len(block) >= sectorSize && l.marked(block):
			metadata++
		}
		blocks++
		off += l.blockSize
	}
	switch {
	case 2*(journal+metadata) < blocks:
		return Data
	case journal > 0:
		return Journal
	}
	return Metadata
}

// blocks returns the span of n blocks.
func (l *Layout) blocks(first, n int64) span {
	return span{first * l.blockSize, (first + n) * l.blockSize}
}
