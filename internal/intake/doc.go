// Package intake bounds the memory of request bodies, for all HTTP APIs of a process.
//
// A handler that keeps a body in memory reads it through a [Claim] on one of three pools. The claim
// takes memory before it reads the bytes that will fill it, takes more before the body is parsed, and
// gives all back when the request ends. A body of at most [Small] bytes takes nothing: it costs less
// than its connection. Bodies that stream, such as S3 objects, have buffers of their own.
//
// # Waiting
//
// A claim that finds no room waits, small bodies first, and fails with [store.KindUnavailable] after
// [MaxWait]. Claims grow, so all could wait for each other. One at a time may therefore exceed the
// pool, and can always finish.
//
// # Slow clients
//
// A declared length costs its sender nothing. Once half of a pool is in use, a claim grows only as
// its bytes arrive. If a request still has to wait, it evicts claims whose clients have been much
// slower than its own, those that have received least first. Their requests fail as unavailable.
// Without a waiting request no client is too slow: deadlines are the handler's business.
//
// Clients without credentials have a pool of their own, so they cannot delay any other.
package intake
