// Package crypt is how the bytes of an encrypted filesystem's files are stored. It runs in
// mounts, which are given the filesystem's data key: what leaves one, and what a machine's
// command or row has, is sealed. Names, attributes and the targets of symbolic links are not.
//
// # What is proven
//
// A page of a blob opens only under the filesystem's key and at its place in the blob, a small
// write only whole. They are not bound to a file: copies by reference, snapshots and
// compaction have other files, and other places in them, refer to the same sealed bytes.
//
// # Nonces
//
// AES-GCM breaks if a nonce is used for two messages. Here each is drawn when something is
// sealed, by who seals it, and nothing is sealed by being moved, merged, copied or sent again.
// Why the mount does this, and what that costs, is in
// docs/internals/encryption.md.
package crypt
