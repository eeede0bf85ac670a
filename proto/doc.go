// Package proto holds the messages of the calls between nodes, one .proto file
// a service, and in testdata the golden bytes of every on-disk format. The
// generated code is made by `make generate` and committed.
//
// # Map of the folder
//
// The folder is on floor 1 (see docs/architecture.md) and has no subpackages. The services never
// import it. Start with root.proto and meta.proto.
//
//	root.proto      the cluster map, the name registry and heartbeats
//	meta.proto      commands and queries of the metadata groups
//	data.proto      shard reads, writes and deletions
//	journal.proto   volume journals
//	fill.proto      repair of missing shards
//	scrub.proto     the scrub of disks, journals and metadata
//	identity.proto  the handshake that detects cloned and rolled-back nodes
//	health.proto    the status report of a node
//	job.proto       the progress of background work
//	backup.proto    metadata backups
//	remote.proto    calls from mounts to nodes
package proto
