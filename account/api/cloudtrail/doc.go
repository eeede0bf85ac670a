// Package cloudtrail is the audit of a cluster as one process has it. A [Service] is the
// [audit.Recorder] of all services, does the background work of history and trails, and answers
// AWS's CloudTrail API.
//
// # What is durable when
//
// A management call that has changed something is answered when its record is durable, in the history
// and in the queues of the account's trails. If that takes more than two seconds, or the store is known
// to be away, the call is answered anyway, which is counted and logged, and its record waits in memory.
// So a gateway that dies loses the records of
//
//   - changes that it has made and not answered yet,
//   - reads, refusals and data events of its last 200 ms and of the write that was under way,
//   - all calls since the store went away, if it is away.
//
// # Floods
//
// Changes are always recorded. Reads and refusals each have a ration of the history for each calling
// account, beyond which they go to trails only. Management calls of callers who have not proved who
// they are share a small one, beyond which they are only counted. The next record that is kept says how
// many were left out.
//
// # Goroutines
//
// One looks each second at the node's copy of the trails, which is no I/O, and starts one for each
// account whose trails are due. Once an hour it expires the history. [Service.Close] ends them.
package cloudtrail
