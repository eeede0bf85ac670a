// Package bucket is a bucket with its settings, as the cluster's registry of names has them.
//
// Every setting is one document under a numbered [Field] in the attributes of the bucket's
// name. This package keeps documents and does not read them: the package of a feature declares
// a [Setting], or a [Named] one if a bucket may have several, and gets its document parsed,
// once for each generation of the bucket.
//
// A [Bucket] never changes and may be shared, and so must what is parsed from it. A change
// ([Registry.Update]) is one compare-and-swap on the name, durable in the root group when it
// returns. The gateway that made it sees it at once, the others within milliseconds. Large
// documents are rows of the bucket, which a gateway reads when it needs them (stored.go). All
// settings of a bucket together have at most 256 KiB, unless its account's quota allows more.
package bucket
