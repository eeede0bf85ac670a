// Package scrub looks for damage that no reader has met: it has every disk of a node
// read what it holds, and compare its index with those of the other holders. It repairs
// no shard. What it finds becomes a mark on the disk, as after a failed read; package
// fill replaces marked shards, and package health counts them. It also verifies and
// repairs the disks' journals, and schedules the comparisons of metadata replicas.
//
// # Passes
//
// A pass (see package disk) begins once an interval and is spread over it. One that is
// behind, because its node was down, goes twice as fast. The cursor is the disk's, so a
// pass goes on after a restart. Between two steps nothing runs but a timer.
//
// # Comparison
//
// A shard that the index has forgotten cannot be found by reading. So once a day each
// disk, for each of its placement groups:
//
//  1. asks the other holders for their digests, 24 bytes for each hour in which blobs
//     were made, and lists the hours that differ from its own;
//  2. takes the blobs whose shard it does not have;
//  3. asks each one's owner, linearizably, whether it refers to it and the shard is not
//     owed. That leaves out puts that are in flight or failed, shards that are on their
//     way, and blobs that were deleted, however long ago;
//  4. marks its shard as missing, if it is still absent and the group's row the same.
//     A tombstone from before step 3 is dropped first: that deletion was discarded by a
//     restore or a recovery.
//
// A deletion after step 3 reaches this disk as it does every holder: before the mark,
// its tombstone refuses the mark; afterwards, it removes the mark and refuses the repair.
// A slot that is being filled is left to the fill, which merges the same lists. Nobody
// concludes anything about another's disk, and nothing is ever deleted here.
//
// A group whose comparison was not complete is tried again within an hour. Nothing but the
// marks is stored: all groups are compared when a disk is opened, as it may have come back
// as an older image of itself, and again a minute later, when the other holders are back too.
// A disk that is opened as the only remaining copy of a group is compared with the metadata.
//
// # Journals
//
// A minute after the start and then once an interval, each disk verifies the records in
// its journal. For a damaged range it looks up the segment's other holders in the
// metadata, reads the records there, and writes them again. No volume owner is involved:
// an LSN means one record in a segment. If that fails, the metadata says whether the
// records are flushed. If so, the damage is harmless and goes with the segment; if not, it
// is reported and tried again every few seconds, and is a loss if every other holder has
// answered without a good copy.
//
// # Metadata
//
// A node compares the groups that it leads, one at a time, when the interval has passed
// since the last comparison, when one is requested, and with a backoff after one that was
// not clean. Package raftgroup has the protocol and the repair.
package scrub
