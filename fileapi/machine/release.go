package machine

import (
	"bytes"
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Release takes a step in making a replica a filesystem of its own, as it was last seen: what
// came of an incomplete round is taken back first, while everybody sees the base still.
type Release struct{}

func (*Release) wire(*wire.Coder) {}

// released is what a step of Release returns.
type released struct{ More bool }

func (r *released) wire(c *wire.Coder) { c.Bool(&r.More) }

func (x *Release) apply(c *change) (wirer, error) {
	s, err := c.snapshots()
	if err != nil || !s.replica {
		return &released{}, err
	}
	r, err := c.replica()
	if err != nil {
		return nil, err
	}
	if !r.Releases {
		r.Releases = true
		c.put(colReplica, Root, nil, r)
		return &released{More: true}, nil
	}
	work := 0
	err = c.walk(colKept, Root, be64(uint64(s.base)), func(suffix, _ []byte) (bool, error) {
		if work >= stepKept || SnapshotID(suffix64(suffix, 0)) != s.base {
			return true, nil
		}
		suffix = bytes.Clone(suffix)
		n, err := c.takeBack(s.base, rowPlace{store.Col(suffix[16]), inoOf(suffix[8:]), suffix[17:]})
		work += n
		return false, err
	})
	if err != nil || work > 0 {
		return &released{More: true}, err
	}
	c.delete(colReplica, Root, nil)
	s.replica = false
	return &released{}, c.setBase(0)
}

// takeBack makes a row what it is in the base, and returns how much work that was.
func (c *change) takeBack(base SnapshotID, p rowPlace) (work int, err error) {
	at := oldSuffix(p.col, p.suffix, base)
	old, was, err := c.tx.Get(colOld, p.ino.Key(), at)
	if err != nil {
		return 0, err
	}
	old = bytes.Clone(old)
	work = 1
	switch p.col {
	case colInode:
		err = c.takeBackInode(p.ino, old)
	case colChunk:
		var r *chunkRec
		if r, err = load[chunkRec](c.view, colChunk, p.ino, p.suffix, "chunk row"); r != nil {
			c.data.count(Place{p.ino, suffix32(p.suffix)}, r, -1)
			work += len(r.extents) / FewExtents
		}
	}
	if err != nil {
		return 0, err
	}
	if was {
		c.tx.Put(p.col, p.ino.Key(), p.suffix, old)
		c.tx.Delete(colOld, p.ino.Key(), at)
	} else {
		c.tx.Delete(p.col, p.ino.Key(), p.suffix)
	}
	c.tx.Delete(colKept, Root.Key(), keptSuffix(base, p.ino, p.col, p.suffix))
	return work, nil
}

func (c *change) takeBackInode(n Ino, old []byte) error {
	if old == nil {
		return c.replace(n, nil)
	}
	r := &inodeRec{Attr: Attr{Ino: n}}
	if err := decodeRow(old, r, "inode row"); err != nil {
		return err
	}
	return c.replace(n, r)
}

// Release makes the filesystem one of its own. It may be broken off and begun again, and
// several may do it.
func (c *Client) Release(ctx context.Context) error {
	for {
		var r released
		if err := c.do(ctx, Root, opRelease, &Release{}, &r); err != nil || !r.More {
			return err
		}
	}
}
