package intent

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/store"
)

const (
	// cleanupTime is how long a coordinator tries to release its locks. After that, others do.
	cleanupTime = 10 * time.Second
	// maxCommits is how often an attempt's commit may lack a row before the coordinator starts again.
	maxCommits = 16
)

// Do runs a command of the machine, in however many ranges its rows are. Its key must have [KeySize] bytes, and
// be the same whenever the command is sent.
func (p *Protocol) Do(ctx context.Context, call store.Call, cmd []byte) ([]byte, error) {
	reply, err := call.Send(ctx, call.Key, cmd)
	if !store.Is(err, store.KindConflict) {
		return reply, err
	}
	c := p.newCaller(ctx, call)
	defer c.close()
	var beside sync.WaitGroup
	defer beside.Wait()
	running, stop := context.WithCancel(ctx)
	defer stop()
	c.waiting = sync.OnceFunc(func() {
		beside.Go(func() { p.Waiting(running, call, cmd) })
	})
	for {
		var m missing
		if details(err, reasonMissing, &m) {
			reply, err = c.try(cmd, &m)
		}
		var l locked
		switch {
		case metLock(err, &l):
			if err := c.await(&l); err != nil {
				return nil, err
			}
		case store.ReasonOf(err) != reasonAborted:
			return reply, err
		}
		reply, err = call.Send(ctx, call.Key, cmd)
	}
}

// DoFirst runs a command that changes one row of a column in its home, before all attempts that wait to lock
// that row. It ends no intent, so it never waits for another range.
func (p *Protocol) DoFirst(ctx context.Context, call store.Call, cmd []byte, col store.Col) ([]byte, error) {
	c := &caller{ctx: ctx, p: p, call: call, request: id{0, call.Tasks.Begin()}, urgent: col}
	defer c.close()
	for {
		reply, err := call.Send(ctx, call.Key, cmd)
		var l locked
		if !metLock(err, &l) {
			return reply, err
		}
		if err := c.await(&l); err != nil {
			return nil, err
		}
	}
}

// attempt is one try to commit a command with rows of other ranges.
type attempt struct {
	*caller
	ballot
	loan
	cmd []byte

	asked  []span // the locks that it may have
	staged uint32 // how many parts it may have staged
	sent   bool   // a commit may be on its way
	timed  bool   // first was taken after the last read
}

// try makes one attempt, as a task that lasts until it has tried to release its locks.
func (c *caller) try(cmd []byte, m *missing) ([]byte, error) {
	task := c.call.Tasks.Begin()
	defer c.call.Tasks.End(task)
	a := &attempt{caller: c, cmd: cmd, ballot: ballot{holder: holder{id{c.request.began, task}, string(c.call.Key)}}}
	reply, err := a.run(m)
	a.end(err)
	return reply, err
}

func (a *attempt) run(m *missing) ([]byte, error) {
	var home described
	if err := a.ask(a.home, queryRange, &askRange{}, &home); err != nil {
		return nil, err
	}
	a.epoch = home.epoch
	for range maxCommits {
		r := &rehearsal{caller: a.caller, home: home.interval, known: &a.pages}
		if err := a.gather(r, m); err != nil {
			return nil, err
		}
		var reply []byte
		err := a.insist(func() (err error) {
			reply, err = a.commit()
			return err
		})
		if !details(err, reasonMissing, m) {
			return reply, err
		}
		if home.has(m.lo) { // the range has been split
			break
		}
	}
	return nil, aborted()
}

// gather locks and reads what the command needs, until a rehearsal needs nothing more.
func (a *attempt) gather(r *rehearsal, m *missing) error {
	for sure := []span{m.certain()}; ; sure = nil {
		needs, err := r.needed(r, func(t *Txn) {
			t.firstTime = a.first
			if a.first == 0 {
				t.firstTime = m.at
			}
			_, _ = a.p.Run(t, m.at, a.cmd)
		})
		if err != nil {
			return err
		}
		done, err := a.acquire(append(needs, sure...))
		if done || err != nil {
			return err
		}
	}
}

