package disk

import (
	"fmt"

	"github.com/cairn-storage/cairn/internal/diskfs"
)

// What follows is for the journal that lies in the same directory: see
// node/journal/holder. It shares the disk's identity, lock, reserve and fate.

// FS returns the disk's directory.
func (d *Disk) FS() diskfs.FS { return d.vol.fs }

// Journaled reports whether the disk has had a journal. Then its files must be
// there.
func (d *Disk) Journaled() bool {
	d.super.Lock()
	defer d.super.Unlock()
	return d.super.flags&flagJournal != 0
}

// BeginJournal notes that the disk has a journal from now on. It is durable on
// return.
func (d *Disk) BeginJournal() error {
	d.super.Lock()
	defer d.super.Unlock()
	if d.super.flags&flagJournal != 0 {
		return nil
	}
	next := d.super.superblock
	next.flags |= flagJournal
	if err := writeSuperblock(d.vol.fs, &next); err != nil {
		return fmt.Errorf("note the journal in the superblock: %w", err)
	}
	d.super.superblock = next
	return nil
}

// Room refuses n more bytes of the journal with [store.KindNoSpace] if they would
// eat into the reserve, which only what frees more than it takes may do.
func (d *Disk) Room(n int64, frees bool) error {
	if frees {
		return d.measure().check(n, freeing)
	}
	return d.measure().check(2*n, ordinary) // what is in the journal must be flushed somewhere
}

// Took notes that the journal occupies n more bytes, or fewer if n is negative.
func (d *Disk) Took(n int64) { d.count.journal.Add(n) }

// Fail stops all writing to the disk until it is opened again, because a write or a sync
// of the journal failed, and returns the error that callers get.
func (d *Disk) Fail(cause error) error { return d.fail(cause) }

// WasMarked reports whether the disk was marked as failed when it was opened.
func (d *Disk) WasMarked() bool { return d.marked }
