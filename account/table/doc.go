// Package table keeps sorted rows in the cluster's metadata groups, for what is too much or
// changes too often for the registry of names and is too small for blobs: the records of the
// audit, the points of metrics.
//
// A table is a namespace with a name. Its rows are grouped in partitions, and ordered by their
// keys within each. A partition lives in one range, so a [Batch] is atomic, with its conditions.
// When a write returns nil it is durable on a majority; reads are linearizable.
//
// A table that was never written to does not exist and reads as empty. Once a process has found
// it, it does not need the root group any more.
//
// # Formats
//
// Commands, queries and rows begin with the format byte 1. Numbers are uvarints, byte strings
// have their length before them, and lists their count.
//
//	command   1 | partition | conditions (key, value) | puts (key, value) | deletes (key) | additions (key, tally), if any
//	query     1 | 1 | partition | from | to | limit | strings to contain     rows of a partition
//	          1 | 2 | partition                                              the first one from there
//	          1 | 3 | partition | keys                                       their values
//	row       1 | value, under the partition as key and the row's key as suffix
package table
