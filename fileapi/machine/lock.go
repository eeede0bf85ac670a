package machine

import "github.com/cairn-storage/cairn/internal/wire"

// LockKind says how a lock behaves. Numbers are stored.
type LockKind uint8

// The kinds. Flocks and the others do not know each other; POSIX and OFD locks are
// in each other's way.
const (
	LockFlock LockKind = 1 // flock: of an open file, always whole
	LockPOSIX LockKind = 2 // fcntl: of a process; those that would wait for each other are refused
	LockOFD   LockKind = 3 // fcntl: of an open file
	// LockNFS conflicts with all kinds, because NFS clients send flock as a record lock. Only [NFSLock] takes it.
	LockNFS LockKind = 4
)

// LockEnd is the end of a lock that has none.
const LockEnd = 1<<63 - 1

// Lock is an advisory lock on [Start, End] of an inode.
type Lock struct {
	Session SessionID
	Owner   uint64 // within the session: a process, or an open file
	Kind    LockKind
	Write   bool
	Start   uint64
	End     uint64 // the last byte
	PID     uint32
}

func (l *Lock) Wire(c *wire.Coder) {
	wire.Uvarint(c, &l.Session)
	wire.Uvarint(c, &l.Owner)
	wire.Upto(c, &l.Kind, LockNFS)
	c.Bool(&l.Write)
	wire.Upto(c, &l.Start, LockEnd)
	wire.Upto(c, &l.End, LockEnd)
	wire.Uvarint(c, &l.PID)
	c.Require(l.Kind >= LockFlock && l.Start <= l.End)
}

func (l *Lock) Same(o *Lock) bool {
	return l.Session == o.Session && l.Owner == o.Owner && (l.Kind == LockFlock) == (o.Kind == LockFlock)
}

func (l *Lock) Overlaps(o *Lock) bool { return l.Start <= o.End && o.Start <= l.End }

// Against reports whether two locks cannot be held at once.
func (l *Lock) Against(o *Lock) bool {
	related := (l.Kind == LockFlock) == (o.Kind == LockFlock) || l.Kind == LockNFS || o.Kind == LockNFS
	return (l.Write || o.Write) && related && !l.Same(o) && l.Overlaps(o)
}

// Reported returns the lock as a reply shows it. To a mount, a [LockNFS] is a [LockOFD].
func (l Lock) Reported() Lock {
	if l.Kind == LockNFS {
		l.Kind = LockOFD
	}
	return l
}

// SetLock takes a lock, changes what the owner has in its place, or gives it back.
// It may be repeated: a lock that is held already is granted again.
type SetLock struct {
	Ino  Ino
	Lock Lock
	// Unlock gives the stretch back.
	Unlock bool
	// Wait joins the queue if the lock cannot be had. A notice tells when to ask
	// again. With Unlock it leaves the queue instead: see [Locked.Left].
	Wait bool
}

func (x *SetLock) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	x.Lock.Wire(c)
	c.Bool(&x.Unlock)
	c.Bool(&x.Wait)
	c.Require(x.Lock.Kind != LockNFS)
}

// Locked is what a SetLock returns.
type Locked struct {
	Granted bool
	Holder  Lock // of a lock that is in the way, if it was not granted
	// Left says that the owner waited for the lock and does not any more. If he had
	// been granted it meanwhile, he has it, and Left is false.
	Left bool
}

func (l *Locked) Wire(c *wire.Coder) {
	c.Bool(&l.Granted)
	c.Bool(&l.Left)
	if !l.Granted && !l.Left {
		l.Holder.Wire(c)
	}
}

// AskLock looks for a lock that is in the way of one, that of the lowest bytes: fcntl's
// F_GETLK.
type AskLock struct {
	Ino  Ino
	Lock Lock
}

func (x *AskLock) Wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Ino)
	x.Lock.Wire(c)
}
