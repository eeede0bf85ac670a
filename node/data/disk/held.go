package disk

import (
	"cmp"
	"context"
)

// HeldGroups returns those of the placement groups that the disk has shards of. After an error the
// result may be incomplete. All groups share one iterator, which costs more to open than to move.
func (d *Disk) HeldGroups(ctx context.Context, pgs []uint32) (held []uint32, err error) {
	if err := d.begin(); err != nil {
		return nil, err
	}
	defer d.end()
	it, err := d.index.db.NewIter(nil)
	if err != nil {
		return nil, err
	}
	defer it.Close()
	for _, pg := range pgs {
		if ctx.Err() != nil {
			return held, canceled("look up groups", ctx)
		}
		it.SetBounds(pgBounds(rowShard, pg))
		if it.First() {
			held = append(held, pg)
		}
		err = cmp.Or(err, it.Error())
	}
	return held, explain(err)
}
