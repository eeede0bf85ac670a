// Package monitor runs the metrics and alarms of a process: it reports what the process has
// counted, and takes its share of what one process does for the whole cluster. Package metric
// keeps points, package alarm the alarms, package sources knows what there is to measure, and
// package cloudwatch is the API.
//
// # Reports
//
// When a minute ends, each process asks its sources what has happened in it and adds that to the
// accounts' metrics. If nothing has, it writes nothing. Reports that the store does not take wait
// in memory for an hour. A process that is killed loses them, and the minute that runs.
//
// # Jobs
//
// Evaluating alarms, surveys and expiry are jobs that are due once in a span of time. A job's cursor
// is a row that says for which span it was last done, and moves by compare-and-swap. The process that
// the scheduler chooses runs the job. A process that was paused may go on beside its successor, so all
// that jobs write is conditional or harmless when it happens twice. A job that has nothing to work on
// writes nothing.
//
// # Goroutines
//
// [Service.Run] has one for reports, one for messages, and those of its scheduler.
package monitor
