// Package ebs speaks the EBS direct APIs: JSON over REST with which clients read a
// snapshot block by block, see what differs between two, and write new ones.
//
//	POST /snapshots                          StartSnapshot
//	PUT  /snapshots/ID/blocks/INDEX          PutSnapshotBlock
//	POST /snapshots/completion/ID            CompleteSnapshot
//	GET  /snapshots/ID/blocks                ListSnapshotBlocks
//	GET  /snapshots/ID/changedblocks         ListChangedBlocks
//	GET  /snapshots/ID/blocks/INDEX          GetSnapshotBlock
//
// # Contract
//
// Blocks have 512 KiB. One that is put is stored only if its SHA-256 is what the
// client says, and is durable when the answer says 201. One that is read carries its
// SHA-256. A snapshot is completed only with as many blocks as the client counted
// and, if it gave one, the checksum of their checksums: SHA-256 over the digests, 32
// bytes each, in the order of their indexes.
//
// The caller needs the action of the operation's name on each snapshot that it names; see
// package volumeops.
//
// Tokens of blocks and pages say what they are for and until when. They give no
// rights: who may read a snapshot is asked at each call.
//
// Sources: https://docs.aws.amazon.com/ebs/latest/APIReference/ and the service
// model that AWS's clients are made of.
package ebs
