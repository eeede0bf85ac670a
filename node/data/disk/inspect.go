package disk

import (
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/diskfs"
)

// inspect reads every byte of a shard's record and returns its first fault. An error
// says that the host kept it from reading, so nothing is known.
func (d *Disk) inspect(s heldShard) (fault, error) {
	seg := d.segs.acquire(s.seg)
	if seg == nil {
		return fault{s.place, CauseTruncated}, nil
	}
	defer d.segs.release(seg)
	record := arena.Get(int(s.size()))
	defer arena.Put(record)
	at, err := seg.file.ReadAt(record, int64(s.off))
	cause := CauseUnreadable
	switch {
	case at == len(record):
		at, cause = d.salt.judge(s, record)
	case diskfs.Transient(err):
		return fault{}, unavailable("read shard", err)
	case err == io.EOF, errors.Is(err, os.ErrNotExist):
		cause = CauseTruncated
	}
	return fault{place{s.seg, s.off + uint32(at)}, cause}, nil
}

// judge checks a record against its sums and its row; at is an offset in the record.
func (s salt) judge(sh heldShard, record []byte) (at int, cause Cause) {
	begin, end := int(sh.hdr), int(sh.hdr)+int(sh.dataLen)
	if h, ok := s.decodeHeader(record[:begin], sh.place); !ok || h.ShardID != sh.ShardID {
		return 0, CauseHeader
	}
	sums, stored := splitTail(record[end:])
	if s.recordCRC(sh.place, record[:begin], sums) != stored {
		return end, CauseSums
	}
	var whole uint32
	for at := begin; at < end; at, sums = at+BlockSize, sums[4:] {
		block := record[at:min(at+BlockSize, end)]
		crc, ok := verifyBlocks(block, sums)
		if !ok {
			return at, CauseChecksum
		}
		whole = JoinCRC(whole, crc, len(block))
	}
	if whole != sh.crc {
		return begin, CauseChecksum
	}
	return 0, sound
}

// diagnose returns the fault of a shard that has failed a check. If it passes now, the
// device did not give the same bytes before.
func (d *Disk) diagnose(s heldShard) (fault, error) {
	what, err := d.inspect(s)
	if what.Cause == sound {
		what.Cause = CauseUnreadable
	}
	return what, err
}

// uncache makes the next read of n bytes at p come from the device.
func (d *Disk) uncache(p place, n int64) {
	if seg := d.segs.acquire(p.seg); seg != nil {
		seg.file.DropCache(int64(p.off), n)
		d.segs.release(seg)
	}
}

// probe tells a device that is away from one with bad sectors, by its superblock.
func (d *Disk) probe() error {
	f, err := d.vol.fs.Open(superblockName)
	if err == nil {
		defer f.Close()
		f.DropCache(0, pageSize)
		_, err = f.ReadAt(make([]byte, 1), 0)
	}
	if err != nil {
		return fmt.Errorf("cannot read the device's superblock: %w", err)
	}
	return nil
}
