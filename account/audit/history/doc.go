// Package history keeps the management events of each account for 90 days (CT-2), in a partition
// of a table, and searches them.
//
// # What can be lost
//
// A [Writer] gathers the rows of an account and writes them with one command: at once if somebody
// waits, else within 200 ms. While the store is away it holds up to 64 MiB and tries again; beyond
// that, rows are refused and counted. A process that dies loses what it holds. A write whose
// outcome is unknown is repeated with the same keys, so the history has no record twice.
//
// # Rows
//
//	'h' | ^nanoseconds u64 | 8 bytes of the event's id  →  the record as JSON
//
// The newest comes first. Package trail has its rows in the same partition, so that a record enters
// the history and the queues of trails together.
package history
