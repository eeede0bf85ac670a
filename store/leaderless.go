package store

// Leaderless reports whether a query is answered by a group that has only a read quorum. No command
// can run then, so a state machine should not reject the query in favour of one.
func Leaderless(r Reader) bool {
	l, ok := r.(interface{ Leaderless() bool })
	return ok && l.Leaderless()
}
