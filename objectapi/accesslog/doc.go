// Package accesslog is S3's server access logging: a line for every request to a bucket,
// gathered into objects in another.
//
// Every gateway has a [Log] with the lines of the requests that it has answered. They are in its
// memory until they are delivered: every minute, when a bucket has 1 MiB of them, and at
// [Log.Close]. A request never waits for that. As at AWS this is best effort, and lines are lost
//
//   - if the process dies,
//   - if the target refuses them, because it is gone or does not let the logging service write,
//   - while 16 MiB wait because the cluster takes no writes.
//
// The last two are counted and logged. No line is delivered twice: an object whose write may or
// may not have happened is written again under the same key.
//
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerLogs.html
package accesslog
