// Package batch is S3 Batch Operations: a job does one thing to every object that a manifest
// lists. Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/batch-ops.html
//
// A [Job] is an entry of the cluster's registry of names, and every change of it is a
// compare-and-swap there, durable when the call returns. [Jobs] is what clients do with jobs; a
// [Worker], on the gateway that the scheduler chooses, moves them on:
//
//	New → Preparing → (Suspended →) Ready → Active → Completing → Complete
//
// or through Cancelling or Failing to Cancelled or Failed. Preparing reads the whole manifest,
// so that a bad line fails the job before anything is done, and notes the ETag of every file,
// so that what runs is what was confirmed.
//
// Everything a job reads, writes and does is an S3 request of the role that its creator was allowed
// to pass to it. The job fails if that role is deleted. A job that an earlier release accepted with
// a role that does not exist waits for the role ([Job.Assumes]).
//
// # When a gateway dies
//
// A worker claims a job for a lease, which it renews. It runs the tasks in slices of 1,000: the
// tasks, then their results under a name made of the slice's number, then one change that moves
// cursor and counts. If it dies, another claims the job when the lease is over, and runs the
// slice again. So every task runs at least once, and is counted and reported once. A change
// carries the token of its run and is refused after the next claim, so a clock that is wrong
// costs repeated tasks and nothing else.
package batch
