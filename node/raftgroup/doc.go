// Package raftgroup runs many Raft groups in one process, on one Raft log and one
// Pebble for their rows. The root and the metadata state machines stand on it.
//
// # What it promises
//
//   - [Group.Propose] returns nil when the command is synced on a majority of
//     the group's voters and applied on this one. A command with a client and a
//     seq takes effect once, however often and wherever it is sent.
//   - [Group.ReadIndex] shows every command that was acknowledged before it was
//     called, by whatever replica. [Group.Read] does so with half of the voters
//     too, and [Group.ReadWitnessed] asks fewer: see docs/internals/quorum.md.
//   - Replicas' rows are equal byte for byte at equal log indexes. The state of
//     a group is its rows; mirrors in memory are rebuilt from them.
//   - Group time, which [Applier.Apply] gets, is the cluster time that the leader
//     stamped into the entry, or the time of the entry before if that is later. It
//     runs backwards only at a [Rewind], which a leader logs before any command when
//     a majority of the clocks confirms that the group is over a minute ahead.
//   - An error of [store.KindTimeout] or [store.KindCanceled] from Propose is
//     the only one after which the command may have taken effect.
//
// It never serves reads from a lease, never skips an entry it does not
// understand (the replica halts), never retries a failed fsync, and never
// answers anybody after its disk failed.
//
// # What lies where
//
// raftlog/ is the Raft log of all groups, with Raft's term and vote, a commit index
// (commits.go) and the marks of the protocols below beside the entries: see node/raftlog. It is written and
// synced before anything is acknowledged. Among its files is LIFE, which says whose
// log it is.
//
// The Pebble holds the rows, and has no log of its own: what it loses in a crash
// is in the Raft log. So a command's bytes are written once to be durable and
// once more when the rows are flushed. Keys, integers big-endian:
//
//	group u32 | 0x01              what the rows contain: index, term, group time
//	group u32 | 0x01 'c'          the membership that this log prefix ends with
//	group u32 | 0x03 client seq   replies kept for clients that may ask again
//	group u32 | col u8 | …        the applier's rows, columns from 0x02 on
//
// Beside it: RESERVE and RESERVE.compaction, space held back; install/, tables of snapshots that are
// being received. Outside of the directory: DIR.marks, the high-water marks.
//
// # What is durable when
//
// Three things are synced, all in the Raft log, and concurrent syncs share one
// fsync: entries before they are acknowledged, Raft's term and vote before they
// are told to anyone, and the marks of the protocols below.
//
// Rows become durable when Pebble flushes them. Each applied batch holds the
// rows' changes and the position (log index) that they bring the rows to, in one
// Pebble batch. Flushes keep a prefix of the order of batches, so after a crash a
// group's rows are as they were at some earlier position, and replies, membership
// and position agree with them. After a restart Raft takes that position for its
// snapshot and hands out the entries behind it again; entries at or below it are
// skipped.
//
// Cutting the log: (1) Raft takes a snapshot at index i, which writes nothing,
// and asks for the log to be cut below i, less some entries that trail; (2) the
// durable position is read from Pebble without its memtables; (3) the log is cut
// below the lesser of the two. A crash between 2 and 3, or a cut that is lost,
// leaves more of the log than needed. After 3 the rows of a restart reach up to
// the log: the durable position only grows, but in the protocols below. A log
// that begins behind the rows is refused.
//
// So that a restart takes seconds, a flush is started when flushBytes were logged
// since the last one began, and when the host closes.
//
// # Receiving a snapshot
//
// (1) The stream is written into tables under install/, each synced, then the
// directory; the first table starts with the position row. (2) A flag with the
// index and the number of tables is synced in the Raft log. (3) The group's rows
// are deleted by range, and that is flushed. (4) The tables are ingested, all at
// once, which is durable when it returns. (5) The flag is deleted, synced.
//
// A crash in 1 leaves files that the next start removes, and the old rows. After
// 2, the next start looks at the position row: if it is at the flag's index, step
// 4 was done and 5 is; otherwise 3 and 4 are done again from the tables, which
// were complete before the flag was. The replica is not started in between. The
// flush in 3 comes first because tables that outlive the deletion below them
// would mix the snapshot with rows of the past.
//
// # Comparing replicas
//
// [Group.Compare] logs an entry without commands. Each replica ends its batch there and
// keeps a Pebble snapshot. When the leader asks, it hashes the snapshot's stream on a
// goroutine of its own, and verifies the tables that overlap the group. A hash that more
// than half of the voters share is right; voters without usable rows do not count.
//
// A replica that differs or cannot read is quarantined (quarantine.go) and replaces its
// rows. Raft's own InstallSnapshot is not used, because it discards the log, and with it
// entries that the replica has acknowledged. (1) The quarantine is synced in the Raft log,
// unless the replica met the damage itself (damage.go). From then on entries are stored but not applied, so the log is not cut. (2) The stream of
// a good replica, no older than the damaged rows, is written into tables under install/.
// (3) When the log reaches their position and no reader is left, one atomic, durable step
// excises the old rows and ingests the tables. (4) Later entries are applied from the log.
// (5) The end of the quarantine is synced. A crash before 5 leaves the old rows or the new,
// either with the log that follows them, and the repair starts again at 2.
//
// # Destroying a replica
//
// (1) A flag is synced in the Raft log. (2) The rows are deleted, and that is
// flushed. (3) The group is dropped from the Raft log, flag and all, synced. A
// crash after 1 has 2 and 3 done again when the host is opened. The rows go first
// because rows without a log would be those of a replica that may vote.
//
// # A disk that misbehaves
//
// Slow: a write of the log that takes longer than Options.WriteTimeout is
// reported to Raft as failed; a leader then steps down and another is elected.
// The write may still succeed; the next one replaces what it left.
//
// Failing: the first error of a write or sync of anything but a table makes the
// host mute for good ([Options.OnFatal]): see guardFS. Nothing that was not
// synced is ever acknowledged, and a failed fsync is not tried again.
//
// Full ([Options.MinFree]): followers say so in their replies. While a majority of the
// voters has room the group goes on: a full leader hands over to one of them, also if it
// has just been elected, and as a follower takes entries until its disk fails. Otherwise
// the leader stays, full or not, and takes only commands that free space: more would use
// up the room that a majority needs to delete anything. Each full host then frees the space of
// deleted rows by itself: see reclaim.go.
//
// Forgetful: damage to the log is refused when it is opened, unless it is in the
// frame that was written last, where it looks like a write that a crash broke
// off. Then, as when the tail of the log is lost, the log looks like one that was
// never longer. So each group's last synced index and term, and its current term,
// are also kept in DIR.marks, which is written and synced at most every 200 ms and
// when the host closes. A replica whose log ends before its mark is muted: see
// mute.go. What was acknowledged within the last 200 ms before a crash is not
// covered; a crash of the machine that also loses synced data of this very window
// on a majority of the voters goes unnoticed.
//
// Wiped or replaced: servers are known to Raft as node/incarnation, and calls
// carry the incarnation they are meant for. An incarnation ends with its log: Open
// refuses to begin another one for it ([Options.Begun]), and to take a log whose LIFE
// names another. A node that lost its log comes back as an unknown server and
// receives nothing until the leader adds it as a learner ([Group.Reconcile]).
//
// Put back: an older image of the directory ends before the marks, which is why they lie
// outside of it, and its replicas are muted. A new log clears the marks before it gets its
// LIFE. An image that includes the marks looks like a node that was never newer. Nothing
// here can tell; package node does, by a handshake that precedes all calls of the host.
//
// # Who owns what
//
// hashicorp/raft runs per replica a main loop, an FSM goroutine and a snapshot
// goroutine, and on a leader two goroutines a follower. To these the package
// adds one goroutine a replica that follows leadership changes, one a host for
// housekeeping, and goroutines that exist while there is work: up to two that
// carry proposals of a group, one for each witness that confirms reads, up to two
// that send appends to a follower, one that carries heartbeats to a peer. fsm is
// owned by Raft's FSM goroutine; what others read of it is atomic. The Raft log
// and Pebble have goroutines of their own. No lock is held during disk or network
// I/O, but for stableStore's, which Raft's main loop alone contends for.
//
// # Heartbeats
//
// All groups' heartbeats to a peer leave in one call, gathered for a quarter of
// the heartbeat timeout. The receiver replies at once, so a busy disk does not
// delay them, and queues them for its main loops: see heartbeat.go. Appends of a
// follower are pipelined, two deep; calls of a fabric may overtake each other, so
// they are numbered and the receiver puts them in order.
//
// # Invariants
//
// Each write of Raft to its stores is checked first (invariants.go, checkedlog.go), and a
// replica that would break an invariant halts. docs/internals/raft.md lists the checks, and the
// faults of hashicorp/raft that this package works around.
package raftgroup
