// Package holder keeps the journals of volumes on one disk: the part of
// [store.Journals] that one holder does. All logs share files, writes in order
// and syncs. node/journal serves it to the others.
//
// # What it promises
//
//   - What [Holder.Append] returned for outlives the process, and what a
//     [Holder.Sync] called afterwards returned for outlives the machine. Fences,
//     drops and the beginnings of segments outlive both when their call returns.
//   - A segment that is said to be whole has every record that was ever appended.
//     One may be said not to be whole although nothing is missing, but only if the
//     machine went down within seconds of an append to it, or if something is damaged.
//   - Damage to what was synced costs the records that are in it: [Holder.Read] gives
//     [store.KindCorrupt], or the segment is not whole. It never looks like less having
//     been written; but for the last sync, of which see below. One damaged page costs no
//     fence, drop or segment; if one may be lost, [Open] refuses the journal.
//   - A failed sync, or an I/O error of a write, stops the disk, see [disk.Disk.Fail].
//     Reads go on. A lack of descriptors or memory fails only the call, and is no damage.
//   - The files take at most MaxBytes and leave the disk's reserve alone. Fences
//     and drops may use the reserve, and need only the pages that they write. So a
//     full journal can be recovered and emptied on a disk of any size.
//
// It does not know what a record says, nor which other disks have it, and never
// starts a timer: [Holder.Maintain] is called by the owner.
//
// # What lies where
//
// Files NNNNNNNN.jnl of FileBytes, beside the disk's segments. A file has a header
// ([life]) and frames ([frame]): records of one segment, or rows that say what
// else changed. The first frame of a file has rows that tell of all there is:
// fences, segments, and which older files have records. So the newest file and
// those that it names are all that counts, and any file without a record that is
// in the index is free for another life: overwriting pages that exist costs a
// fraction of making new ones, for the kernel and for the file system.
//
// The index in memory says where the records of each segment lie. A segment has
// an id that is never used again, and frames carry it, so that nothing that is
// left in an old file is taken for a part of a segment with the same number.
//
// # Crashes, step by step
//
// An append: (1) one write into the page cache, behind all others; (2) the index
// is changed; (3) the caller is told. A killed process leaves a part of the last
// write at most, which its sums tell from the whole, and nobody was told. A
// machine that goes down may lose any page that was not synced, so at Open the
// log ends with the first frame that is missing or torn. A frame names the last
// one that was synced before it: if that is missing, it is damage. What is behind the
// end is never read: the file that follows says where this one ended, and no process
// writes behind what another one wrote. The last sync before a crash is vouched for by
// nothing, until Maintain or Close writes the next frame.
//
// Damage between frames, or pages that the disk cannot read: nobody knows what the missing ones were. Rows are written twice,
// on different pages, and frames count them, so if none is missing, these were records.
// A segment that goes on behind the damage, or of which later rows tell the end, lacks at
// most what is between, and whoever reads that is told. Any other may have ended in the
// damage, and is not whole from then on.
//
// A page that is being written when the power fails may be lost whole. So the
// first frame behind a sync begins on a page of its own.
//
// Rest: a row says that all of a segment is synced, and the first append behind it
// is synced before it returns, as is the first of all. So after a machine went
// down, a segment that rests has lost nothing; any other may have, and is not
// whole from then on, which the next file's rows repeat. Whether the machine went
// down is told by the boot id in the file's header.
//
// A new file: (1) the newest one is synced; (2) a free file is given its header in
// the first page, synced; (3) the header in the second page and the first frame,
// synced; (4) frames go there. A crash before 3 is over leaves a file without a
// first frame, which was never used, and the one before is the newest still. One
// header at least is whole at any time. If a first frame is missing and others
// follow it, it is damage.
//
// Freeing a file: the rows or the moved records that took the last thing out of it
// are synced by step 1 before its header is touched or the file is removed. A
// crash in between finds the file as it was, or its new header: then the rows that
// are newer do without it.
//
// Moving records: they are written again as an append is, and the index changed. A
// crash leaves two copies, which are equal.
//
// # Who owns what
//
// The log's turn orders the calls about it. The tail orders all writes and, with
// them, all changes of the index; mu guards the index for readers and is never
// held during I/O. Syncs run beside writes, one at a time, for all who wait.
package holder
