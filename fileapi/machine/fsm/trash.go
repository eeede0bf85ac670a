package fsm

import (
	"bytes"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// trashTimeRec says for how long what has lost its last name is kept.
//
// Format 1: u8 format | uvarint ms, 0: it is not; with bit 40 set if upgraded | uvarint when the
// trash was emptied, ms.
type trashTimeRec struct {
	keep     uint64
	emptied  store.Time
	upgraded bool // see [machine.Client.UpgradeRemovals]
}

const upgradedBit = 1 << 40

func (r *trashTimeRec) Wire(c *wire.Coder) {
	keep := r.keep
	if r.upgraded {
		keep |= upgradedBit
	}
	wire.Uvarint(c, &keep)
	r.keep = keep &^ upgradedBit
	r.upgraded = keep&upgradedBit != 0
	c.Require(r.keep <= machine.MaxTrash)
	wire.Uvarint(c, &r.emptied)
}

// expired returns the time before which what was removed goes.
func (r *trashTimeRec) expired(now store.Time) store.Time {
	if uint64(now) < r.keep {
		return r.emptied
	}
	return max(r.emptied, now-store.Time(r.keep))
}

// over reports whether what was removed at a time cannot be restored any more, though it may
// still be there.
func (r *trashTimeRec) over(at store.Time) bool { return r.keep == 0 || at < r.emptied }

func (v view) trashTime() (*trashTimeRec, error) {
	r, err := loadShared[trashTimeRec](v, machine.ColTrashTime, nil, "trash time row")
	if r == nil {
		r = &trashTimeRec{}
	}
	return r, err
}

// trashRec is a name that was removed. The row of an inode's last name keeps the inode, and has
// the suffix of LastNameRow. The rows of its other names keep nothing; see LinkRow.
//
// Format 1: u8 format | uvarint directory | name; or in an upgraded filesystem
// u8 format | u8 0 | uvarint directory | name | [machine.Circumstances].
type trashRec struct {
	dir  machine.Ino
	name string
	how  *machine.Circumstances // nil: the filesystem was not upgraded
}

func (r *trashRec) Wire(c *wire.Coder) {
	first := r.dir
	if r.how != nil {
		first = 0
	}
	wire.Uvarint(c, &first)
	if first != 0 {
		r.dir = first
		c.Str(&r.name, machine.MaxName)
		return
	}
	if r.how == nil {
		r.how = &machine.Circumstances{}
	}
	wire.Uvarint(c, &r.dir)
	c.Str(&r.name, machine.MaxName)
	r.how.Wire(c)
}

func isLinkRow(suffix []byte) bool { return len(suffix) > 16 }

// discard records in the trash, if there is one, that x has lost the name p. It keeps an inode that has no other.
func (c *change) discard(x *inode, p *place) (kept bool, err error) {
	t, err := c.trashTime()
	if err != nil || t.keep == 0 || x.Links > 0 && !t.upgraded {
		return false, err
	}
	at := c.at
	if !c.local(machine.Root) { // emptied is by the clock of another group
		at = max(at, t.emptied)
	} else if t.emptied > c.at+1 { // group time was rewound; that emptying must not take this inode
		t.emptied = c.at
		c.put(machine.ColTrashTime, machine.Root, nil, t)
	}
	r := &trashRec{dir: p.dir.Ino, name: p.name}
	if t.upgraded {
		r.how, err = c.circumstances(p, at)
		if err != nil {
			return false, err
		}
	}
	row := machine.LinkRow(at, x.Ino, r.dir, r.name)
	if x.Links == 0 {
		c.recharge(x, machine.Root)
		row = machine.LastNameRow(at, x.Ino)
	}
	c.put(machine.ColTrash, c.layout.Region(x.Ino), row, r)
	return true, nil
}

// emptyTrash gives inodes whose time in the trash is over to reapOrphans, as if they had
// been removed without one, and reports whether there were any.
func (c *change) emptyTrash() (some bool, err error) {
	t, err := c.trashTime()
	if err != nil || *t == (trashTimeRec{}) {
		return false, err
	}
	over, work := t.expired(c.at), 0
	err = c.eachIndexedHere(machine.ColTrash, nil, func(suffix, _ []byte) (bool, error) {
		at := store.Time(suffix64(suffix, 0))
		n := machine.InoOf(suffix[8:])
		if work++; at >= over || work > stepHeld {
			return true, nil
		}
		c.delete(machine.ColTrash, c.layout.Region(n), bytes.Clone(suffix))
		some = true
		if isLinkRow(suffix) {
			return false, nil
		}
		return false, c.orphan(n, at)
	})
	return some, err
}

func applySetTrash(x *machine.SetTrash, c *change) (machine.Wirer, error) {
	if x.Keep > machine.MaxTrash {
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "a trash of %d ms", x.Keep)
	}
	return nil, c.setTrash(func(t *trashTimeRec) { t.keep = x.Keep })
}

func applyEmptyTrash(_ *machine.EmptyTrash, c *change) (machine.Wirer, error) {
	return nil, c.setTrash(func(t *trashTimeRec) { t.emptied = c.at + 1 })
}

func (c *change) setTrash(f func(*trashTimeRec)) error {
	if _, err := c.filesystem(); err != nil {
		return err
	}
	t, err := c.trashTime()
	if err != nil {
		return err
	}
	f(t)
	c.put(machine.ColTrashTime, machine.Root, nil, t)
	return nil
}
