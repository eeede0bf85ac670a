// Package replication copies the versions of a bucket to other buckets: of this cluster, of
// another Cairn, or of any S3 store. It has the configuration ([Config]) and the job ([Job]).
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication.html
//
// # The way of a change
//
//  1. The command that changes a version also writes a row to the outbox, and the status PENDING.
//  2. The job dispatches the row: one command replaces it by a shipment for each destination that
//     the rules name. The walk over existing objects adds shipments in the same way.
//  3. The lane of each destination sends its shipments, several keys at a time and the versions
//     of a key from old to new. A shipment says only what is lacking; what is sent is the version
//     as it is then. Lanes do not wait for each other, and the job does not wait for them.
//  4. One command removes the shipment, and with the last one makes the version COMPLETED; or
//     FAILED, if the destination has refused it.
//
// Data is read, and written within the cluster, by S3 requests of the configuration's role. While
// that cannot be assumed, the shipments wait.
//
// # When something dies in between
//
// Every step begins from rows that the step before it left, and removes them only when it is
// done. So whoever runs the job next finds all that is open, and at worst repeats step 3.
//
// Another Cairn gets [OriginHeader] with every write, and keeps one version for one id. A plain
// store gets the id as metadata, and is asked for that before each write, so that it is not sent
// what it has, or something older. A death in the middle of a multipart upload leaves the upload
// at the destination. What the job keeps in its turn, but for the walk's cursor, is only advice
// and statistics; a page of the walk that is repeated makes its shipments again, in their order.
//
// # Two ways
//
// What a replica's write does is never put into the outbox for replication, so nothing goes
// round. Every bucket orders the versions of a key by their ids, which begin with the time of
// their cluster, so both have the same current version in the end. Of two changes of a version's
// tags, ACL or legal hold the later holds, and of two retentions the firmer
// ([machine.Origin]).
package replication
