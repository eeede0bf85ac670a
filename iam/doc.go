// Package iam says who a caller is ([Identity]) and what it may ([Identity.Decide]).
//
// An [Account] is a tenant and owns everything by its canonical id. In it are its root, users,
// groups, roles and policies, which package iamapi changes. That a caller is of the owner's
// account proves no permission: every operation asks Decide.
//
// All of them live in the cluster's registry of names: an account as a store.NameAccount whose
// owner is its canonical id, an access key as a store.NameAccessKey whose owner is the account's
// name. A secret is kept because Signature Version 4 needs it; it is sealed with AES-256-GCM
// under a key of the cluster, bound to the access key's id, its user and the account's number,
// so that a row copied to another name, or a key left behind by a removed account of the same
// name, opens nothing. A [Session] is stored nowhere: it is sealed in its token.
//
// A mutation is durable in the root group when it returns. [Service.Authenticate] and
// [Service.Resolve] read this node's copy of the registry, so a removed key or a changed policy
// counts on every node within milliseconds. Removing an account marks it as deleting first,
// which makes its credentials useless at once, then removes what it has, then the account; a
// crash in between leaves one that is refused and can be removed again.
//
// A Service may be used concurrently. Secrets are never logged and stand in no error.
package iam