// acquire takes a step in locking and reading spans. It reports whether the attempt had them all before.
func (a *attempt) acquire(needs []span) (done bool, err error) {
	var locks, reads []span
	needsTime := false
	for _, s := range needs {
		switch {
		case a.p.allows(a.locks, s):
		case s.col != a.p.Unlocked || s.hi != after(s.lo):
			locks = append(locks, a.p.lockFor(s))
		case !s.write:
			needsTime = true
		case a.timed:
			locks = append(locks, s)
		default: // the write may come from comparing the row with another group's time, or with an earlier one
			return false, a.readTime()
		}
		if !s.write {
			reads = append(reads, a.pages.unknown(s)...)
		}
	}
	if len(locks)+len(reads) == 0 {
		if needsTime && a.first == 0 {
			return false, a.readTime()
		}
		return true, nil
	}
	if err := a.lock(joined(locks)); err != nil {
		return false, err
	}
	reads = append(reads, a.pages.drop(a.p.Unlocked)...)
	a.timed = false
	return false, a.fetch(&a.pages, askRows{spans: joined(reads)})
}

// readTime takes the time of the first range, with a prepare that locks nothing.
func (a *attempt) readTime() error {
	var r reached
	err := a.do(string(a.p.FirstKey), opPrepare, &prepare{holder: a.holder}, &r)
	a.first = r.at
	a.timed = true
	return err
}

// lock takes locks, range by range.
func (a *attempt) lock(locks []span) error {
	for len(locks) > 0 {
		some := locks[:head(locks, span.size)]
		var r reached
		err := a.insist(func() error {
			if err := a.do(some[0].lo, opPrepare, &prepare{a.holder, some}, &r); err != nil || len(r.conflict) == 0 {
				return err
			}
			return withWanted(store.DecodeError(r.conflict), some...)
		})
		if !store.Is(err, store.KindConflict) {
			a.asked = append(a.asked, some...)
		}
		if err != nil {
			return err
		}
		a.call.Killpoint.At("intent/prepared")
		if r.has(string(a.p.FirstKey)) {
			a.first = r.at
		}
		taken, rest := divide(some, r.interval)
		a.locks, locks = joined(append(a.locks, taken...)), append(rest, locks[len(some):]...)
	}
	return nil
}

// insist repeats a step while younger attempts are in its way. It gives way to older ones, if it has any locks.
func (a *attempt) insist(step func() error) error {
	for {
		var l locked
		err := step()
		if !metLock(err, &l) || len(a.locks) > 0 && l.id.older(a.id) {
			return err
		}
		if err := a.await(&l); err != nil {
			return err
		}
	}
}

func (a *attempt) commit() ([]byte, error) {
	x := &commit{ballot: a.ballot, first: a.staged, cmd: a.cmd}
	for part := range slices.Chunk(encode(&a.loan), messageBytes) {
		if len(part) < messageBytes && len(part)+len(a.cmd) < 3*messageBytes {
			x.rest = part
			break
		}
		a.staged++
		if err := a.do(a.home, opStage, &stage{a.ballot, a.staged - 1, part}, nil); err != nil {
			return nil, err
		}
	}
	x.end, a.sent = a.staged, true
	reply, err := a.call.Send(a.ctx, a.call.Key, message(opCommit, x))
	if err == nil {
		a.call.Killpoint.At("intent/committed")
	}
	return reply, err
}

// end releases the locks of an attempt that has ended with err. It ignores errors, because the outcome
// stands, and whoever meets the locks ends them.
func (a *attempt) end(err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(a.ctx), cleanupTime)
	defer cancel()
	c := &caller{ctx: ctx, p: a.p, call: a.call}
	switch {
	case a.staged > 0, a.sent && err != nil: // even a commit that failed may arrive once more
		_ = c.resolve(a.holder, a.asked)
	case a.sent && slices.ContainsFunc(a.locks, func(s span) bool { return s.write }): // else there is no decision
		_ = c.complete(a.holder, a.asked)
	default:
		_ = c.finish(&finish{id: a.id, unlock: true}, a.asked)
	}
}
