package machine

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// In a filesystem that was split, a step of Reap or Sweep is several commands. The root's range says what is to
// be done (survey), each range does its part (tidy), and the root's range removes what no range needs any more (conclude).

// reasonSplit is how reap and sweep ask their coordinator for that.
const reasonSplit = "split"

// horizonRec orders orphans against what sessions have announced, without comparing the clocks of two groups.
// An orphan is stamped with current. Changing current reaches every range that stamps, so all orphans with an
// earlier stamp were removed before that time of the root's group.
//
// Format 1: u8 format | uvarint current, passed, ms.
type horizonRec struct {
	current store.Time
	passed  store.Time // the one before it, up to which all sessions have announced
}

func (r *horizonRec) wire(c *wire.Coder) {
	wire.Uvarint(c, &r.current)
	wire.Uvarint(c, &r.passed)
}

func (v view) horizon() (*horizonRec, error) {
	r, err := loadShared[horizonRec](v, colHorizon, nil, "horizon row")
	return cmp.Or(r, &horizonRec{1, 1}), err
}

// orphan lets an inode that lost its last name at a time wait until no session can have it open unannounced.
func (c *change) orphan(n Ino, at store.Time) error {
	if c.layout.Split {
		h, err := c.horizon()
		if err != nil {
			return err
		}
		at = h.current
	}
	c.put(colOrphan, c.layout.Region(n), be64(uint64(at), uint64(n)), &mark{})
	return nil
}

// chores are what the ranges are to remove. They stay true, however late they are done.
type chores struct {
	session  SessionID  // that is over; if there is one, the rest waits
	before   store.Time // orphans with an earlier stamp go, and the trash is emptied; 0: neither
	snapshot SnapshotID // that was deleted
	now      store.Time
}

func (h *chores) wire(c *wire.Coder) {
	wire.Uvarint(c, &h.session)
	wire.Uvarint(c, &h.before)
	wire.Uvarint(c, &h.snapshot)
	wire.Uvarint(c, &h.now)
}

// survey returns the chores of a reap, or of a sweep.
type survey struct{ sweep bool }

func (x *survey) wire(c *wire.Coder) { c.Bool(&x.sweep) }

func (x *survey) apply(c *change) (wirer, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	out := &chores{now: c.at}
	if !x.sweep || f.sessions == 0 {
		said, over, err := c.census()
		if err != nil || over != 0 {
			return &chores{session: over}, err
		}
		h, err := c.horizon()
		if err != nil {
			return nil, err
		}
		if h.current > c.at { // group time was rewound
			h = &horizonRec{c.at, 1}
			c.put(colHorizon, Root, nil, h)
		}
		if out.before = h.passed; said > h.current {
			out.before = h.current
		}
	}
	_, gone, err := c.forgettableSnapshot(0)
	if gone != nil {
		out.snapshot = gone.id
	}
	return out, err
}

// tidy takes a step of the chores in one range.
type tidy struct{ chores }

type tidied struct {
	Reaped
	waiting bool   // orphans wait for the next horizon
	next    []byte // the key of the next range
}

func (t *tidied) wire(c *wire.Coder) {
	t.Reaped.wire(c)
	c.Bool(&t.waiting)
	c.Bytes(&t.next, maxText)
}

func (x *tidy) apply(c *change) (wirer, error) {
	out := &tidied{next: c.rd.RangeEnd()}
	if err := c.usable(); err != nil {
		return nil, err
	}
	var err error
	if x.session != 0 {
		out.More, err = c.releaseHeld(x.session)
		return out, err
	}
	if x.before != 0 {
		if err := x.removals(c, out); err != nil || out.More {
			return out, err
		}
	}
	if x.snapshot == 0 {
		return out, nil
	}
	_, gone, err := c.forgettableSnapshot(x.snapshot)
	if gone != nil && err == nil {
		out.More, err = c.passVersions(gone.id)
	}
	return out, err
}

func (x *tidy) removals(c *change, out *tidied) error {
	r, err := c.reapOrphans(x.before)
	if out.Reaped = *r; err != nil || out.More {
		return err
	}
	if out.More, err = c.emptyTrash(); err != nil {
		return err
	}
	return c.eachIndexedHere(colOrphan, be64(uint64(x.before)), func(suffix, _ []byte) (bool, error) {
		out.waiting = store.Time(suffix64(suffix, 0)) <= x.now // a stage may end later
		return true, nil
	})
}

// conclude follows when no range had more to do.
type conclude struct {
	chores
	waiting bool
}

func (x *conclude) wire(c *wire.Coder) {
	x.chores.wire(c)
	c.Bool(&x.waiting)
}

func (x *conclude) apply(c *change) (wirer, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	out := &Reaped{More: x.session != 0 || x.snapshot != 0}
	if x.session != 0 {
		held, err := c.anyIndexed(colHeld, be64(uint64(x.session)))
		if !held {
			c.delete(colSession, Root, be64(uint64(x.session)))
		}
		return out, err
	}
	if x.snapshot != 0 {
		first, gone, err := c.forgettableSnapshot(x.snapshot)
		kept, kerr := c.anyIndexed(colKept, be64(uint64(x.snapshot)))
		if err := cmp.Or(err, kerr); err != nil {
			return nil, err
		}
		if gone != nil && !kept {
			c.dropSnapshot(first, gone)
		}
	}
	h, err := c.horizon()
	if x.waiting && x.before == h.current {
		if out.More = true; c.at > h.current {
			c.put(colHorizon, Root, nil, &horizonRec{c.at, h.current})
		}
	}
	if !out.More && x.before != 0 {
		f.reaped, f.changed = c.at, true
	}
	return out, err
}

// reapRanges is the step of a reap or sweep in a filesystem that was split.
func reapRanges(ctx context.Context, call store.Call, sweep bool) ([]byte, error) {
	if err := protocol.Sweep(ctx, call); err != nil {
		return nil, err
	}
	c, last, sum := NewClient(call.Rows, call.NS), conclude{}, Reaped{}
	if err := c.do(ctx, Root, opSurvey, &survey{sweep}, &last.chores); err != nil {
		return nil, err
	}
	for t := (tidied{next: Root.Key()}); len(t.next) > 0; {
		if err := c.do(ctx, inoOf(t.next), opTidy, &tidy{last.chores}, &t); err != nil {
			return nil, err
		}
		sum.Inodes, sum.More, last.waiting = sum.Inodes+t.Inodes, sum.More || t.More, last.waiting || t.waiting
	}
	if !sum.More {
		var r Reaped
		if err := c.do(ctx, Root, opConclude, &last, &r); err != nil {
			return nil, err
		}
		sum.More = r.More
	}
	return encode(&answer{body: &sum}), nil
}
