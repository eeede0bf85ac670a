// Package handover lets a process go on with what another one does, on the same machine and as
// the same user. It passes a file and a state, so that one of the two goes on and never both.
//
// The old process listens, and the new one dials. They may send each other messages for as long
// as they like, while the old one works. Then it stops, and they do this:
//
//	old: [Conn.Give]                  new: [Conn.Take], then [Conn.Confirm]
//	sends the file and the state
//	                                  makes of them what it needs, and says that it can go on
//	decides that it may, and says so
//	ends                              goes on
//
// What may happen meanwhile, to a process that dies or to one that hangs:
//
//	who                               who goes on
//	new, before it has said so        old, at once or after 5 seconds
//	new, after that                   old, or nobody if that had decided
//	old, before it has decided        nobody: Confirm fails
//	old, after that                   new
//
// The old process alone decides, once, and what it has sent cannot be lost: both ends are in one
// kernel. A process of another user is not spoken to.
//
// # After a crash
//
// A process that dies can give nothing. So a [Worker] leaves a [Checkpoint] with its parent, a
// [Supervisor], in advance: the file, the state that does not change, and a [StateTable] in which it
// records the state that does. A worker that ends with a checkpoint in place has crashed, and the
// next one gets it. A worker withdraws its checkpoint before it ends or calls Give.
//
// Mounts and mapped volumes both run this way, and [Detach] puts their supervisor in the background.
package handover
