// Package sse keeps the keys of S3's server-side encryption, and reads what requests and
// buckets say about it. Package frame seals the data.
//
// # Keys
//
//	root key     package rootkey; wraps
//	bucket key   drawn for a bucket, in numbered versions in its settings; wraps
//	object key   drawn for one version of an object, in the envelope in its row; seals the data
//
// With SSE-KMS or SSE-C the object key is first wrapped under the KMS key or the client's, and
// that under the bucket key. So the bucket key is needed for every object, and it alone is
// enough to wrap any object's key anew. An envelope is bound to the bucket's id and the
// object's name. Of a client's key nothing is kept, not even a hash: a wrong one opens nothing.
//
// A bucket key is unwrapped once for each generation of the bucket's settings. After that
// SSE-S3 asks nobody.
//
// # Rotation and erasure
//
// [Keys.Rotate] adds a version of the bucket key, and [Keys.Rewrap] brings an envelope under
// the newest. Older versions are kept: a write that began before the rotation may commit at
// any time after it. [Keys.Erase] replaces all versions by a new one, and deleting a bucket
// removes them with its name. Raft logs and backups still hold them, wrapped, until they are
// gone or the root key is.
//
// A recovery can lose the newest versions and keep envelopes under them ([ErrLost]). So a generation
// skips the numbers of earlier ones, and old objects are rewrapped only after [Keys.WaitReplicated].
//
// # When something dies in between
//
// Every change of a bucket's keys is one compare-and-swap on its name, and a key is used only
// when that is durable. Of several gateways that make the first key at once, one does and all
// use that. A gateway that meets a version it has not heard of asks the root group.
//
// [Keys] starts no goroutine and may be used concurrently. Errors that a client has caused are
// [s3err.Error]s. No key stands in any.
package sse
