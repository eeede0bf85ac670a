package host

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/volume"
	"github.com/cairn-storage/cairn/internal/rollcall"
	"github.com/cairn-storage/cairn/store"
)

const (
	// patience is how long an owner may be silent before the volume is taken from it.
	// It is doubled, up to maxPatience, for each time that this process did so in the
	// last while: processes that are only slow must not take a volume from each other
	// for ever.
	patience    = 2 * time.Second
	maxPatience = 16 * time.Second
	lastWhile   = 10 * time.Minute

	// deadTime is patience with an owner at whose address nobody listens. It is
	// enough for a network that was only reordered, and a process that is not there
	// does not come back under its name.
	deadTime = 200 * time.Millisecond
	// stuckAfter is how long an owner may carry nothing out before it says that it is
	// stuck. Others are stuckPatience times as patient with it then as with a silent one: if
	// what it cannot reach comes back, it goes on by itself.
	stuckAfter    = 10 * time.Second
	stuckPatience = 5
	// reachTimeout is what it may take to reach what an owner does not.
	reachTimeout = 2 * time.Second

	// maxGap is how far apart two notes may be and still speak of one silence: a
	// search waits that long where the volume's metadata has lost its leader too.
	maxGap = 4 * time.Second
)

// silence is how long the owner of a volume has not answered. Whoever asked in vain
// notes it: the search, and those who wait for requests.
type silence struct {
	mu    sync.Mutex
	owner string
	since time.Time
	last  time.Time // when it was noted last

	patience time.Duration
	taken    time.Time // when the volume was last taken from a silent owner
}

// reasonStuck marks an owner that answers and gets nowhere.
const reasonStuck = "stuck"

// ask asks the owner whether it serves the volume. If it is stuck and this process would
// not be, that is an error, as if it had not answered. If nobody reaches the rows or the
// journal, the volume stays where it is.
func (p *place) ask(owner string) (*state, error) {
	st, err := p.host.ask(p.host.life, owner, p.id)
	if err != nil || !st.Stuck {
		return st, err
	}
	ctx, cancel := context.WithTimeout(p.host.life, reachTimeout)
	defer cancel()
	if volume.Reach(ctx, p.host.volumes, p.id.Family, p.id.Branch, st.Epoch) != nil {
		return st, nil
	}
	return nil, &store.Error{Op: "ask owner", Kind: store.KindUnavailable, Reason: reasonStuck, Resource: owner}
}

// silentTooLong is [silence.long], but one unanswered call is enough if the cluster considers the
// owner's node suspect or down. After a recent takeover, the doubled patience still applies.
func (p *place) silentTooLong(owner string, err error) bool {
	if p.silence.long(owner, err) {
		return true
	}
	return store.ReasonOf(err) != reasonStuck && rollcall.SilentNow(p.host.peers, owner) && !p.silence.doubled()
}

// long notes that the owner does not answer, with the error that says so, and
// reports whether that has been so for too long. Nobody knows what was between two
// notes far apart.
func (s *silence) long(owner string, err error) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	if s.owner != owner || now.Sub(s.last) > maxGap {
		s.owner, s.since = owner, now
	}
	s.last = now
	switch store.ReasonOf(err) {
	case store.ReasonRefused:
		return now.Sub(s.since) >= deadTime
	case reasonStuck:
		return now.Sub(s.since) >= stuckPatience*s.patienceLocked(now)
	}
	return now.Sub(s.since) >= s.patienceLocked(now)
}

func (s *silence) patienceLocked(now time.Time) time.Duration {
	if now.Sub(s.taken) > lastWhile {
		return patience
	}
	return s.patience
}

// doubled reports whether a recent takeover has raised the patience.
func (s *silence) doubled() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.patienceLocked(time.Now()) > patience
}

// end notes that the owner answers.
func (s *silence) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.owner = ""
}

// acted notes that the volume was taken from a silent owner.
func (s *silence) acted() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	s.patience = min(2*s.patienceLocked(now), maxPatience)
	s.taken = now
}
