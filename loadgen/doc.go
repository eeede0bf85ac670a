// Package loadgen generates and measures load, for `cairn bench` and `make bench`. It works
// with any S3 store and any process of this host.
//
// A [Work] is a number of equal operations, and a [Meter] turns it into a [Sample].
//
// # Map of the folder
//
// The folder is on floor 5 (see docs/architecture.md), and sees a cluster as its clients do.
//
//	suite  the workloads and figures of `cairn bench`
package loadgen
