package iam

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/store"
)

// ReasonGuesses marks the refusal of a key that has had too many invalid signatures.
const ReasonGuesses = "guesses"

const (
	// freeGuesses is how many wrong signatures an access key may have at a process before they are
	// slowed. One is forgiven every second.
	freeGuesses = 100
	guessDelay  = 200 * time.Millisecond
	// maxDelayed bounds the refusals that wait, since each holds a place among the requests.
	maxDelayed = 16
	// strongSecret is the length of the secrets that Cairn makes, which have 240 random bits.
	strongSecret = 40
)

// guessing is the wrong signatures that a process has seen.
type guessing struct {
	keys    sync.Map // *rate.Limiter by the id of a long-term key
	delayed atomic.Int32
}

// Attempt runs verify, which checks a signature with the secret of who, and slows those who guess.
//
// Once a key has had too many wrong signatures, their refusals come late. A right one is not
// hindered, or whoever knows the id of a key could lock its holder out. But a short secret, which a
// person has chosen, could be found: one signature a second is looked at for such a key, and all
// others, right or wrong, get [store.KindUnavailable].
func (s *Service) Attempt(ctx context.Context, who *Identity, verify func() error) error {
	if who.Session != nil { // its token cannot be guessed, and is needed
		return verify()
	}
	g := &s.guessing
	if len(who.Secret) < strongSecret {
		if l, ok := g.keys.Load(who.AccessKey); ok && l.(*rate.Limiter).Tokens() < 1 {
			return &store.Error{Op: "authenticate", Kind: store.KindUnavailable, Reason: ReasonGuesses, Resource: who.AccessKey, Hint: "too many requests had invalid signatures; try again later, or use a key from `cairn iam key add`"}
		}
	}
	err := verify()
	if err != nil {
		l, _ := g.keys.LoadOrStore(who.AccessKey, rate.NewLimiter(1, freeGuesses))
		if !l.(*rate.Limiter).Allow() {
			g.delay(ctx)
		}
	}
	return err
}

func (g *guessing) delay(ctx context.Context) {
	defer g.delayed.Add(-1)
	if g.delayed.Add(1) <= maxDelayed {
		retry.Sleep(ctx, guessDelay)
	}
}
