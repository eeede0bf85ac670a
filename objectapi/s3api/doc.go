// Package s3api is Cairn's S3 gateway: an http.Handler over a store.Store.
//
// # The path of a request
//
// [Gateway.ServeHTTP] admits the request or answers 503, takes its target apart,
// finds the operation in one table (operations.go), authenticates it in one
// place (auth.go), asks package authz whether the caller may (access.go), and runs
// the operation. Whatever the operation returns as an error becomes an S3 error
// in one place (errors.go), and every request leaves one line in the audit log,
// its metrics and its span. A request that is signed in no form the gateway
// knows never reaches an operation.
//
// One address has several faces (endpoint.go). The host's name tells a website, where
// everybody is anonymous and errors are HTML, and the endpoint of acceleration; path and
// a header tell S3 Control, which has a table of its own (control.go). All take the path above.
//
// # Writing
//
// A body is read once. While it is read it is decoded, hashed and placed:
// buffers of up to 8 MiB go to Blobs.Put as they fill, a few at a time, and
// beside that to a checksum.Stream. Only when the whole body has been read, its
// signature, length and digests have been found good and all blobs are durable
// does one command make the object's row. Therefore:
//
//   - A failed check, a broken connection or a crash before the command leaves
//     the old object, and blobs that nobody refers to and that the engine
//     collects after a day.
//   - A crash after the command and before the answer leaves the new object;
//     the client does not know and repeats.
//   - An answer of success means that the row and its blobs are durable.
//
// On its way to Blobs.Put a buffer is sealed into another, under a key that is
// drawn for this version and kept, wrapped, in its row (packages sse and frame).
//
// Conditions on writes (If-Match, If-None-Match) are evaluated by the command.
//
// # Reading
//
// One query gives the record and where its bytes are. If they are more than one page of pieces,
// all pages are read at once (pieces.go), so that a read needs no row later. The first piece is fetched
// before the status line is sent, so errors up to there are proper S3 errors; a
// later failure cuts the connection. An answer is never short and successful. If
// the object was replaced and its blobs collected before anything was sent, the
// record is read again.
//
// # Memory
//
// Data buffers are charged to two budgets, one for uploads and one for
// downloads ([Limits]); a request that gets none in time is answered 503
// SlowDown. A connection that makes no progress is cut, and a slow client gets
// smaller buffers (pace.go; crowdedPiece), so that some do not keep out all.
//
// # Deleting a bucket
//
// DeleteBucket marks the name as deleting (writes now get OperationAborted,
// reads go on), seals the namespace, which fails if there are objects, and
// removes the name; leftover uploads are drained in the background. If there
// are objects the seal is undone and the name made active again. Each step is a
// compare-and-swap on the name's generation; a process that dies in between
// leaves a bucket that is deleting, and the next DeleteBucket takes it over, or,
// after some minutes, any gateway.
//
// # Goroutines
//
// A request's goroutines end before the request. Until [Gateway.Close] there are one that frees
// what commands left to be drained, one that finishes deletions of buckets that dead processes
// left, and those of packages jobs, batch and accesslog, whose last lines Close delivers.
//
// # Where things are
//
// This package has the handlers, a file for each feature. What a feature knows and does is in a
// package of its own below it, which does not import this one: its settings are documents of
// package bucket, its background work is a job of package jobs, and that reads and writes
// objects as a client does, through [Gateway.Transport].
package s3api
