// Package backup copies a snapshot of a shared filesystem to any S3 store, and from there into a new
// filesystem of any cluster. It reads and writes as a mount does, as the superuser, so what it
// stores does not depend on the rows, blobs or keys of a cluster. [Clone] is the same walk within
// one filesystem.
//
// # Contract
//
//   - A backup has names, hard links, types, owners, modes, times of access and modification,
//     extended attributes with ACLs, data and holes. Inode numbers and the times of birth and of
//     change are new after an import.
//   - Every backup is a full one and shares nothing: there is no garbage collection and no lock, and
//     damage to one leaves the others whole.
//   - Nothing is used before it has passed its checksum. The store is not trusted: whatever it
//     holds, an import touches only the inodes that it has made, and their root.
//   - The store must show what was written or deleted in every later read and list, as S3 does.
//   - Memory: some 15 MiB for each of the 4 objects that are under way, and a map entry for each
//     file that has several names.
//
// # The format
//
// Below BUCKET/PREFIX there is a folder cairn-fs-v1, or cairn-fs-v1-KEY for each key that backups
// are sealed with. In it each attempt has a folder, named by a new id:
//
//	ID/begun      JSON of [Backup]; written first
//	ID/data/N     segment N, from 0: u8 format | records, about 4 MiB
//	ID/complete   JSON of [Backup] with the number of segments; written last
//
// The records of all segments are the tree, depth first; see record.go. Every object is SHA-256 of
// its name, a zero byte and its contents | the contents, packed by package offsite with the name
// bound to the seal. So an object is refused in any place but its own. Of what is sealed the store
// sees ids, which tell the moment, and sizes.
//
// # When something dies in between
//
// A backup is complete if it has both begun and complete. An export writes complete when all
// segments are stored; a deletion removes begun before anything else. So whichever of them dies, and
// if one runs beside the other, what lacks a segment is listed as incomplete, and can be deleted.
//
// An import first makes the file IMPORT-INCOMPLETE-ID in the root directory, and removes it when all
// else is durable. It does not go on after an error: the filesystem stays with what it has got.
package backup
