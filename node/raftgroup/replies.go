package raftgroup

import (
	"bytes"
	"fmt"

	"github.com/cockroachdb/pebble/v2"

	"github.com/cairn-storage/cairn/store"
)

// When rows move to another group, the kept replies must go with them, or a command that is sent
// again would take effect there too. A client and a seq name one command in the whole cluster, so
// the replies of two groups can be merged.

// Name identifies a command.
type Name struct{ Client, Seq uint64 }

// Reply is what a group keeps of a command that its client may send again.
type Reply struct {
	Name
	Low  uint64
	At   store.Time
	Data []byte
}

// Replies returns the replies that this replica keeps, except those in skip.
func (g *Group) Replies(skip map[Name]bool) ([]Reply, error) {
	// The index spares a scan over the many deleted rows. It may be ahead of the rows.
	names := g.fsm.replies.Load().names(skip)
	snap, err := g.ReadLocal()
	if err != nil {
		return nil, err
	}
	defer snap.Close()
	var all []Reply
	for _, name := range names {
		row, closer, err := snap.r.Get(dedupeKey(g.id, name.Client, name.Seq))
		if err == pebble.ErrNotFound {
			continue
		} else if err != nil {
			return nil, fmt.Errorf("read reply: %w", explainDamage(err))
		}
		r := Reply{Name: name}
		r.At, r.Low, r.Data, err = decodeDedupeRow(bytes.Clone(row))
		closer.Close()
		if err != nil {
			return nil, err
		}
		all = append(all, r)
	}
	return all, nil
}

func (d *dedupe) names(skip map[Name]bool) (names []Name) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, c := range d.clients {
		for seq := range c.seqs {
			if name := (Name{c.id, seq}); !skip[name] {
				names = append(names, name)
			}
		}
	}
	return names
}

// Remember makes the group keep a reply of another group, if the command succeeds.
func (t *Txn) Remember(r Reply) { t.replies = append(t.replies, r) }

// merge records replies of another group. They keep their age, or moves would keep them for ever.
func (d *dedupe) merge(b *pebble.Batch, now store.Time, replies []Reply) error {
	for _, r := range replies {
		if c := d.clients[r.Client]; c != nil && r.Seq < c.low {
			continue
		}
		if err := d.record(b, min(r.At, now), &Command{Client: r.Client, Seq: r.Seq, Low: r.Low}, r.Data); err != nil {
			return err
		}
	}
	return nil
}

// touch notes a success of a client, and keeps the clients ordered by their last.
func (d *dedupe) touch(c *dedupeClient, at store.Time) {
	c.last = max(c.last, at)
	for e := d.order.Back(); e != nil; e = e.Prev() {
		if e != c.elem && e.Value.(*dedupeClient).last <= c.last {
			d.order.MoveAfter(c.elem, e)
			return
		}
	}
	d.order.MoveToFront(c.elem)
}
