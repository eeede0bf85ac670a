// Package clock gives a node the cluster time: the time that most voters of the root
// group have. The node stamps Raft entries, dates blobs and decides expiry by it, so one
// wrong system clock changes nothing that is stored.
//
// # Agreement
//
// Every second a node reads the system clocks of a panel: the root group's voters,
// padded with other nodes to three. Only the readings of one round are compared.
//
//   - If a majority of the panel agrees with this node's system clock, that clock is the
//     cluster time.
//   - Otherwise the cluster time runs on the monotonic clock. It is moved forward only as
//     far as a majority of the panel is ahead, and back only as far as a majority is
//     behind. With three clocks that is their median; with two that differ it does not
//     move. So it follows when all clocks step, and ignores a minority.
//   - Without a majority it keeps running on the monotonic clock.
//
// # Steps
//
// Each call compares the system clock with the monotonic clock. From the instant of a
// step, in either direction, the system clock is not used until a round has judged it.
// [Clock.Now] never waits for that round. [Clock.Stamp] and [Clock.Settled] do, briefly,
// so that the first write after all clocks moved has the new time.
//
// # Starting
//
// Nothing is stored. A node that starts has no cluster time, and stamps nothing, until a
// majority has answered or a peer has passed its own on. If all nodes start together and
// the only clocks that answer disagree, nothing says which is right. The node then takes
// the earlier one, which expires nothing early, unless its Raft groups have already been
// later than that. This guess is made again in every round and is never passed on.
package clock
