// Package host serves all volumes that are used in a process: it finds out who owns a
// volume, becomes the owner if nobody is, sends requests to another owner, and takes
// the volume over when that one is gone. What a volume is, package volume knows; who may
// own it, the rows (package machine) decide.
//
// # Contract
//
//   - A [Device] reads and writes a volume wherever it is served. Its requests do not
//     fail because an owner dies, hangs, or is cut off: they wait, and are carried out
//     by the next one. They end with the volume, or with their context.
//   - A write that has returned is seen by every read that begins later, through any
//     process, over any number of takeovers; so is a flush what it promises.
//   - While the volume's metadata group has only a read quorum, reads go on without an owner and
//     see every flushed write. Writes wait, and so do reads of bytes that were written through
//     this process and not flushed.
//   - The journal of a volume whose owner has died is flushed within seconds, also if no client
//     asks for the volume, unless that could lose a write (adopt.go).
//   - The performance of the volume's type holds for all its users together.
//   - A volume that nobody here has open and nobody asks for is flushed and given up
//     after five minutes. If one other process keeps it busy, it moves there (follow.go).
//
// A [Host] decides nothing by itself that the rows could contradict: it may forget
// everything at any time.
//
// # Who owns a volume
//
// A process that has a request looks ([place.look]) at the volume's row. Nobody there,
// or itself: it opens the volume. Another process: it asks that one, which says that it
// serves the volume, that it is opening or closing it, or that it has it not. In the last
// case, and if the process is certainly gone, or silent for two seconds, it opens the
// volume by force. For a node that the cluster considers suspect or down, the wait can be
// shorter ([place.silentTooLong]).
//
// Silence counts for the process, not for requests: these may be held up by the volume's
// performance, so they are never timed, but while any waits, its owner is asked for a sign of life.
//
// An owner may answer, and not reach the rows or the journal. It says that it is stuck when
// it has carried nothing out for ten seconds. Then the volume is taken from it if whoever
// waits has reached both for ten more, all the time: what nobody reaches is no reason, and
// what has come back helps the owner too. That time doubles with each takeover, as the
// patience with silence does.
//
// One task of a place does all that, and requests wait for its end. An opening that has
// begun goes on when they leave. Two processes that open a volume at once compare and
// swap the epoch in its row; who loses asks the winner. Who opens says so when asked, and
// is left alone; if it does not succeed in a minute, it pauses, and others may try. Each
// pause is random and longer than the last, and so is the time that an opening gets.
//
// # Two owners
//
// The old owner may live and know of nothing. It cannot write: the journal's holders
// refuse its epoch once the new owner has begun to read them (invariant 13). It could read,
// though, what is written over meanwhile. So an owner answers a read only if it has proved
// its ownership behind it, or half a second before it at most, by a write or by asking the
// holders; and a new owner waits half a second before it serves, if the last one has not
// taken its leave (package file proof.go).
//
// # Requests that are sent twice
//
// A request without an answer is sent again, maybe to another owner. What it does is the
// same the second time, but it must not happen between other requests, or behind them:
//
//   - A write that was answered at the second attempt, then written over, must not come
//     back when the first attempt arrives late. If there is a new owner, the first one's
//     epoch is refused. If there is not, each attempt is of a newer session, and an owner
//     lets none in of an older one, and a newer one only when the older ones have ended
//     ([callers]).
//   - A write whose first attempt was carried out, then read, then written over by somebody
//     who did not wait for its answer, may show again for good with the second attempt.
//     Clients of a disk do not write a block while another write of it is under way, or do
//     not care which of them wins; the protocol promises no order between them.
//   - A client that is cut off may go to another process, and write there what was not
//     answered, and then something else. So who is silent while a change of his has to wait
//     for its owner is hung up on ([nbd.Late]).
//   - Snapshots and clones have a token, so that the second attempt returns what the first
//     one made.
//
// # Reservations and attachments
//
// Each request says which host its client is on, and the owner carries it out or refuses
// it by the reservations in the volume's row. A change of these is heeded when the owner
// has reloaded the row, and what was let in before has ended; an owner that does not
// answer is replaced first. So a host that was preempted writes nothing any more when
// that is answered, wherever its requests are on their way.
//
// So does one that was detached from a volume with Multi-Attach: its requests also say
// under which attachment it came. Besides, its connections are cut. The row is changed
// first, then each process reads it and cuts what it does not allow, then the owner
// reloads it. Who connects meanwhile reads the row again once his connection can be found.
//
//	the caller dies behind the row   new connections are refused, old ones go on until the
//	                                 call is repeated, or the volume has another owner
//	a process does not answer        its connections stay; the owner refuses their requests
//	the owner dies                   the next one reads the row
//
// # When something dies in between
//
//	a process with requests    they die with it; what it had sent ends at the owner
//	an owner                   who has requests takes over: claims the epoch, fences the
//	                           journal's holders, replays, waits, serves
//	  before its claim         nothing has happened
//	  behind its claim         the row names a process that is gone; the next one does the
//	                           same, and waits for whoever owned it before that
//	an owner that closes       the row names it until all is flushed; the next one replays
//	                           what is left
//	a process that frees       any other goes on; see tidy
package host
