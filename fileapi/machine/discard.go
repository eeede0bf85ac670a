package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Discard puts blobs that were stored in vain into the delete queue. Otherwise they would stay
// for a day, as orphans. It is safe while the outcome of the command that was to refer to them is
// unknown: blobs that are in use are left alone, and a command that comes later is refused.
type Discard struct {
	Home  Ino // under whose key the blobs were stored
	Blobs []store.Placed
}

func (x *Discard) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.Home)
	wirePlaced(c, &x.Blobs, MaxBlobs)
}

func (x *Discard) apply(c *change) (wirer, error) {
	for _, b := range x.Blobs {
		if err := c.discardBlob(x.Home, b.Ref); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// discardBlob queues a blob that the command brings for deletion, unless it has a row.
func (c *change) discardBlob(home Ino, ref store.Ref) error {
	if !c.local(home) { // it is left to the orphan scan
		return nil
	}
	_, used, err := c.rd.Get(colBlob, home.Key(), ref.Blob[:])
	if err != nil || used {
		return err
	}
	err = c.tx.Ref(ref.Blob)
	if err == nil {
		c.tx.Unref(ref)
	}
	if store.Is(err, store.KindTooOld) { // it is queued already, or left to the orphan scan
		return nil
	}
	return err
}

// discardOverwritten frees the new blobs that the command itself has overwritten completely, as
// happens when a mount commits many random writes at once.
func (d *data) discardOverwritten() error {
	unused := make(map[store.Ref]bool, len(d.placed))
	for _, p := range d.placed {
		unused[p.Ref] = true
	}
	for _, b := range d.blobs {
		delete(unused, b.ref)
	}
	for _, p := range d.laid {
		if unused[p.ref] {
			delete(unused, p.ref)
			if err := d.c.discardBlob(p.home, p.ref); err != nil {
				return err
			}
		}
	}
	return nil
}

// Discard frees blobs that no file refers to.
func (c *Client) Discard(ctx context.Context, home Ino, blobs ...store.Placed) error {
	return c.do(ctx, home, opDiscard, &Discard{home, blobs}, nil, blobs...)
}
