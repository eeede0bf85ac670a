package disk

import (
	"encoding/binary"
	"errors"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/store"
)

// Cause is what is wrong with a shard or a segment. Numbers are stored.
type Cause uint8

// The causes.
const (
	sound              Cause = 0
	CauseChecksum      Cause = 1 // a block of data does not match its sum
	CauseHeader        Cause = 2 // the record's header is damaged, or of another shard
	CauseSums          Cause = 3 // the sums behind the data are damaged
	CauseUnreadable    Cause = 4 // the device does not give the bytes
	CauseTruncated     Cause = 5 // the segment ends early, or is gone
	CauseSegmentHeader Cause = 6 // no shard is affected
	CauseMissing       Cause = 7 // the index did not know a shard that belongs here
)

// String returns a stable name.
func (c Cause) String() string {
	return nameOf(uint8(c), "data-checksum", "record-header", "record-checksum", "io-error", "truncated", "segment-header", "missing")
}

// Finder is what came across damage. Numbers are stored.
type Finder uint8

// The finders.
const (
	ByRead       Finder = 1
	ByScrub      Finder = 2
	ByCompaction Finder = 3
	ByRecovery   Finder = 4
	ByComparison Finder = 5
)

// String returns a stable name.
func (f Finder) String() string {
	return nameOf(uint8(f), "read", "scrub", "compaction", "recovery", "comparison")
}

// nameOf returns the nth name, counted from 1.
func nameOf(n uint8, names ...string) string {
	if n == 0 || int(n) > len(names) {
		return "unknown"
	}
	return names[n-1]
}

// fault is where damage begins, as nearly as the sums tell, and what it is.
type fault struct {
	place
	Cause Cause
}

// Finding is damage that was found on a disk. It is remembered after the repair.
type Finding struct {
	fault
	Shard ShardID // zero for a segment's header
	By    Finder
	At    time.Time // to the second
	Open  bool      // the damage is still there
}

// Where returns the segment's file and the offset in it; no file for a missing shard.
func (f Finding) Where() (file string, offset uint32) {
	if f.seg == 0 {
		return "", 0
	}
	return segmentName(f.seg), f.off
}

// keptFindings is how many findings a disk remembers.
const keptFindings = 1000

func findingKey(n uint32) []byte { return binary.BigEndian.AppendUint32([]byte{rowFinding}, n) }

func (f Finding) encode() []byte {
	b := encodeU32s(uint32(store.TimeOf(f.At).CreatedSeconds()), f.seg, f.off)
	return append(append(b, byte(f.Cause), byte(f.By), f.Shard.Index), f.Shard.Blob[:]...)
}

func decodeFinding(b []byte) (Finding, error) {
	if err := checkRow(b, 32, "finding"); err != nil {
		return Finding{}, err
	}
	u32 := binary.BigEndian.Uint32
	return Finding{
		At:    store.Epoch2020.Add(time.Duration(u32(b[1:])) * time.Second),
		fault: fault{place{u32(b[5:]), u32(b[9:])}, Cause(b[13])},
		By:    Finder(b[14]), Shard: ShardID{Index: b[15], Blob: store.BlobID(b[16:])},
	}, nil
}

// addFinding puts a finding into the batch, and takes the oldest out.
func (d *Disk) addFinding(b *pebble.Batch, id ShardID, what fault, by Finder) error {
	n := d.count.findings.Add(1)
	f := Finding{fault: what, Shard: id, By: by, At: d.opts.Now()}
	return errors.Join(b.Set(findingKey(n), f.encode(), nil), b.Delete(findingKey(n-keptFindings), nil))
}

// countFindings learns the number of the newest finding.
func (d *Disk) countFindings() error {
	d.count.findings.Store(0)
	return d.index.scan([]byte{rowFinding}, []byte{rowFinding + 1}, func(k, _ []byte) (bool, error) {
		if len(k) != len(findingKey(0)) {
			return false, store.Errorf(store.KindCorrupt, "read index", "finding of key %x", k)
		}
		d.count.findings.Store(binary.BigEndian.Uint32(k[1:]))
		return true, nil
	})
}

// Found returns how many findings the disk has had. They are numbered from 1.
func (d *Disk) Found() uint32 { return d.count.findings.Load() }

// Findings returns those behind number after, oldest first, as far as they are among
// the last 1,000, and the number to go on from.
func (d *Disk) Findings(after uint32) (out []Finding, last uint32, err error) {
	if err := d.begin(); err != nil {
		return nil, after, err
	}
	defer d.end()
	last = after
	err = d.index.scan(findingKey(after+1), []byte{rowFinding + 1}, func(k, v []byte) (bool, error) {
		f, err := decodeFinding(v)
		if err != nil {
			return false, err
		}
		f.Open, err = d.stillThere(f)
		out, last = append(out, f), binary.BigEndian.Uint32(k[1:])
		return true, err
	})
	return out, last, err
}

func (d *Disk) stillThere(f Finding) (bool, error) {
	if f.Cause != CauseSegmentHeader {
		state, err := d.state(f.Shard)
		return state == Bad, err
	}
	seg := d.segs.acquire(f.seg)
	if seg != nil {
		d.segs.release(seg)
	}
	return seg != nil, nil
}

// change commits what f puts into a batch under index.mu, without a sync.
func (d *Disk) change(f func(*pebble.Batch) error) error {
	_, err := d.commitRows(func(b *pebble.Batch) ([]heldShard, error) { return nil, f(b) })
	return err
}

// mark marks a shard bad if its row is still the one that failed. The mark is not
// synced: a lost one is made again by whoever reads the shard next.
func (d *Disk) mark(s heldShard, what fault, by Finder) error {
	return d.change(func(b *pebble.Batch) error {
		row, exists, err := d.index.shard(s.ShardID)
		if err != nil || !exists || row != s.shardRow {
			return err
		}
		row.flags |= flagBad
		return errors.Join(d.setRow(b, s.ShardID, &s.shardRow, row), d.addFinding(b, s.ShardID, what, by))
	})
}

// MarkMissing lists a shard that belongs here as bad, so that repair brings it. It does
// nothing if the disk has the shard, or its blob was deleted. The mark is not synced.
func (d *Disk) MarkMissing(id ShardID) error {
	if err := d.begin(); err != nil {
		return err
	}
	defer d.end()
	return d.change(func(b *pebble.Batch) error {
		if state, err := d.state(id); err != nil || state != Absent {
			return err
		}
		return errors.Join(d.setRow(b, id, nil, shardRow{flags: flagBad}), d.addFinding(b, id, fault{Cause: CauseMissing}, ByComparison))
	})
}
