package machine

import (
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Notices are what a session is to be told.
type Notices struct {
	// Recalled are inodes whose lease others want: write back what is cached,
	// forget it, and call [Client.Yield].
	Recalled []Ino
	// Granted are inodes on which a lock that the session waited for may be held
	// now: ask for it again.
	Granted []Ino
}

func (l *Notices) None() bool { return len(l.Recalled)+len(l.Granted) == 0 }

func (l *Notices) Wire(c *wire.Coder) {
	for _, inos := range []*[]Ino{&l.Recalled, &l.Granted} {
		wire.List(c, inos, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
	}
}

// AskNotices reads the notices of a session that is not over.
type AskNotices struct{ Session SessionID }

func (x *AskNotices) Wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

// AwaitNotices is that, but waits until there are any: so long the reply is empty.
type AwaitNotices struct{ AskNotices }

// AwaitLong is that, with a patience in milliseconds.
type AwaitLong struct {
	AwaitNotices
	Patience uint32
}

func (x *AwaitLong) Wire(c *wire.Coder) {
	x.AwaitNotices.Wire(c)
	wire.Upto(c, &x.Patience, uint32(store.MaxPatience/time.Millisecond))
}

// Waits returns the event that a query waits for, and for how long: 0 if it does not wait.
func Waits(q []byte) (b store.Bell, patience time.Duration) {
	c, op := OpenMessage(q)
	if op != QueryAwait && op != QueryAwaitLong {
		return 0, 0
	}
	_, x, err := Queries.Read(c, op)
	if err != nil {
		return 0, 0 // as Read will say
	}
	if long, ok := x.(*AwaitLong); ok {
		return store.Bell(long.Session), time.Duration(long.Patience) * time.Millisecond
	}
	return store.Bell(x.(*AwaitNotices).Session), store.Patience
}

// Announce tells which files a session has open, and which no longer. Only what
// stays open over a Renew has to be told.
type Announce struct {
	Session SessionID
	Open    []Ino
	Closed  []Ino
}

func (x *Announce) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	for _, inos := range []*[]Ino{&x.Open, &x.Closed} {
		wire.List(c, inos, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
	}
}

// Announced lists what was to be open and is gone.
type Announced struct{ Stale []Ino }

func (a *Announced) Wire(c *wire.Coder) {
	wire.List(c, &a.Stale, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
}
