// Package keyguard keeps a node from using a root key that the other nodes lack. Whatever such a
// node wrapped would be lost with it.
//
// Nothing is stored. The evidence is the names of the root keys in the stored bucket keys and KMS
// keys, and the names that the other nodes put into their reports. The name of a local key is its
// fingerprint. The name of a key in Vault is only a path, so each node also publishes a constant that
// it has wrapped, and the others try to unwrap it.
//
// # Starting
//
// [Guard.Admit] rejects a node that lacks a root key if
//
//   - the key is in use, and at least as many nodes have it as lack it; or
//   - it is the first key of some node, and more nodes have it than lack it.
//
// Only evidence counts. A node that does not respond is on neither side, and a key service that
// cannot be reached proves nothing.
// If all nodes lack a key they all start, since a key can be lost for good, and `cairn doctor` fails.
//
// # Wrapping
//
// A node wraps with its first key that no other node is known to lack. A new key can thus be
// introduced one node at a time. If the nodes have no configured key in common, those of the
// majority wrap with theirs and the others do not wrap at all. The derived key stands in only for a
// first root key that wraps nothing yet.
//
// A node does not wrap if stored keys are under a root key that it lacks, and none is under a key
// that it was given. Its key is then likely the wrong one, and would be discarded when the right one
// is back. The operator can declare the missing key lost ([Config.Lost]).
//
// A node asks the others before it wraps until a majority of the cluster has confirmed its first
// key. From then on, they reject any node that lacks it.
package keyguard
