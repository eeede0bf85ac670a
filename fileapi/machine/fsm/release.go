package fsm

import (
	"bytes"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyRelease(x *machine.Release, c *change) (machine.Wirer, error) {
	s, err := c.snapshots()
	if err != nil || !s.replica {
		return &machine.Released{}, err
	}
	r, err := c.replica()
	if err != nil {
		return nil, err
	}
	if !r.Releases {
		r.Releases = true
		c.put(machine.ColReplica, machine.Root, nil, r)
		return &machine.Released{More: true}, nil
	}
	work := 0
	err = c.walk(machine.ColKept, machine.Root, machine.BE64(uint64(s.base)), func(suffix, _ []byte) (bool, error) {
		if work >= stepKept || machine.SnapshotID(suffix64(suffix, 0)) != s.base {
			return true, nil
		}
		suffix = bytes.Clone(suffix)
		n, err := c.takeBack(s.base, machine.RowPlace{Col: store.Col(suffix[16]), Ino: machine.InoOf(suffix[8:]), Suffix: suffix[17:]})
		work += n
		return false, err
	})
	if err != nil || work > 0 {
		return &machine.Released{More: true}, err
	}
	c.delete(machine.ColReplica, machine.Root, nil)
	s.replica = false
	return &machine.Released{}, c.setBase(0)
}

// takeBack makes a row what it is in the base, and returns how much work that was.
func (c *change) takeBack(base machine.SnapshotID, p machine.RowPlace) (work int, err error) {
	at := oldSuffix(p.Col, p.Suffix, base)
	old, was, err := c.tx.Get(machine.ColOld, p.Ino.Key(), at)
	if err != nil {
		return 0, err
	}
	old = bytes.Clone(old)
	work = 1
	switch p.Col {
	case machine.ColInode:
		err = c.takeBackInode(p.Ino, old)
	case machine.ColChunk:
		var r *chunkRec
		r, err = load[chunkRec](c.view, machine.ColChunk, p.Ino, p.Suffix, "chunk row")
		if r != nil {
			c.data.count(machine.Place{Ino: p.Ino, Chunk: suffix32(p.Suffix)}, r, -1)
			work += len(r.extents) / machine.FewExtents
		}
	}
	if err != nil {
		return 0, err
	}
	if was {
		c.tx.Put(p.Col, p.Ino.Key(), p.Suffix, old)
		c.tx.Delete(machine.ColOld, p.Ino.Key(), at)
	} else {
		c.tx.Delete(p.Col, p.Ino.Key(), p.Suffix)
	}
	c.tx.Delete(machine.ColKept, machine.Root.Key(), keptSuffix(base, p.Ino, p.Col, p.Suffix))
	return work, nil
}

func (c *change) takeBackInode(n machine.Ino, old []byte) error {
	if old == nil {
		return c.replace(n, nil)
	}
	r := &machine.InodeRec{Attr: machine.Attr{Ino: n}}
	if err := machine.DecodeRow(old, r, "inode row"); err != nil {
		return err
	}
	return c.replace(n, r)
}
