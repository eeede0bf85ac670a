package wal

import (
	"context"
	"sync"
	"time"

	"github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/internal/retry"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// Config is what a log needs.
type Config struct {
	Journals store.Journals
	Rows     *machine.Client
	Family   store.NS
	Branch   machine.Branch
	Epoch    uint64    // of the owner's claim
	Key      *xgcm.Key // the volume's data key; nil: it is not encrypted

	// Urge asks for a flush of the volume soon: records are to be durable, and
	// their holders cannot make them so. It must not block.
	Urge func()
	// Lost is told once that another owner has the volume. It must not block.
	Lost func(error)
	// Task learns whether segments can be registered, sealed and trimmed.
	Task retry.Task
	// Spread, if set, is told when [Log.Spread] has grown. It must not block.
	Spread func()
}

func (c *Config) log() store.Log { return store.Log{NS: c.Family, Num: uint32(c.Branch)} }

// Log is the log of a volume that this process owns.
type Log struct {
	cfg    Config
	ctx    context.Context // of all that runs in the background
	cancel context.CancelFunc
	tasks  sync.WaitGroup
	calls  sync.WaitGroup // to holders
	chores chan struct{}  // wakes keep
	sealer *sealer        // nil: the volume is not encrypted

	mu struct {
		sync.Mutex
		err     error       // why the log has ended
		last    machine.LSN // given to a record
		end     int64       // bytes of all records up to last
		queue   queue
		acked   machine.LSN // on enough holders, or flushed
		durable machine.LSN // on enough holders' disks, or flushed
		flushed machine.LSN
		moved   time.Time // when acked or durable did
		acking  waiters
		syncing waiters
		early   earlySync

		spread     machine.LSN // see spread.go
		certain    machine.LSN // see certain.go
		certified  time.Time   // when certain moved, or somebody began to wait for it
		certifying waiters

		segments []*segment // up to the present one, which is the last; flushed ones go
		spares   []spare    // registered and not begun
		number   uint32     // of the last registered one
		holders  map[uint32]*holder
		owed     map[uint32]uint32 // holders that have yet to drop segments, and up to which
		watched  bool              // watch runs
		noRoom   bool              // for another segment
	}
}

// Open returns the log of a volume whose older segments were recovered. It takes
// records at once; they are acknowledged when the first segments are registered.
func Open(cfg Config, r *Recovered) *Log {
	l := &Log{cfg: cfg, chores: make(chan struct{}, 1), sealer: cfg.newSealer()}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.mu.holders = make(map[uint32]*holder)
	l.mu.owed = make(map[uint32]uint32)
	l.mu.last, l.mu.acked, l.mu.durable, l.mu.flushed = r.End, r.End, r.durable, r.flushed
	l.mu.number, l.mu.certain, l.mu.spread = r.number, r.End, r.End
	for _, s := range r.segments {
		l.mu.segments = append(l.mu.segments, &segment{Segment: cfg.segment(s.Number, 0), end: s.End, sealed: true, holders: s.Holders})
	}
	if r.durable < r.End {
		cfg.Urge()
	}
	l.wakeLocked()
	l.tasks.Go(l.keep)
	return l
}

// Append gives the records of a write their LSNs and puts them in the log. It
// returns the last one's LSN; [Log.Wait] sends them. The caller decides the order
// of writes by the order of its calls.
func (l *Log) Append(r *Record) (machine.LSN, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.mu.err != nil {
		return 0, l.mu.err
	}
	for ; r != nil; r = r.Next {
		l.mu.last++
		l.mu.end += r.Size()
		r.LSN, r.end = l.mu.last, l.mu.end
		if l.sealer == nil {
			l.mu.queue.push(r)
			continue
		}
		sealed := l.sealer.cover(r)
		l.mu.queue.push(sealed)
		sealed.Release()
	}
	return l.mu.last, nil
}

// Wait returns when all records up to lsn are on two holders, or on all if there
// are fewer; if durable, on their disks. What is flushed counts as both. After an
// error of ctx, they may be or come there all the same.
func (l *Log) Wait(ctx context.Context, lsn machine.LSN, durable bool) error {
	l.mu.Lock()
	l.mu.early.note(lsn, durable, !l.mu.syncing.empty())
	l.sendLocked() // even if two busy holders have taken the record already: the third may be idle
	list, reached := &l.mu.acking, l.mu.acked
	if durable {
		list, reached = &l.mu.syncing, l.mu.durable
	}
	if reached >= lsn || l.mu.err != nil {
		defer l.mu.Unlock()
		return l.mu.err
	}
	w := list.add(lsn)
	if l.starvedLocked() {
		l.cfg.Urge()
	}
	l.syncLocked()
	l.watchLocked() // even if all replicas are dropped and nothing is sent: their holders may be back
	l.mu.Unlock()
	return list.wait(ctx, w)
}

// Last returns the LSN of the last record, and Acked that of the last one that
// Wait returns for at once.
func (l *Log) Last() machine.LSN {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mu.last
}

// Acked is described at [Log.Last].
func (l *Log) Acked() machine.LSN {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.mu.acked
}

// Flushed tells that all records up to lsn are in the volume's rows.
func (l *Log) Flushed(lsn machine.LSN) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.flushed = max(l.mu.flushed, lsn)
	l.advanceLocked()
	l.wakeLocked()
}

// Fail ends the log: nothing is acknowledged any more, and who waits gets err.
func (l *Log) Fail(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.failLocked(err)
}

func (l *Log) failLocked(err error) {
	if l.mu.err == nil {
		l.mu.err = err
		l.mu.acking.wake(maxLSN, err)
		l.mu.syncing.wake(maxLSN, err)
		l.mu.certifying.wake(maxLSN, err)
		l.cancel()
	}
}

// lostLocked ends the log because there is a newer owner.
func (l *Log) lostLocked(cause error) {
	if l.mu.err == nil {
		err := lost(&l.cfg, cause)
		l.failLocked(err)
		l.cfg.Lost(err)
	}
}

// lost is the error of a volume that another owner has.
func lost(cfg *Config, cause error) error {
	return &store.Error{
		Op: "write to journal", Kind: store.KindPrecondition, Reason: machine.ReasonEpoch, Resource: cfg.Branch.String(),
		Err: cause, Hint: "another owner has taken over; send the request there",
	}
}

// Stop returns when nothing runs in the background any more and the records are let
// go. The log must have ended with [Log.Fail]. It does not wait for ever for a disk that
// hangs: such a call keeps its records until it returns.
func (l *Log) Stop() {
	l.tasks.Wait()
	l.settle(hungAfter)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.mu.queue.trim(maxLSN)
}

// settle waits for calls to holders, but not for one that hangs.
func (l *Log) settle(limit time.Duration) {
	ended := make(chan struct{})
	go func() {
		l.calls.Wait()
		close(ended)
	}()
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-ended:
	case <-t.C:
	}
}

// Stuck reports whether writers have waited for long and none was answered.
func (l *Log) Stuck() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return !l.mu.acking.empty() && late(l.mu.moved, hungAfter)
}

// Holders returns who gets the records now.
func (l *Log) Holders() (out []uint32) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s := l.presentLocked(); s != nil {
		for _, r := range s.replicas {
			if !r.dropped {
				out = append(out, r.holder.id)
			}
		}
	}
	return out
}

// wakeLocked makes keep look for work.
func (l *Log) wakeLocked() {
	select {
	case l.chores <- struct{}{}:
	default:
	}
}
