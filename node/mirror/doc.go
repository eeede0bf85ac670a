// Package mirror keeps a second copy of a node's metadata on one of its data disks. A cluster with
// one voter then survives the loss of the device that holds the node's directory.
//
// [FS] passes every change to the directory and to the mirror, and a sync returns when both are
// durable. After any crash the mirror is therefore a state from which the metadata can be opened.
//
// # Files
//
//	DISK/metadata/GENERATION/  the mirror: the metadata files, and the node's identity encrypted
//	DISK/metadata/pointer      on every disk: which generation is exact, if any
//
// The key of the identity is in the pointers of the other devices, so no single data disk reveals
// the cluster key.
//
// # Crashes
//
// A generation is complete and synced before a pointer names it, and the pointer with the highest
// sequence number counts. Before the first change that the mirror misses is acknowledged, the
// pointers say that no generation is exact, or the generation has lost its identity. So [Find] never
// returns an old state. A pointer that cannot be read for lack of descriptors is an error, not absent.
// Of three or more disks, two must store such a revocation, and the caller of [Find] must pass all
// but one. Drained disks count for neither. If the mirror cannot be revoked, every sync fails from then on.
//
// A generation of an earlier process is deleted only if it is known to hold nothing that the
// directory lacks; see [FS.Protect].
//
// # Disks that hang
//
// A change waits ten seconds for the mirror, which is then revoked by the pointers of the other
// disks. That also replaces its key. A disk that hangs is not waited for again, and gets no mirror.
// The operations that it holds up may complete at any later time: they change a generation that no
// pointer names, or write a pointer, which never replaces a newer one. If it returns after a crash
// with its old generation and pointer, that pointer has a lower number than the others, and no key.
//
// A disk that has failed or is not open has no probe. It holds neither the mirror nor a key that is
// counted on, and has one second to take a pointer. No wait for any disk is without a limit.
package mirror
