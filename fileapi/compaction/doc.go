// Package compaction gives back the space of dead bytes in the blobs of shared filesystems. A blob
// is deleted only with its last extent, so overwrites, truncation and holes leave blobs that are
// mostly dead. A worker copies their live ranges into new blobs and switches the extents.
//
// # Contract
//
// At rest at least five sixths of every blob are live. Bytes that files, snapshots or the trash
// refer to are live, and count once however many share them; they stay shared. A rewrite keeps
// the storage class, and changes no attribute, usage or ETag.
//
// Every process runs [Worker.Run]; no mount is needed. One worker at a time holds the claim on a
// filesystem, which only avoids duplicate work. The scheduler starts a pass within seconds of a
// change. The state machine lists the blobs that lose bytes, so the work follows
// the garbage. Only the first pass over a filesystem reads all its chunk rows, to index them.
//
// # What is rewritten when
//
// A blob must have been unchanged for two seconds. The emptiest blobs go first. While blobs of the
// filesystem keep losing bytes, one that is more than half live waits until it has been unchanged
// for some minutes, unless space is short: copying it frees little, and it may soon be dead. Blobs
// of one file that are too small for an erasure code are merged.
//
// Only blobs of exactly the same files are packed together. A mount that is confined to an access
// point may read the whole of any blob that its files refer to.
//
// Copies may use the disks' reserve, so a cluster that is full of dead bytes recovers. After a
// failure a worker leaves the filesystem alone for a time that doubles up to a minute.
//
// # Crashes
//
//	last step done              state if the worker dies then
//	claim                       another worker takes over after ten seconds
//	copy, read back and compare an orphan, which the engine collects after a day
//	switch (one command)        the old blobs are in the delete queue
//	drop the candidates         done; otherwise they are examined once more
package compaction
