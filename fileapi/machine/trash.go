package machine

import (
	"bytes"
	"context"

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
	upgraded bool // see [Client.UpgradeRemovals]
}

const upgradedBit = 1 << 40

func (r *trashTimeRec) wire(c *wire.Coder) {
	keep := r.keep
	if r.upgraded {
		keep |= upgradedBit
	}
	wire.Uvarint(c, &keep)
	r.keep = keep &^ upgradedBit
	r.upgraded = keep&upgradedBit != 0
	c.Require(r.keep <= MaxTrash)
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
	r, err := loadShared[trashTimeRec](v, colTrashTime, nil, "trash time row")
	if r == nil {
		r = &trashTimeRec{}
	}
	return r, err
}

// trashRec is a name that was removed. The row of an inode's last name keeps the inode, and has
// the suffix of lastNameRow. The rows of its other names keep nothing; see linkRow.
//
// Format 1: u8 format | uvarint directory | name; or in an upgraded filesystem
// u8 format | u8 0 | uvarint directory | name | [Circumstances].
type trashRec struct {
	dir  Ino
	name string
	how  *Circumstances // nil: the filesystem was not upgraded
}

func (r *trashRec) wire(c *wire.Coder) {
	first := r.dir
	if r.how != nil {
		first = 0
	}
	wire.Uvarint(c, &first)
	if first != 0 {
		r.dir = first
		c.Str(&r.name, MaxName)
		return
	}
	if r.how == nil {
		r.how = &Circumstances{}
	}
	wire.Uvarint(c, &r.dir)
	c.Str(&r.name, MaxName)
	r.how.wire(c)
}

func lastNameRow(at store.Time, n Ino) []byte { return be64(uint64(at), uint64(n)) }

func linkRow(at store.Time, n, dir Ino, name string) []byte {
	return append(be64(uint64(at), uint64(n), uint64(dir)), name...)
}

func isLinkRow(suffix []byte) bool { return len(suffix) > 16 }

// discard records in the trash, if there is one, that x has lost the name p. It keeps an inode that has no other.
func (c *change) discard(x *inode, p *place) (kept bool, err error) {
	t, err := c.trashTime()
	if err != nil || t.keep == 0 || x.Links > 0 && !t.upgraded {
		return false, err
	}
	at := c.at
	if !c.local(Root) { // emptied is by the clock of another group
		at = max(at, t.emptied)
	} else if t.emptied > c.at+1 { // group time was rewound; that emptying must not take this inode
		t.emptied = c.at
		c.put(colTrashTime, Root, nil, t)
	}
	r := &trashRec{dir: p.dir.Ino, name: p.name}
	if t.upgraded {
		r.how, err = c.circumstances(p, at)
		if err != nil {
			return false, err
		}
	}
	row := linkRow(at, x.Ino, r.dir, r.name)
	if x.Links == 0 {
		c.recharge(x, Root)
		row = lastNameRow(at, x.Ino)
	}
	c.put(colTrash, c.layout.Region(x.Ino), row, r)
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
	err = c.eachIndexedHere(colTrash, nil, func(suffix, _ []byte) (bool, error) {
		at, n := store.Time(suffix64(suffix, 0)), inoOf(suffix[8:])
		if work++; at >= over || work > stepHeld {
			return true, nil
		}
		c.delete(colTrash, c.layout.Region(n), bytes.Clone(suffix))
		some = true
		if isLinkRow(suffix) {
			return false, nil
		}
		return false, c.orphan(n, at)
	})
	return some, err
}

// SetTrash has removed inodes kept for a while, in which they can be restored. If it is made
// shorter, that is true for what was removed before too.
type SetTrash struct{ Keep uint64 } // milliseconds; 0: not at all

func (x *SetTrash) wire(c *wire.Coder) { wire.Uvarint(c, &x.Keep) }

func (x *SetTrash) apply(c *change) (wirer, error) {
	if x.Keep > MaxTrash {
		return nil, refuse(store.KindInvalid, ReasonArgument, "a trash of %d ms", x.Keep)
	}
	return nil, c.setTrash(func(t *trashTimeRec) { t.keep = x.Keep })
}

// EmptyTrash ends the time of all that is in the trash. It goes with [Client.Reap].
type EmptyTrash struct{}

func (*EmptyTrash) wire(*wire.Coder) {}

func (*EmptyTrash) apply(c *change) (wirer, error) {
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
	c.put(colTrashTime, Root, nil, t)
	return nil
}

// SetTrash sets how long removed inodes are kept.
func (c *Client) SetTrash(ctx context.Context, x *SetTrash) error {
	return c.do(ctx, Root, opSetTrash, x, nil)
}

// EmptyTrash empties the trash.
func (c *Client) EmptyTrash(ctx context.Context) error {
	return c.do(ctx, Root, opEmptyTrash, &EmptyTrash{}, nil)
}
