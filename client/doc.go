// Package client is the Go client of Cairn's admin API. It manages the cluster,
// accounts, keys, volumes and filesystems, and reads the cluster's health. It does
// not transfer user data other than snapshot chunks: use an S3, NBD or FUSE client
// for that.
//
// Create a [Client] with [New]. On a host that runs a node, [ReadServerInfo] finds
// the address and the token in the node's data directory. Any node serves the whole
// API. From another host, use https and [Config.Credentials], with an HTTP client that
// trusts the cluster's CA (the file ca.pem in a node's directory).
//
// # Errors
//
// A failed call returns an [*Error], whose [Kind] says what went wrong. There are
// two exceptions: if the caller's context ends, the call returns the context's
// error, and an error from a callback is returned unchanged.
//
// The client does not retry. Calls that only read are safe to repeat. After
// [KindUnavailable] or [KindTimeout], a call that changes something may or may not
// have taken effect, so read the state before you repeat it.
//
// # Timeouts
//
// [Config.Timeout] bounds each call. The few calls whose duration grows with the
// amount of stored data say so, and only their context bounds them.
//
// # Compatibility
//
// This is the only package of the module with a stable API, and it imports only
// the standard library. Later releases may add methods, struct fields and values of
// string fields such as states, so use keyed struct literals and expect unknown
// values. The client ignores response fields that it does not know. Messages, hints
// and other text meant for people may change in any release.
package client
