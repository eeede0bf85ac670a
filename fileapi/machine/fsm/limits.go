package fsm

// Limits of sessions and locks.
const (
	// reapEvery is how often somebody is asked to reap, in milliseconds.
	reapEvery = 5000
)

// Limits of one command or query. They bound its work.
const (
	// stepHeld is how many things one step of Reap looks at.
	stepHeld = 256
	// stepKept is how many versions of rows one step of Reap takes from a deleted snapshot.
	stepKept = 256
	// stepWaits is how many locks a search for a deadlock looks at.
	stepWaits = 1000
	// maxPieces is the most stretches that one command moves or copies.
	maxPieces = 1 << 16
	// mergeInline is the size up to which small appends are put together.
	mergeInline = 8 << 10
	// freeNow is how many chunks a removed file may have whose data is let go by
	// the command that removes it.
	freeNow = 64
)
