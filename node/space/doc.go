// Package space measures how much a cluster can still store, and finds out which
// dead blobs running reads may still need. It stores nothing: every figure comes from
// asking the nodes, on demand. An idle cluster sends no calls.
//
// # Writable bytes
//
// Each node reports the bytes that its disks take before they reach their reserve,
// which disks share a filesystem, and whether its metadata disk is full. [Compute]
// then fills the placement groups as writers do: evenly, until a disk or a
// filesystem is full; then the groups that do not need it. Fallback groups, and groups
// that lack a failed disk, count only while a normal group has no full disk. The
// payload that fits is the figure. It is 0 for a namespace whose metadata group has no
// majority with room. A node that does not answer counts with its last heartbeat: an
// outage is not a lack of space.
//
// `cairn status`, df on a mount, the admission of volume writes and the throttling
// of puts all use this figure. When space is short, the same filling also measures
// the reserve, and what is left of it.
//
// # Reads
//
// When space is short, dead blobs do not wait for their grace period (package
// worker). [Meter.Reads] asks every node how long its oldest read has been running,
// and which blobs its narrowed reads need (package capacity). Only durations and the
// caller's monotonic clock are used, so a wrong clock cannot cut a read short.
package space
