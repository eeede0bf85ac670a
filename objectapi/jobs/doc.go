// Package jobs gives the background jobs of buckets a cursor and a fence: lifecycle, restores, events,
// replication, inventory and key rotation. Package schedule decides where and when they run.
//
// A run holds the job's turn, a row of the bucket (machine.Turn) that has the run's token.
// Only the holder can save the state. A holder that is stopped for longer than the turn lasts may go
// on for a moment beside its successor, so every other effect of a job must be conditional or
// harmless when it happens twice.
//
//	what the runner does        what is there if it dies then
//	takes the turn              nothing; another takes it when it has run out
//	runs the job, which saves   the state as last saved, from which the next one goes on
//	releases it, due some time  a job that is due at once, and finds little to do
//
// A run is cancelled when the turn is lost or the bucket's settings change, and after a change the
// job is due at once.
package jobs
