// Package iam says who a caller is and what he may.
//
// An [Account] is a tenant. It owns buckets, volumes, filesystems and keys by its canonical id, and
// has a root, [User]s, [Group]s, [Role]s and managed policies. All are rows of the cluster's
// registry of names; package iamapi changes those inside an account.
//
// A request goes through three steps:
//
//   - [Service.Authenticate] or [Service.AuthenticateSession] makes an [Identity] of an access key,
//     with all its policies, compiled. Package sigv4 checks the signature with its secret.
//   - [Service.Admit] charges the request to its account's budgets.
//   - [Identity.Decide] answers for each action and resource, without I/O. That a caller's account
//     owns a resource proves nothing by itself.
//
// # When a change is in force
//
// A change is durable in the root group when it returns. Identities are made from this node's copy
// of the registry, which follows the root within milliseconds, and what is compiled is kept by the
// generation of its row, so nothing waits to expire. What outlives a request keeps a [Reference] and
// resolves it again every second. A node that cannot reach the root group goes on with what it
// knew last: the root's being down does not stop data.
//
// A session ends for good with its access key ([KeyEpoch]). A session of the console also ends when
// its user signs out ([Service.SignOut]).
//
// # Secrets
//
// The secret of an access key is kept because Signature Version 4 needs it. It is sealed with
// AES-256-GCM under a key of the cluster, bound to the key's id, its account and its user, so that a
// row that is copied or left behind opens nothing. A [Session] is not stored: its token has it,
// sealed. Secrets are never logged and stand in no error.
//
// Removing an account marks it as deleting first, which makes all its credentials useless at once;
// a crash behind that leaves an account that is refused and can be removed again.
//
// A Service starts no goroutine and may be used concurrently.
package iam
