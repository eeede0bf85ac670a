// Package kms keeps the keys under which services and clients seal their data keys, and
// decides who may use them. Package kmsapi offers it as AWS's KMS.
//
// A service encrypts with a data key of its own and stores that wrapped: sealed under a key
// of this package, which never leaves it. Whoever disables that key takes the data away from
// everybody. A [Context] is bound to what is sealed and not stored with it, so a wrapped key
// that was copied elsewhere is of no use there.
//
//	root key      package rootkey; wraps
//	envelope key  one for each key, drawn anew whenever its material is touched; seals
//	material      in numbered versions, each bound to the key's id; seals messages
//
// A key is one entry of the cluster's registry (store.NameKey) with its state, policy, grants,
// tags and material. An alias is a store.NameKeyAlias whose owner is the key's id.
//
// # Who may use a key
//
// A key belongs to an account. [Service.Encrypt], [Service.Decrypt] and [Service.Permit] ask its
// policy and grants about the caller of their context ([iam.CallerOf]), every time. A context
// without a caller is the cluster's own work, which may use any key; but one that stems from a
// request over HTTP is refused unless [AsCluster] has marked it, so a front end that forgets
// to name its caller fails shut. The methods that change a key ask nothing: who offers them
// calls Permit first.
//
// A key without an owner is the cluster's: that of [Targets], and those from before keys had
// owners. It has no policy. Every account may use it through a service, and none directly.
//
// # Promises
//
// A change is durable in the root group when it returns, and counts on every node within
// milliseconds. A use writes nothing and reads the node's copy of the registry. The root is
// asked only for what that copy may not have yet: a key, a version, an enabled state, or the
// grant of a token. So those work everywhere at once.
//
// # When something dies in between
//
// Every change of a key is one entry's. Only a key that is made with an alias takes two: the
// alias is made first and names the id that the key will have. Who dies then leaves an alias
// without a key, and whoever wants a key of that alias next makes it under that id. Of several
// who do so at once one makes it, and all get the same.
//
// A key that was deleted keeps its entry without material, so nobody makes another under its
// id. Its aliases go first; [Service.Tidy] may be repeated.
//
// A Service starts no goroutine and may be used concurrently. Keys are never logged and stand
// in no error.
package kms
