package machine

import (
	"bytes"
	"context"
	"slices"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// End ends a filesystem: nobody can mount it any more, and [Client.Erase] may take away
// what is in it. It may be repeated.
type End struct {
	// Force ends it even if it is mounted, which else is refused with [ReasonMounted]. A
	// silent session is in the way as long as it is in that of who wants its locks.
	Force bool
}

func (x *End) wire(c *wire.Coder) { c.Bool(&x.Force) }

// inTheWay is what End returns: a mount because of which the filesystem was not ended. That
// is no error, as silent sessions have been pressed.
type inTheWay struct {
	mounted bool
	host    string
}

func (w *inTheWay) wire(c *wire.Coder) {
	c.Bool(&w.mounted)
	c.Str(&w.host, maxText)
}

func (x *End) apply(c *change) (wirer, error) {
	f, err := c.filesystem()
	switch store.ReasonOf(err) {
	case ReasonDeleted:
		return &inTheWay{}, nil
	case ReasonStale: // it has not been made, and will not be
		f, err = &fsRec{}, nil
		c.fs = f
	}
	if err != nil {
		return nil, err
	}
	out := &inTheWay{}
	if !x.Force {
		err = c.eachSession(0, func(id SessionID, r *sessionRec) (bool, error) {
			over, err := c.pressed(id, r)
			if !over && !out.mounted {
				*out = inTheWay{true, r.Host}
			}
			return false, err
		})
	}
	if err == nil && !out.mounted {
		f.ended, f.reaped, f.changed = true, 0, true
	}
	return out, err
}

func deleted() error {
	return hinted(refuse(store.KindNotFound, ReasonDeleted, "filesystem"), "it was deleted; unmount it")
}

// erased are the columns of a filesystem in the order in which they are emptied. Without
// sessions no command can make a row any more, and without inodes nothing can be read. The
// row of colFS stays, and says that the filesystem was ended.
var erased = []store.Col{
	colSession, colNewest, colTrashTime, colMeter, colLifecycle, colTrash, colSnapshot, colKept, colOld, colInode, colEntry, colOrder, colChunk, colInline, colBlob, colXattr, colParent,
	colLock, colLease, colOpen, colHeld, colOrphan, colUser, colCompaction, colBlobIndex, colCandidate,
	colAllocator, colHorizon, colLedger, colCopy, colCopies,
}

// erase removes up to Max rows, from a place on. What is before that is gone for good.
type erase struct {
	From rowPlace
	Max  uint32
}

// rowPlace is the address of a row.
type rowPlace struct {
	col    store.Col
	ino    Ino
	suffix []byte
}

func (p *rowPlace) wire(c *wire.Coder) {
	wire.Uvarint(c, &p.col)
	wire.Uvarint(c, &p.ino)
	c.Bytes(&p.suffix, maxText)
}

func (x *erase) wire(c *wire.Coder) {
	x.From.wire(c)
	wire.Upto(c, &x.Max, stepErase)
}

// erasing is what a step of erase returns: where the next one begins, no column at the end.
type erasing struct{ Next rowPlace }

func (e *erasing) wire(c *wire.Coder) { e.Next.wire(c) }

func (x *erase) apply(c *change) (wirer, error) {
	f, err := load[fsRec](c.view, colFS, Root, nil, "filesystem row")
	if err != nil {
		return nil, err
	}
	if f == nil || !f.ended {
		return nil, refuse(store.KindConflict, ReasonArgument, "a filesystem that was not ended")
	}
	f.reaped, f.changed, c.fs = c.at, true, f
	c.newest = &newestRec{} // nothing is kept for snapshots
	at := slices.Index(erased, x.From.col)
	if at < 0 {
		return nil, refuse(store.KindInvalid, ReasonArgument, "column %#x", x.From.col)
	}
	from, left := x.From, int(x.Max)
	for {
		next, err := c.eraseColumn(from, &left)
		if err != nil {
			return nil, err
		}
		if next != nil {
			return &erasing{*next}, nil
		}
		if at++; at == len(erased) {
			if c.layout.First != 0 && !c.layout.Split { // the ranges of a split one need it until they are dropped
				c.delete(colLayout, Root, nil)
			}
			return &erasing{}, nil
		}
		from = rowPlace{col: erased[at]}
	}
}

// eraseColumn removes the rows of a column from a place on. If there are more than are
// left to remove, it returns the first that stays.
func (c *change) eraseColumn(from rowPlace, left *int) (next *rowPlace, err error) {
	it, err := c.rd.Iter(from.col, from.ino.Key(), nil)
	if err != nil {
		return nil, err
	}
	defer func() {
		if cerr := it.Close(); err == nil {
			err = cerr
		}
	}()
	for ok := it.SeekGE(from.ino.Key(), from.suffix); ok; ok = it.Next() {
		p := rowPlace{from.col, inoOf(it.Key()), bytes.Clone(it.Suffix())}
		if *left--; *left < 0 {
			return &p, nil
		}
		if p.col == colBlob {
			var r blobRec
			if err := decodeRow(it.Value(), &r, "blob row"); err != nil {
				return nil, err
			}
			c.unref(p.ino, store.Ref{Blob: store.BlobID(p.suffix), Len: r.len, CRC: r.crc})
		}
		c.delete(p.col, p.ino, p.suffix)
	}
	return nil, nil
}

// End ends the filesystem.
func (c *Client) End(ctx context.Context, x *End) error {
	var w inTheWay
	err := c.do(ctx, Root, opEnd, x, &w)
	if err == nil && w.mounted {
		err = named(commands.Kinds[opEnd].Name, hinted(refuse(store.KindConflict, ReasonMounted, "mounted on %q", w.host),
			"unmount it there first; if that machine died, try again for half a minute"))
	}
	return err
}

// Erase takes away all that is in a filesystem that was ended. It may be broken off and
// begun again, and several may do it; when it returns without an error, nothing is left
// and nothing can come.
func (c *Client) Erase(ctx context.Context) error {
	for step := (erase{rowPlace{col: erased[0]}, stepErase}); ; {
		var r erasing
		if err := c.do(ctx, Root, opErase, &step, &r); err != nil || r.Next.col == 0 {
			return err
		}
		step.From = r.Next
	}
}
