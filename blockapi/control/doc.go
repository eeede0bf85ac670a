// Package control is what users do with volumes and snapshots, apart from reading
// and writing them: the operations that the EC2 API, the EBS direct APIs and the
// admin API have in common. Rules of volumes and snapshots are kept by the rows'
// commands (package machine); this package adds whose things are, and keeps rows,
// registry (package catalog) and running volumes ([Host]) in step.
//
// # Contract
//
// Every operation takes who asks for it: an account's canonical id, which this package calls
// a user, or [Operator].
// What is not his and not shared with him does not exist for him. Errors are
// [store.Error]s with the reasons of package machine, and an operation that is
// refused has changed nothing. After [store.KindTimeout], or the context's own error,
// the outcome is unknown; a token makes it safe to ask again.
//
// On a nil error the effect is durable.
//
// # When something dies in between
//
// Some operations are several commands. The first one decides, what follows can be
// repeated, and [Service.Tidy] does so:
//
//	Modify     the command that begins it · the volume's host makes it hold
//	Archive,   the command that begins it · the copy, of which the last flush changes the
//	Restore    tier
//	Copy       the family · the source is held · what is copied to it is made · the copy,
//	           of which the last flush completes it · the source is let go
//	Create     see package catalog
//	Delete     the host flushes and lets go, which any later use undoes · the
//	           command · the name and the family are freed when they are wanted, or
//	           by Tidy
//
// A copy goes on blob by blob, in whichever process: what is flushed says how far it is
// ([machine.StartCopy]). Two that work at one copy harm nobody, and one of them leaves it.
// So a process copies what it was asked for, and Tidy finds what a dead one left.
//
// Tidy also ends what has a time to end (stays in the recycle bin, temporary
// restores, snapshots that somebody began to put blocks into and left) and takes the
// snapshots that are scheduled. Every process runs [Service.Run], which copies, and does
// this for a family after its changes and at its due times.
package control
