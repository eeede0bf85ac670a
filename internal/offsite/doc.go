// Package offsite is what exports of volumes and of filesystems share: a bucket of any S3 store,
// and how objects are compressed and sealed for it. What the objects mean is theirs.
//
// An object is durable when [Bucket.Put] returns, as far as the store says. What [Key.Pack] makes is
// a stored format: a Zstandard frame, and with a key 24 B nonce | XAES-256-GCM of that.
package offsite
