package machine

import "github.com/cairn-storage/cairn/store"

// Builds before the first release (d3c8829) sent these commands. The log of a cluster that began on
// one may still have them, and replays them after a crash.

// applyDeleteCurrent is a Delete with nothing but a condition.
//
// Format 1: header | key | cond.
func applyDeleteCurrent(t *txn, d *decoder) ([]byte, error) {
	key := d.key(deleting)
	c := deleteCmd{key: key, Removal: Removal{Cond: d.cond()}}
	if err := d.finish(store.KindInvalid, deleting); err != nil {
		return nil, err
	}
	_, err := c.run(t)
	return nil, err
}

// applySetTags is an Update of the current object's tags.
//
// Format 1: header | key | pairs.
func applySetTags(t *txn, d *decoder) ([]byte, error) {
	key := d.key(updating)
	u := Update{Set: AttrTags, Meta: Meta{Tags: d.pairs()}}
	if err := d.finish(store.KindInvalid, updating); err != nil {
		return nil, err
	}
	_, err := u.run(t, key)
	return nil, err
}
