// Package targets keeps the places outside the cluster that S3 sends to: webhooks and
// brokers for events, other stores for replication. The operator adds them for an account,
// whose buckets' configurations then name them.
//
// A target is one entry of the cluster's registry of names, a store.NameTarget called
// OWNER/NAME. Its URL and its secrets are sealed by package kms, bound to that name and
// the kind, so that a row copied to another name opens nothing. In clear stands only an
// [Info], which is all that is ever listed.
//
// A change is durable in the root group when it returns, and seen by every node within
// milliseconds. The package connects to nothing: who does uses the [Target]'s own
// [Target.Dial] or [Target.Client], which go through package egress, and passes errors
// through [Target.Scrub].
//
// A Registry has no state of its own, starts no goroutine and may be used concurrently.
package targets
