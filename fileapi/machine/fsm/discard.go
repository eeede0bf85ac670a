package fsm

import (
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func applyDiscard(x *machine.Discard, c *change) (machine.Wirer, error) {
	for _, b := range x.Blobs {
		if err := c.discardBlob(x.Home, b.Ref); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// discardBlob queues a blob that the command brings for deletion, unless it has a row.
func (c *change) discardBlob(home machine.Ino, ref store.Ref) error {
	if !c.local(home) { // it is left to the orphan scan
		return nil
	}
	_, used, err := c.rd.Get(machine.ColBlob, home.Key(), ref.Blob[:])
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
