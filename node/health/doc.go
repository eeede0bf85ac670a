// Package health says how a cluster is. It computes; it remembers nothing, so
// that what it says can never be what was true once.
//
// # Sources
//
//   - the root's rows (this node's copy): what there should be;
//   - liveness and disk beats (the root leader's opinion, spread by heartbeat);
//   - reports: every node is asked, side by side and within [AskTime], what it
//     holds, leads, owes and fills, and what time it has.
//
// A node that does not answer is "unknown" or "down since", never missing: the
// rows say that it exists.
//
// # Results
//
// [Collect] gathers the three into [Facts], the pure rest makes a [Status] of
// them: the tree of zones, nodes and disks; what the data and each metadata group
// still survive, in words; what is being repaired; and the [Condition]s that hold.
// A condition has a stable name, says what it affects and what to do next. The
// registry (checks.go) is the one list of them; `cairn doctor` goes through
// all of it and also tells what is well. For people, problems.go sorts the conditions under
// their causes, and headline.go and forecast.go write the first line.
//
// # Promises
//
// [Facts.Outlook] is the only computation of what survives a loss. The status, the health
// checks, the metrics, `plan --without` and `ok-to-stop` all read it. It counts on evidence only:
//
//   - A disk counts if its node reports it now, and it has neither failed nor stalled (package
//     writeprobe). Data is called unreadable only if disks are known to be gone; in between,
//     it is said to survive no loss.
//   - A voter counts for reads if it holds the metadata, and for writes if it also has room.
//   - A placement group survives what its worst blob does. Leaders read their repair backlog
//     for each report, and disks name their damaged slots. Where a backlog is unknown, only
//     the acknowledgement rule is relied on.
//   - Unflushed volume writes survive what their journal replicas do, as their owner reports.
//
// The JSON of the types here is the admin API's and the command line's. Fields are
// added, never renamed or removed.
//
// [Serve] answers for one node. Only a report that a hung disk blocks outlives its call,
// and [Server.Close] waits for it.
package health
