package machine

import (
	"context"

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

func (x *End) Wire(c *wire.Coder) { c.Bool(&x.Force) }

// InTheWay is what End returns: a mount because of which the filesystem was not ended. That
// is no error, as silent sessions have been pressed.
type InTheWay struct {
	Mounted bool
	Host    string
}

func (w *InTheWay) Wire(c *wire.Coder) {
	c.Bool(&w.Mounted)
	c.Str(&w.Host, MaxText)
}

// Erased are the columns of a filesystem in the order in which they are emptied. Without
// sessions no command can make a row any more, and without inodes nothing can be read. The
// row of ColFS stays, and says that the filesystem was ended.
var Erased = []store.Col{
	ColSession, ColNewest, ColTrashTime, ColMeter, ColLifecycle, ColTrash, ColSnapshot, ColKept, ColOld, ColInode, ColEntry, ColOrder, ColChunk, ColInline, ColBlob, ColXattr, ColParent,
	ColLock, ColLease, ColOpen, ColHeld, ColOrphan, ColUser, ColCompaction, ColBlobIndex, ColCandidate,
	ColAllocator, ColOrphanEpoch, ColPendingUsage, ColCopy, ColCopies,
}

// Erase removes up to Max rows, from a place on. What is before that is gone for good.
type Erase struct {
	From RowPlace
	Max  uint32
}

// RowPlace is the address of a row.
type RowPlace struct {
	Col    store.Col
	Ino    Ino
	Suffix []byte
}

func (p *RowPlace) Wire(c *wire.Coder) {
	wire.Uvarint(c, &p.Col)
	wire.Uvarint(c, &p.Ino)
	c.Bytes(&p.Suffix, MaxText)
}

func (x *Erase) Wire(c *wire.Coder) {
	x.From.Wire(c)
	wire.Upto(c, &x.Max, stepErase)
}

// Erasing is what a step of erase returns: where the next one begins, no column at the end.
type Erasing struct{ Next RowPlace }

func (e *Erasing) Wire(c *wire.Coder) { e.Next.Wire(c) }

// End ends the filesystem.
func (c *Client) End(ctx context.Context, x *End) error {
	var w InTheWay
	err := c.Do(ctx, Root, OpEnd, x, &w)
	if err == nil && w.Mounted {
		err = Named(Commands.Kinds[OpEnd].Name, Hinted(Refuse(store.KindConflict, ReasonMounted, "mounted on %q", w.Host),
			"unmount it there first; if that machine died, try again for half a minute"))
	}
	return err
}

// Erase takes away all that is in a filesystem that was ended. It may be broken off and
// begun again, and several may do it; when it returns without an error, nothing is left
// and nothing can come.
func (c *Client) Erase(ctx context.Context) error {
	for step := (Erase{RowPlace{Col: Erased[0]}, stepErase}); ; {
		var r Erasing
		if err := c.Do(ctx, Root, OpErase, &step, &r); err != nil || r.Next.Col == 0 {
			return err
		}
		step.From = r.Next
	}
}
