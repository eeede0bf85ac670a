// Package httpguard stands between a listener and net/http's server, and keeps from it what it
// would take too lightly from clients that nobody knows yet.
//
// # Framing
//
// net/http takes a request that has both Content-Length and Transfer-Encoding, or lines that end
// in a bare LF, and keeps the connection. A proxy that reads such a request otherwise has then
// passed on a second one without seeing it (RFC 9112, sections 6.1 and 11.2). A handler cannot
// refuse them, because net/http has removed the evidence. So a [Listener]'s connections follow
// where each request ends, and let only those through whose end cannot be read in two ways. In
// place of any other, net/http gets a line that is not HTTP: it answers 400, in order behind the
// answers that it owes, and hangs up. net/http remains the parser; the guard only says no.
//
// A read that fails in the middle of a body, as when its deadline passes, ends the connection.
//
// One thing is changed: an Expect header other than 100-continue is dropped. net/http would
// answer 417, where RFC 9110 leaves the choice and S3 ignores it.
//
// # Memory
//
// A request's head is held back until it is whole. Parsed, a head of tiny lines takes twenty
// times its length, and a client could leave it so by not sending the end. Bodies are not held or
// copied, but for what comes in one read with a head.
//
// Connections that have no request running are counted, and beyond [Limits.Waiting] the one that
// has waited longest is closed. To stop accepting instead would let idle connections lock
// everybody out. How many requests run is for the handler to bound.
//
// The package starts no goroutine.
package httpguard
