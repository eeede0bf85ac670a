// Package outbound is how Cairn behaves as a client of any S3 store: for exports, imports,
// backups, replication and mounted buckets.
//
// [Classify] is the one table of which errors are retried, [Watch] times out every phase of a
// request, and [Configure] applies both to a client of the AWS SDK. By default bodies carry only
// Content-MD5, because that is the checksum which every store accepts and Object Lock requires.
package outbound
