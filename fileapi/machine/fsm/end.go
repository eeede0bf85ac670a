package fsm

import (
	"bytes"
	"slices"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyEnd(x *machine.End, c *change) (machine.Wirer, error) {
	f, err := c.filesystem()
	switch store.ReasonOf(err) {
	case machine.ReasonDeleted:
		return &machine.InTheWay{}, nil
	case machine.ReasonStale: // it has not been made, and will not be
		f, err = &fsRec{}, nil
		c.fs = f
	}
	if err != nil {
		return nil, err
	}
	out := &machine.InTheWay{}
	if !x.Force {
		err = c.eachSession(0, func(id machine.SessionID, r *sessionRec) (bool, error) {
			over, err := c.pressed(id, r)
			if !over && !out.Mounted {
				*out = machine.InTheWay{Mounted: true, Host: r.Host}
			}
			return false, err
		})
	}
	if err == nil && !out.Mounted {
		f.ended, f.reaped, f.changed = true, 0, true
	}
	return out, err
}

func deleted() error {
	return machine.Hinted(machine.Refuse(store.KindNotFound, machine.ReasonDeleted, "filesystem"), "it was deleted; unmount it")
}

func applyErase(x *machine.Erase, c *change) (machine.Wirer, error) {
	f, err := load[fsRec](c.view, machine.ColFS, machine.Root, nil, "filesystem row")
	if err != nil {
		return nil, err
	}
	if f == nil || !f.ended {
		return nil, machine.Refuse(store.KindConflict, machine.ReasonArgument, "a filesystem that was not ended")
	}
	f.reaped, f.changed, c.fs = c.at, true, f
	c.newest = &newestRec{} // nothing is kept for snapshots
	at := slices.Index(machine.Erased, x.From.Col)
	if at < 0 {
		return nil, machine.Refuse(store.KindInvalid, machine.ReasonArgument, "column %#x", x.From.Col)
	}
	from, left := x.From, int(x.Max)
	for {
		next, err := c.eraseColumn(from, &left)
		if err != nil {
			return nil, err
		}
		if next != nil {
			return &machine.Erasing{Next: *next}, nil
		}
		at++
		if at == len(machine.Erased) {
			if c.layout.First != 0 && !c.layout.Split { // the ranges of a split one need it until they are dropped
				c.delete(machine.ColLayout, machine.Root, nil)
			}
			return &machine.Erasing{}, nil
		}
		from = machine.RowPlace{Col: machine.Erased[at]}
	}
}

// eraseColumn removes the rows of a column from a place on. If there are more than are
// left to remove, it returns the first that stays.
func (c *change) eraseColumn(from machine.RowPlace, left *int) (next *machine.RowPlace, err error) {
	it, err := c.rd.Iter(from.Col, from.Ino.Key(), nil)
	if err != nil {
		return nil, err
	}
	defer func() {
		if cerr := it.Close(); err == nil {
			err = cerr
		}
	}()
	for ok := it.SeekGE(from.Ino.Key(), from.Suffix); ok; ok = it.Next() {
		p := machine.RowPlace{Col: from.Col, Ino: machine.InoOf(it.Key()), Suffix: bytes.Clone(it.Suffix())}
		if *left--; *left < 0 {
			return &p, nil
		}
		if p.Col == machine.ColBlob {
			var r blobRec
			if err := machine.DecodeRow(it.Value(), &r, "blob row"); err != nil {
				return nil, err
			}
			c.unref(p.Ino, store.Ref{Blob: store.BlobID(p.Suffix), Len: r.len, CRC: r.crc})
		}
		c.delete(p.Col, p.Ino, p.Suffix)
	}
	return nil, nil
}
