package guestfs

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
)

// The offsets in this file are those of the kernel's Documentation/filesystems/ext4.
const (
	ext4Magic    = 0xef53
	extentMagic  = 0xf30a
	xattrMagic   = 0xea020000
	orphanMagic  = 0x0b10ca04
	extentSize   = 12   // of an entry of an extent tree, and of a node's header
	feature64Bit = 0x80 // group descriptors have the size that the superblock says
	featureMeta  = 0x10 // later group descriptors are spread over the volume, and are not read here

	maxDescriptorBytes = 32 << 20 // those of 64 TiB
	maxJournalExtents  = 64
)

var le = binary.LittleEndian

// directoryTail precedes the checksum at the end of a directory block.
var directoryTail = []byte{0, 0, 0, 0, 12, 0, 0, 0xde}

// ext4 is a filesystem that is being parsed.
type ext4 struct {
	Layout
	super []byte
	read  Reader
	size  int64 // of the volume
}

func ext4Layout(super []byte, read Reader, size int64) (Layout, error) {
	shift := le.Uint32(super[0x18:])
	if le.Uint16(super[0x38:]) != ext4Magic || shift > 6 {
		return Layout{}, nil
	}
	fs := ext4{Layout{blockSize: 1024 << shift, marked: isExt4Metadata}, super, read, size}
	if err := fs.findJournal(); err != nil {
		return Layout{}, err
	}
	if err := fs.findGroups(); err != nil {
		return Layout{}, err
	}
	return fs.Layout, nil
}

// load reads a span. It returns nothing for one that is not inside the volume.
func (fs *ext4) load(s span) ([]byte, error) {
	if s.from < 0 || s.to <= s.from || s.to > fs.size {
		return nil, nil
	}
	return fs.read(s.from, s.to-s.from)
}

// findJournal follows the superblock's copy of the journal's extent tree, which has one leaf.
func (fs *ext4) findJournal() error {
	entries, depth := extentNode(fs.super[0x10c:][:60])
	if depth == 1 && len(entries) > 0 {
		block := int64(le.Uint16(entries[8:]))<<32 | int64(le.Uint32(entries[4:]))
		leaf, err := fs.load(fs.blocks(block, 1))
		if err != nil {
			return err
		}
		entries, depth = extentNode(leaf)
	}
	if depth != 0 {
		return nil
	}
	for e := range slices.Chunk(entries, extentSize) {
		first := int64(le.Uint16(e[6:]))<<32 | int64(le.Uint32(e[8:]))
		fs.journal = append(fs.journal, fs.blocks(first, int64(le.Uint16(e[4:]))))
	}
	return nil
}

// extentNode returns the entries of a node of an extent tree, and its height above the leaves.
func extentNode(node []byte) (entries []byte, depth uint16) {
	if len(node) < extentSize || le.Uint16(node) != extentMagic {
		return nil, 0
	}
	n := min(int(le.Uint16(node[2:])), len(node)/extentSize-1, maxJournalExtents)
	return node[extentSize:][:n*extentSize], le.Uint16(node[6:])
}

// findGroups finds the group descriptors, and the bitmaps and the inode table of each group.
func (fs *ext4) findGroups() error {
	field := func(at int) int64 { return int64(le.Uint32(fs.super[at:])) }
	inodes := field(0)
	groupInodes := field(0x28)
	features := field(0x60)
	descriptorSize := int64(32)
	if features&feature64Bit != 0 {
		descriptorSize = int64(le.Uint16(fs.super[0xfe:]))
	}
	if groupInodes == 0 || descriptorSize < 32 {
		return nil
	}
	groups := min(inodes/groupInodes, maxDescriptorBytes/descriptorSize)
	if features&featureMeta != 0 {
		groups = min(groups, field(0x104)*fs.blockSize/descriptorSize)
	}
	start := (field(0x14) + 1) * fs.blockSize
	end := start + groups*descriptorSize
	descriptors, err := fs.load(span{start, end})
	if err != nil {
		return err
	}
	tableBlocks := groupInodes * int64(le.Uint16(fs.super[0x58:])) / fs.blockSize
	spans := []span{{0, end}}
	for d := range slices.Chunk(descriptors, int(descriptorSize)) {
		for i, blocks := range [...]int64{1, 1, tableBlocks} {
			first := int64(le.Uint32(d[4*i:]))
			if descriptorSize >= 64 {
				first |= int64(le.Uint32(d[0x20+4*i:])) << 32
			}
			spans = append(spans, fs.blocks(first, blocks))
		}
	}
	fs.fixed = merge(spans)
	return nil
}

// merge sorts spans, and joins those that touch.
func merge(spans []span) (out []span) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	for _, s := range spans {
		if last := len(out) - 1; last >= 0 && s.from <= out[last].to {
			out[last].to = max(out[last].to, s.to)
		} else {
			out = append(out, s)
		}
	}
	return out
}

// isExt4Metadata recognizes the metadata blocks that are allocated among file data.
func isExt4Metadata(block []byte) bool {
	end := len(block)
	extents := le.Uint16(block) == extentMagic && int(le.Uint16(block[4:])) == end/extentSize-1
	attributes := le.Uint32(block) == xattrMagic
	orphans := le.Uint32(block[end-8:]) == orphanMagic
	directory := bytes.HasPrefix(block[end-12:], directoryTail)
	indexRoot := string(block[4:10]) == "\x0c\x00\x01\x02.\x00" // the entry "."
	indexNode := le.Uint64(block) == uint64(end)<<32            // one empty entry as long as the block
	return extents || attributes || orphans || directory || indexRoot || indexNode
}
