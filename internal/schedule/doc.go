// Package schedule runs the background jobs of all services. See docs/internals/jobs.md.
//
// A [Job] runs for a resource when [store.Jobs] assigns the resource to this process, when the resource
// changes, and when the time has come that the last run returned. A resource whose job has returned
// [Idle] has no timer and no goroutine. A run that fails is repeated with exponential backoff,
// and reported to [store.Retries].
//
// # What a job must do
//
// The scheduler keeps its state in memory only. Each run therefore reads from the resource's rows
// what there is to do and where to continue. A run that finds no work must not write to a column
// that the job watches, or the job never becomes idle.
//
// A scheduler never has two runs of one job for one resource, and cancels a run when the resource is
// revoked. But a paused process may continue beside its successor, and a second process tries a job
// that keeps failing. So the command that moves a job's cursor must reject a run that has been replaced:
//
//   - If all effects are conditional or may be repeated, the command requires the cursor that the run has read.
//   - Otherwise the run stores its [Run.Token] beside the cursor, through a [Fence], and the command requires that.
//
// # Goroutines
//
// One watches the clock, and each run has one. [Scheduler.Close] ends them.
package schedule
