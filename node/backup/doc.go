// Package backup copies the rows of all Raft groups out of a running cluster ([Cluster.Take]), and
// reads such a copy ([Open]). Package node makes a node of it again, and
// [Cluster.Check] then finds the rows whose blobs were deleted meanwhile. The reasons are in
// docs/internals/backup.md.
//
// # What is consistent
//
// Each group's leader pins a linearizable snapshot. If the root's epoch changed meanwhile,
// all are given back and pinned anew. So a backup has every command that was acknowledged
// before it began, and each namespace is in it as it was at one instant, together with the
// root of that instant. Two groups' instants differ by the time that pinning takes, so the
// commands of split namespaces wait meanwhile.
//
// # What is stored
//
//	ID/GROUP-PAGE   a BackupPage
//	ID/manifest     JSON: format, the key's id, and a [Manifest]
//
// Pages and the Manifest are compressed and sealed (package offsite) under a key that is
// derived from the cluster's, and bound to their names: the tag is their checksum, and none
// can stand in for another. They are sealed before they leave the cluster.
//
// # Crashes
//
// A backup changes no data, a pause ends by itself, and the manifest is written last. Whoever dies
// leaves pages without a manifest, which Open refuses, and snapshots that their replicas
// give back when nobody reads them. A snapshot outlives a change of leaders, not its process.
package backup
