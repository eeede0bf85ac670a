package mount

import (
	"slices"
	"time"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
)

// A directory whose leases were recalled gets none for a while, and for longer each time.
const (
	firstRest = time.Second
	maxRest   = 5 * time.Minute
)

// rest is when a directory may have leases again, and how long it could not.
type rest struct {
	until   time.Time
	pause   time.Duration
	backoff retry.Backoff
}

func (l *leases) restsLocked(n machine.Ino) bool {
	r := l.rests[n.Home()]
	return r != nil && time.Now().Before(r.until)
}

func (l *leases) restLocked(home machine.Ino) {
	r := l.rests[home]
	if r == nil {
		r = &rest{backoff: retry.Exponential(firstRest, maxRest)}
		l.rests[home] = r
	}
	r.pause = r.backoff.Next()
	r.until = time.Now().Add(r.pause)
}

// any reports whether there are leases to be heard of, or to be asked for.
func (l *leases) any() bool {
	l.Lock()
	defer l.Unlock()
	return len(l.known)+len(l.wanted)+len(l.unreturned) > 0 || l.unlisted
}

// unlist notes that the session may have any lease. The mount listens for recalls until it ends.
func (l *leases) unlist() {
	l.Lock()
	defer l.Unlock()
	l.unlisted = true
	l.fs.listener.wake()
}

// returnLaterLocked notes a lease that the session may still have on an inode that is not known any
// more. The mount listens for its recall until the next sweep has given it back.
func (l *leases) returnLaterLocked(n machine.Ino) {
	l.unreturned[n] = struct{}{}
	if len(l.unreturned) == 1 {
		l.fs.listener.wake()
	}
}

func (l *leases) returnLater(inos []machine.Ino) {
	l.Lock()
	defer l.Unlock()
	for _, n := range inos {
		l.returnLaterLocked(n)
	}
}

// takeUnreturnedLocked adds the leases of returnLaterLocked, except those that were asked for again.
func (l *leases) takeUnreturnedLocked(d *dropped) {
	for n := range l.unreturned {
		if l.known[n] == nil {
			d.all = append(d.all, n)
		}
	}
	clear(l.unreturned)
}

// hear notes that all recalls until then have been followed.
func (l *leases) hear(until time.Time) {
	l.Lock()
	defer l.Unlock()
	l.heard = until
}

// dropped are inodes of which nothing is known any more, and whose leases are to be given
// back. Before that the kernel has to forget what it was shown.
type dropped struct{ all, shown []machine.Ino }

// recall forgets inodes that others want to change, and their neighbours in the directory,
// which will be wanted next.
func (l *leases) recall(wanted []machine.Ino) (d dropped) {
	l.Lock()
	defer l.Unlock()
	homes := make(map[machine.Ino]bool)
	for _, n := range wanted {
		if l.known[n] == nil {
			l.touchLocked(n)
			d.all = append(d.all, n)
		}
		if h := n.Home(); !homes[h] {
			homes[h] = true
			l.restLocked(h)
		}
	}
	l.dropLocked(&d, func(n machine.Ino, _ *known) bool { return homes[n.Home()] })
	return d
}

// discard empties the inode cache, which has an operation in it that failed. The session keeps its
// leases, so they stay listed until the listener has given them back. With forGood, no directory is
// delegated again.
func (l *leases) discard(forGood bool) {
	l.Lock()
	defer l.Unlock()
	for n, k := range l.known {
		k.gone = true
		if k.shown {
			l.fs.changes.add(Change{Ino: n})
		}
		if k.home == nil {
			l.known[n] = &known{stale: true, shown: k.shown}
		} else {
			delete(l.known, n)
		}
	}
	l.stale, l.confined, l.forgot = true, l.confined || forGood, l.fs.behind.count()
	l.fs.listener.wake()
}

