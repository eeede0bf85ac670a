package fsm

import (
	"cmp"
	"context"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// In a filesystem that was split, a step of Reap or Sweep is several commands. The root's range says what is to
// be done (survey), each range does its part (tidy), and the root's range removes what no range needs any more (conclude).

// reasonSplit is how reap and sweep ask their coordinator for that.
const reasonSplit = "split"

// orphanEpochRec orders orphans against what sessions have announced, without comparing the clocks of two groups.
// An orphan is stamped with current. Changing current reaches every range that stamps, so all orphans with an
// earlier stamp were removed before that time of the root's group.
//
// Format 1: u8 format | uvarint current, passed, ms.
type orphanEpochRec struct {
	current store.Time
	passed  store.Time // the one before it, up to which all sessions have announced
}

func (r *orphanEpochRec) Wire(c *wire.Coder) {
	wire.Uvarint(c, &r.current)
	wire.Uvarint(c, &r.passed)
}

func (v view) orphanEpoch() (*orphanEpochRec, error) {
	r, err := loadShared[orphanEpochRec](v, machine.ColOrphanEpoch, nil, "orphan epoch row")
	return cmp.Or(r, &orphanEpochRec{1, 1}), err
}

// orphan lets an inode that lost its last name at a time wait until no session can have it open unannounced.
func (c *change) orphan(n machine.Ino, at store.Time) error {
	if c.layout.Split {
		h, err := c.orphanEpoch()
		if err != nil {
			return err
		}
		at = h.current
	}
	c.put(machine.ColOrphan, c.layout.Region(n), machine.BE64(uint64(at), uint64(n)), &mark{})
	return nil
}

func applySurvey(x *machine.Survey, c *change) (machine.Wirer, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	out := &machine.ReapPlan{Now: c.at}
	if !x.Sweep || f.sessions == 0 {
		said, over, err := c.census()
		if err != nil || over != 0 {
			return &machine.ReapPlan{Session: over}, err
		}
		h, err := c.orphanEpoch()
		if err != nil {
			return nil, err
		}
		if h.current > c.at { // group time was rewound
			h = &orphanEpochRec{c.at, 1}
			c.put(machine.ColOrphanEpoch, machine.Root, nil, h)
		}
		out.Before = h.passed
		if said > h.current {
			out.Before = h.current
		}
	}
	_, gone, err := c.forgettableSnapshot(0)
	if gone != nil {
		out.Snapshot = gone.id
	}
	return out, err
}

type tidied struct {
	machine.Reaped
	waiting bool   // orphans wait for the next orphan epoch
	next    []byte // the key of the next range
}

func (t *tidied) Wire(c *wire.Coder) {
	t.Reaped.Wire(c)
	c.Bool(&t.waiting)
	c.Bytes(&t.next, machine.MaxText)
}

func applyTidy(x *machine.Tidy, c *change) (machine.Wirer, error) {
	out := &tidied{next: c.rd.RangeEnd()}
	if err := c.usable(); err != nil {
		return nil, err
	}
	var err error
	if x.Session != 0 {
		out.More, err = c.releaseHeld(x.Session)
		return out, err
	}
	if x.Before != 0 {
		if err := tidyRemovals(x, c, out); err != nil || out.More {
			return out, err
		}
	}
	if x.Snapshot == 0 {
		return out, nil
	}
	_, gone, err := c.forgettableSnapshot(x.Snapshot)
	if gone != nil && err == nil {
		out.More, err = c.passVersions(gone.id)
	}
	return out, err
}

func tidyRemovals(x *machine.Tidy, c *change, out *tidied) error {
	r, err := c.reapOrphans(x.Before)
	out.Reaped = *r
	if err != nil || out.More {
		return err
	}
	out.More, err = c.emptyTrash()
	if err != nil {
		return err
	}
	return c.eachIndexedHere(machine.ColOrphan, machine.BE64(uint64(x.Before)), func(suffix, _ []byte) (bool, error) {
		out.waiting = store.Time(suffix64(suffix, 0)) <= x.Now // a stage may end later
		return true, nil
	})
}

func applyConclude(x *machine.Conclude, c *change) (machine.Wirer, error) {
	f, err := c.filesystem()
	if err != nil {
		return nil, err
	}
	out := &machine.Reaped{More: x.Session != 0 || x.Snapshot != 0}
	if x.Session != 0 {
		held, err := c.anyIndexed(machine.ColHeld, machine.BE64(uint64(x.Session)))
		if !held {
			c.delete(machine.ColSession, machine.Root, machine.BE64(uint64(x.Session)))
		}
		return out, err
	}
	if x.Snapshot != 0 {
		first, gone, err := c.forgettableSnapshot(x.Snapshot)
		kept, kerr := c.anyIndexed(machine.ColKept, machine.BE64(uint64(x.Snapshot)))
		if err := cmp.Or(err, kerr); err != nil {
			return nil, err
		}
		if gone != nil && !kept {
			c.dropSnapshot(first, gone)
		}
	}
	h, err := c.orphanEpoch()
	if x.Waiting && x.Before == h.current {
		out.More = true
		if c.at > h.current {
			c.put(machine.ColOrphanEpoch, machine.Root, nil, &orphanEpochRec{c.at, h.current})
		}
	}
	if !out.More && x.Before != 0 {
		f.reaped, f.changed = c.at, true
	}
	return out, err
}

// reapRanges is the step of a reap or sweep in a filesystem that was split.
func reapRanges(ctx context.Context, call store.Call, sweep bool) ([]byte, error) {
	if err := protocol.Sweep(ctx, call); err != nil {
		return nil, err
	}
	c := machine.NewClient(call.Rows, call.NS)
	last := machine.Conclude{}
	sum := machine.Reaped{}
	if err := c.Do(ctx, machine.Root, machine.OpSurvey, &machine.Survey{Sweep: sweep}, &last.ReapPlan); err != nil {
		return nil, err
	}
	for t := (tidied{next: machine.Root.Key()}); len(t.next) > 0 && !machine.InoOf(t.next).Past(); { // see homeKey
		if err := c.Do(ctx, machine.InoOf(t.next), machine.OpTidy, &machine.Tidy{ReapPlan: last.ReapPlan}, &t); err != nil {
			return nil, err
		}
		sum.Inodes += t.Inodes
		sum.More = sum.More || t.More
		last.Waiting = last.Waiting || t.waiting
	}
	if !sum.More {
		var r machine.Reaped
		if err := c.Do(ctx, machine.Root, machine.OpConclude, &last, &r); err != nil {
			return nil, err
		}
		sum.More = r.More
	}
	return machine.Encode(&machine.Answer{Body: &sum}), nil
}
