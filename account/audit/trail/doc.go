// Package trail delivers an account's audit records to a bucket as CloudTrail does: log files, and
// each hour a signed digest that names them and the digest before it (CT-3 to CT-8).
//
// What a trail is set to is in the registry of names ([Registry]). All that changes as it runs is
// in the account's partition of the audit's table:
//
//	'q' | trail | class | time u64 | id   a record that waits; class 'a' for management, 'b' for data
//	's' | trail                           the state: the end of the chain, the files since, what is pending
//	'p' | trail                           the bytes of the pending object
//
// # Delivery
//
// One gateway runs an account's [Deliverer]. An object, log file or digest, goes out in three steps, of which
// the first and the last are conditional on the state being the one that was read:
//
//	step                                             if the gateway dies behind it
//	1. commit its name and bytes as pending; the     another does 2 and 3
//	   same command removes a log file's records
//	2. put it into the bucket                        another puts the same bytes under the same name
//	3. commit it to the chain, clear what is pending nothing is left to do
//
// Nothing is put that was not committed first, and only one object is pending at a time. So each
// record is in one file, each file in one digest, and each digest has one successor, whatever the
// gateways' clocks say and however long one of them is stopped. A gateway
// that wakes up late can do no more than write an object again as it was.
//
// An object that its bucket refuses stays pending, and records queue behind it. If the trail is then
// given another destination, a log file is addressed anew, and a digest is made anew: its signature
// covers its place. That is the one case in which a copy may stay behind that the chain does not name,
// in the bucket that was given up.
//
// # The chain
//
// A chain begins when a trail logs with validation, and has a digest for each hour from then on; those
// for hours in which no gateway ran are made afterwards. When logging or validation ends, or the trail
// is deleted, what is queued is delivered and a last digest closes the chain.
package trail