// discarded returns the leases that discard has left to be given back, and the unreturned ones if
// they fill a command.
func (l *leases) discarded() (d dropped) {
	l.Lock()
	defer l.Unlock()
	if len(l.unreturned) >= machine.MaxPage {
		l.takeUnreturnedLocked(&d)
	}
	if l.stale {
		l.stale = false
		l.dropLocked(&d, func(_ machine.Ino, k *known) bool { return k.stale })
	}
	return d
}

// sweep forgets inodes that were not used since the last one.
func (l *leases) sweep() (d dropped) {
	l.Lock()
	defer l.Unlock()
	for h, r := range l.rests {
		if time.Since(r.until) > 2*r.pause {
			delete(l.rests, h)
		}
	}
	l.takeUnreturnedLocked(&d)
	l.dropLocked(&d, func(_ machine.Ino, k *known) bool { return k.used <= l.swept })
	l.swept = l.uses
	return d
}

// evict forgets the least recently used quarter of the inodes if there are many, so that who goes
// through a large tree gets leases to its end. What is lent stays: all below it would go along.
func (l *leases) evict() (d dropped) {
	l.Lock()
	defer l.Unlock()
	if len(l.known) < crowded {
		return d
	}
	uses := make([]uint64, 0, len(l.known))
	for _, k := range l.known {
		uses = append(uses, k.used)
	}
	slices.Sort(uses)
	l.dropLocked(&d, func(_ machine.Ino, k *known) bool { return k.used < uses[len(uses)/4] && !k.lent })
	return d
}

func (l *leases) dropLocked(d *dropped, which func(machine.Ino, *known) bool) {
	drop := func(n machine.Ino, k *known) {
		if l.removeLocked(n); k.home == nil {
			d.all = append(d.all, n)
		}
		if k.shown {
			d.shown = append(d.shown, n)
		}
	}
	for n, k := range l.known {
		if which(n, k) {
			drop(n, k)
		}
	}
	for n, k := range l.known { // what was made in those that were lent
		if k.home != nil && !k.alone() {
			drop(n, k)
		}
	}
}

// batch returns inodes on which leases are to be asked for. What this mount changes from now
// on is not overwritten by what the machine says of them then.
func (l *leases) batch(s machine.SessionID) (all []ticket) {
	l.Lock()
	defer l.Unlock()
	if !l.urgent && time.Since(l.batched) < batchEvery {
		return nil
	}
	l.batched = time.Now()
	for n := range l.wanted {
		if len(all) == machine.MaxLeases {
			return all
		}
		delete(l.wanted, n)
		if s == l.doubted || l.restsLocked(n) || l.known[n] != nil {
			continue
		}
		k := &known{used: l.useLocked(), blind: l.busy[n] > 0}
		l.known[n] = k
		all = append(all, ticket{l, n, k, k.changes})
	}
	l.urgent = false
	return all
}

// grant notes the leases that were granted, of those asked for.
func (l *leases) grant(asked []ticket, r *machine.Leased) {
	l.Lock()
	defer l.Unlock()
	granted := make(map[machine.Ino]*machine.Attr, len(r.Granted))
	served := make(map[machine.Ino]bool) // directories: of a listing, the first may be removed by now
	for i := range r.Granted {
		a := &r.Granted[i]
		granted[a.Ino], served[a.Ino.Home()] = a, true
	}
	for _, t := range asked {
		a := granted[t.n]
		switch {
		case l.known[t.n] != t.k: // there is another session
		case a == nil: // it is gone, or too many have one
			l.removeLocked(t.n)
			if home := t.n.Home(); !served[home] && !l.restsLocked(home) {
				first := l.rests[home] == nil
				if l.restLocked(home); first && t.n == home { // it may be delegated, which the first look at it ends
					l.rests[home].until = time.Now()
				}
			}
		default:
			t.k.granted = true
			if t.validLocked() {
				t.k.is(a)
				t.k.whole = a.Type == machine.TypeDir && a.Size == 0
			}
		}
	}
}
