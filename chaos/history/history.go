// Package history records what clients asked and were answered, and decides whether that
// is linearizable. Objects, blocks and files are all registers here: a key has one value,
// and each value is written once, so a read names the write that it saw.
//
// A change that failed is indeterminate: it may take effect at any later time, or never.
package history

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"
)

// Value stands for the bytes of one write.
type Value int64

// Values that are written are above these.
const (
	Absent  Value = 0  // no object or file, a block of zeros
	Garbled Value = -1 // bytes that nobody wrote
)

func (v Value) String() string {
	switch v {
	case Absent:
		return "nothing"
	case Garbled:
		return "bytes that no client wrote"
	}
	return fmt.Sprintf("#%d", int64(v))
}

// Kind is what an operation does.
type Kind string

// To write Absent is to delete. A Swap writes only if the key has the expected value.
const (
	Read  Kind = "read"
	Write Kind = "write"
	Swap  Kind = "swap"
)

// Op is one operation. Its times count from the beginning of the [Log].
type Op struct {
	Workload string        `json:"workload"`
	Key      int           `json:"key"`
	Client   int           `json:"client"`
	Kind     Kind          `json:"kind"`
	Value    Value         `json:"value"` // written, or read
	Expect   Value         `json:"expect,omitempty"`
	Refused  bool          `json:"refused,omitempty"` // a Swap found another value
	Error    string        `json:"error,omitempty"`
	Call     time.Duration `json:"call_ns"`
	Return   time.Duration `json:"return_ns"`
	// LongestStep is set for an operation of several calls; see [Op.Step].
	LongestStep time.Duration `json:"longest_step_ns,omitempty"`
}

// Step makes and times one of the calls of an operation that has several.
func (o *Op) Step(call func() error) error {
	began := time.Now()
	err := call()
	o.LongestStep = max(o.LongestStep, time.Since(began))
	return err
}

// Waited returns the longest time for which the client waited for one call.
func (o Op) Waited() time.Duration { return cmp.Or(o.LongestStep, o.Return-o.Call) }

// Acknowledged tells whether it is known to have stored bytes. Deletions do not count:
// they go on in a cluster that takes no writes.
func (o Op) Acknowledged() bool { return o.changes() && o.Error == "" && o.Value != Absent }

func (o Op) changes() bool { return o.Kind != Read && !o.Refused }

func (o Op) String() string {
	s := fmt.Sprintf("%.4fs to %.4fs  client %d  %s %v", o.Call.Seconds(), o.Return.Seconds(), o.Client, o.Kind, o.Value)
	if o.Kind == Swap {
		s += " for " + o.Expect.String()
	}
	if o.Refused {
		s += ": refused"
	}
	if o.Error != "" {
		s += ": outcome unknown: " + o.Error
	}
	return s
}

// Log is a history that is being made. It may be used by several goroutines.
type Log struct {
	began time.Time

	mu   sync.Mutex
	ops  []Op
	last time.Duration
}

// NewLog begins a history.
func NewLog() *Log { return &Log{began: time.Now()} }

// Now is the time since the beginning.
func (l *Log) Now() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.nowLocked()
}

// nowLocked never returns a time twice. Virtual time stands still while anything runs, and
// operations with equal times would count as concurrent.
func (l *Log) nowLocked() time.Duration {
	l.last = max(l.last+1, time.Since(l.began))
	return l.last
}

// ErrNoEffect marks a failure that certainly changed nothing. The operation is left out of the
// history, so a read of its value is illegal.
var ErrNoEffect = errors.New("the operation had no effect")

// Record calls do, which fills in the answer, and takes the operation down.
func (l *Log) Record(op Op, do func(*Op) error) Op {
	op.Call = l.Now()
	err := do(&op)
	if err != nil {
		op.Error = err.Error()
	}
	if errors.Is(err, ErrNoEffect) {
		return op
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	op.Return = l.nowLocked()
	l.ops = append(l.ops, op)
	return op
}

// Ops returns the operations that have ended, in that order. They must not be changed.
func (l *Log) Ops() []Op {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clip(l.ops)
}

// Stall returns the longest time between from and to in which no write of a workload was
// acknowledged. The operations are in the order of [Log.Ops].
func Stall(ops []Op, workload string, from, to time.Duration) (longest time.Duration) {
	for _, op := range ops {
		if op.Return > from && op.Return <= to && op.Workload == workload && op.Acknowledged() {
			longest, from = max(longest, op.Return-from), op.Return
		}
	}
	return max(longest, to-from)
}
