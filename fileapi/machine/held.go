package machine

import (
	"time"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// heldKind is what a row of colHeld is about. Numbers are stored. Notices come
// first, so that a client finds them in one place.
type heldKind uint8

const (
	heldRecall heldKind = 0 // a notice: give back the lease on the inode
	heldGrant  heldKind = 1 // a notice: a lock on the inode that was waited for is held
	heldOpen   heldKind = 2
	heldLock   heldKind = 3
	heldWait   heldKind = 4 // a lock is waited for
	heldLease  heldKind = 5
)

func heldSuffix(s SessionID, k heldKind, n Ino) []byte {
	b := append(be64(uint64(s)), byte(k))
	return append(b, n.Key()...)
}

// heldKey returns the key of a row of colHeld. Notices and waits are at the root, where they are looked for.
func (v view) heldKey(k heldKind, n Ino) Ino {
	if k <= heldGrant || k == heldWait {
		return Root
	}
	return v.layout.Region(n)
}

func (c *change) hold(s SessionID, k heldKind, n Ino) {
	c.put(colHeld, c.heldKey(k, n), heldSuffix(s, k, n), &mark{})
}

// tell leaves a notice, and has the session hear of it.
func (c *change) tell(s SessionID, k heldKind, n Ino) {
	c.hold(s, k, n)
	c.tx.Ring(store.Bell(s))
}

func (c *change) letGo(s SessionID, k heldKind, n Ino) {
	c.delete(colHeld, c.heldKey(k, n), heldSuffix(s, k, n))
}

// eachHeld calls f for what a session holds, from a kind on.
func (v view) eachHeld(s SessionID, from heldKind, f func(heldKind, Ino) (stop bool, err error)) error {
	return v.eachIndexed(colHeld, heldSuffix(s, from, 0), heldBy(s, f))
}

// eachHeldAtRoot is eachHeld for notices and waits.
func (v view) eachHeldAtRoot(s SessionID, from heldKind, f func(heldKind, Ino) (stop bool, err error)) error {
	return v.walk(colHeld, Root, heldSuffix(s, from, 0), heldBy(s, f))
}

func heldBy(s SessionID, f func(heldKind, Ino) (stop bool, err error)) visitor {
	return func(suffix, _ []byte) (bool, error) {
		if SessionID(suffix64(suffix, 0)) != s {
			return true, nil
		}
		return f(heldKind(suffix[8]), inoOf(suffix[9:]))
	}
}

// Notices are what a session is to be told.
type Notices struct {
	// Recalled are inodes whose lease others want: write back what is cached,
	// forget it, and call [Client.Yield].
	Recalled []Ino
	// Granted are inodes on which a lock that the session waited for may be held
	// now: ask for it again.
	Granted []Ino
}

func (l *Notices) none() bool { return len(l.Recalled)+len(l.Granted) == 0 }

func (l *Notices) wire(c *wire.Coder) {
	for _, inos := range []*[]Ino{&l.Recalled, &l.Granted} {
		wire.List(c, inos, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
	}
}

// askNotices reads the notices of a session that is not over.
type askNotices struct{ Session SessionID }

func (x *askNotices) wire(c *wire.Coder) { wire.Uvarint(c, &x.Session) }

func (x *askNotices) read(v view) (wirer, error) {
	if _, err := v.live(x.Session); err != nil {
		return nil, err
	}
	out := &Notices{}
	return out, v.eachHeldAtRoot(x.Session, heldRecall, func(k heldKind, n Ino) (bool, error) {
		switch k {
		case heldRecall:
			out.Recalled = append(out.Recalled, n)
		case heldGrant:
			out.Granted = append(out.Granted, n)
		default:
			return true, nil
		}
		return len(out.Recalled)+len(out.Granted) == MaxPage, nil
	})
}

// awaitNotices is that, but waits until there are any: so long the reply is empty.
type awaitNotices struct{ askNotices }

func (x *awaitNotices) read(v view) (wirer, error) {
	l, err := x.askNotices.read(v)
	if n, _ := l.(*Notices); err != nil || n.none() {
		return nil, err
	}
	return l, nil
}

// awaitLong is that, with a patience in milliseconds.
type awaitLong struct {
	awaitNotices
	Patience uint32
}

func (x *awaitLong) wire(c *wire.Coder) {
	x.awaitNotices.wire(c)
	wire.Upto(c, &x.Patience, uint32(store.MaxPatience/time.Millisecond))
}

// Waits implements [store.Waiter]: a session's number is that of its bell.
func (*Machine) Waits(q []byte) (b store.Bell, patience time.Duration) {
	c, op := open(q)
	if op != queryAwait && op != queryAwaitLong {
		return 0, 0
	}
	_, x, err := queries.Read(c, op)
	if err != nil {
		return 0, 0 // as Read will say
	}
	if long, ok := x.(*awaitLong); ok {
		return store.Bell(long.Session), time.Duration(long.Patience) * time.Millisecond
	}
	return store.Bell(x.(*awaitNotices).Session), store.Patience
}

// Announce tells which files a session has open, and which no longer. Only what
// stays open over a Renew has to be told.
type Announce struct {
	Session SessionID
	Open    []Ino
	Closed  []Ino
}

func (x *Announce) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Session)
	for _, inos := range []*[]Ino{&x.Open, &x.Closed} {
		wire.List(c, inos, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
	}
}

// Announced lists what was to be open and is gone.
type Announced struct{ Stale []Ino }

func (a *Announced) wire(c *wire.Coder) {
	wire.List(c, &a.Stale, MaxPage, func(n *Ino) { wire.Uvarint(c, n) })
}

func (x *Announce) apply(c *change) (wirer, error) {
	if err := c.alive(x.Session); err != nil {
		return nil, err
	}
	out := &Announced{}
	for _, n := range x.Open {
		_, err := c.inode(n)
		switch {
		case store.ReasonOf(err) == ReasonStale:
			out.Stale = append(out.Stale, n)
		case err != nil:
			return nil, err
		default:
			c.opened(n, x.Session)
		}
	}
	for _, n := range x.Closed {
		if err := c.closed(n, x.Session); err != nil {
			return nil, err
		}
	}
	return out, nil
}

func (c *change) opened(n Ino, s SessionID) {
	c.put(colOpen, n, be64(uint64(s)), &mark{})
	c.hold(s, heldOpen, n)
}

// closed forgets that a session has an inode open. If it was the last that kept
// it, the inode waits for its end again, and has nothing more to wait for.
func (c *change) closed(n Ino, s SessionID) error {
	c.delete(colOpen, n, be64(uint64(s)))
	c.letGo(s, heldOpen, n)
	x, err := c.inode(n)
	if store.ReasonOf(err) == ReasonStale {
		return nil
	}
	if err == nil && x.Links == 0 {
		err = c.uncount(x)
	}
	if err != nil || x.flags&flagOpen == 0 {
		return err
	}
	others, err := c.open(n, s)
	if err != nil || others {
		return err
	}
	x.flags &^= flagOpen
	x.changed = true
	c.put(colOrphan, c.layout.Region(n), be64(0, uint64(n)), &mark{})
	return nil
}

// open reports whether sessions but one have an inode open.
func (v view) open(n Ino, but SessionID) (others bool, err error) {
	err = v.walk(colOpen, n, nil, func(suffix, _ []byte) (bool, error) {
		others = SessionID(suffix64(suffix, 0)) != but
		return others, nil
	})
	return others, err
}
