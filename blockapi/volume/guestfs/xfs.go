package guestfs

import (
	"bytes"
	"encoding/binary"
)

const xfsMetaUUID = 1 << 2 // the feature of a filesystem whose visible UUID was changed

// xfsLayout parses a superblock. In XFS version 5, each metadata block has the filesystem's UUID in its header.
func xfsLayout(super []byte) Layout {
	be := binary.BigEndian
	blockSize := int64(be.Uint32(super[4:]))
	if blockSize < sectorSize || blockSize > 64<<10 {
		return Layout{}
	}
	uuid := super[32:48]
	if be.Uint32(super[216:])&xfsMetaUUID != 0 {
		uuid = super[248:264]
	}
	l := Layout{
		blockSize: blockSize,
		marked:    func(block []byte) bool { return bytes.Contains(block[:sectorSize], uuid) },
	}
	logStart := int64(be.Uint64(super[48:])) // an allocation group, and a block in it
	if logStart == 0 {
		return l // the log is on another device
	}
	groupBlocks := int64(be.Uint32(super[84:]))
	logBlocks := int64(be.Uint32(super[96:]))
	groupShift := super[124]
	first := (logStart>>groupShift)*groupBlocks + logStart&(1<<groupShift-1)
	l.journal = []span{l.blocks(first, logBlocks)}
	return l
}

// isEmptyLogRecord recognizes the records with which a mount clears 2 MiB of the log. They commit
// nothing, and a replay needs them as it needs metadata.
func isEmptyLogRecord(block []byte) bool {
	const magic = 0xfeedbabe
	be := binary.BigEndian
	return len(block) >= sectorSize && be.Uint32(block) == magic && be.Uint32(block[12:]) == 0
}
