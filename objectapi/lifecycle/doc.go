// Package lifecycle is what happens to objects as they age: a bucket's lifecycle
// rules, the moves between the tiers of INTELLIGENT_TIERING, and the end of restores.
//
// A [Config] is the rules. Planning (plan.go) is pure: given a version, its place
// among those of its key, and a time, it names the one [Action] that is due. The
// [Worker] walks a bucket once a day, plans, and acts; a dry run is the same walk
// without the acting.
//
// # A pass
//
// A pass lists the versions below the rules' prefixes in pages of 1,000, then the
// uploads. For each page it
//
//	does this                            and if it dies then
//	lists and plans                      nothing has happened
//	checks that the rules still stand    the same
//	expires, by one command              the page is listed again, without what went
//	moves and aborts, a few at a time    the same; a move goes on where it stopped
//	saves its cursor and counts          the next holder of the turn goes on from there
//
// Every expiry is conditional: the command keeps a version that is locked, has changed
// since it was listed, or no longer has as many newer ones as the rule asks for. So a
// client that undeletes or retags an object does not lose it to a plan made before,
// and neither a stale cursor nor a second worker can do harm. Time is that of the
// bucket's metadata group, which also dated the objects.
//
// Passes begin at midnight UTC, or when an operator asks (progress.go).
// A version gets one action a pass: a marker that a pass leaves alone goes in the next.
// A move or abort that fails is counted and tried again in the next pass, so that one
// object cannot hold up a bucket.
//
// # Restores
//
// A restore leaves a reminder in the command that notes it (machine.Reminder). A second
// job reads those, never the bucket's objects, and sends the events when they are due.
//
// # Goroutines
//
// Passes and restores run in package jobs. Beside them there is one goroutine for each
// read that is being noted, a bounded number; [Worker.Close] ends them.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/object-lifecycle-mgmt.html
package lifecycle
