// Package jobs runs the background work of buckets: lifecycle, events, replication, inventory.
//
// Every gateway has a [Runner]. A [Job] runs for a bucket on one of them at a time, mostly: the
// one that holds its turn, a row of the bucket (machine.Turn). A holder that is stopped for
// longer than the turn lasts may go on for a moment beside its successor, so every effect of a
// job must be conditional or harmless when it happens twice. Only the holder can save the state.
//
//	what the runner does        what is there if it dies then
//	takes the turn              nothing; another takes it when it has run out
//	runs the job, which saves   the state as last saved, from which the next one goes on
//	releases it, due some time  a job that is due at once, and finds little to do
//
// A run is cancelled when the turn is lost or the bucket changes, and after a change the job is
// due at once: it never works by old settings for more than a second.
//
// # Goroutines
//
// One for each job that a bucket wants, and one more while it runs. [Runner.Close] ends them.
package jobs
