package fsm

import (
	"bytes"
	"cmp"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// turn is how long a replication is its worker's, in milliseconds.
const turn = 60_000

func applyAttend(x *machine.Attend, c *change) (machine.Wirer, error) {
	r, err := c.receiving()
	if err != nil {
		return nil, err
	}
	if r.Worker == x.Worker || c.at >= r.Until {
		r.Worker, r.Until = x.Worker, c.at+turn
		if x.Trouble != "" { // another one may have more luck
			r.Until, r.Trouble = c.at, x.Trouble
		}
		c.put(machine.ColReplica, machine.Root, nil, r)
	}
	return r, nil
}

// receiving returns the row of a replica to which changes may come.
func (c *change) receiving() (*machine.Replica, error) {
	r, err := c.replica()
	if err == nil && (r == nil || r.Releases) {
		err = machine.Hinted(machine.Refuse(store.KindConflict, machine.ReasonReplica, "no replica"), "its replication was ended")
	}
	return r, err
}

func applyReceive(x *machine.Receive, c *change) (machine.Wirer, error) {
	r, err := c.receiving()
	if err != nil {
		return nil, err
	}
	if r.Round == 0 && x.Round > r.Copied && len(x.From) == 0 {
		r.Round, r.RoundAt, r.Bytes = x.Round, x.Taken, 0
	}
	if r.Round != x.Round || r.Complete || !bytes.Equal(r.Next, x.From) {
		return nil, notFollowed(nil)
	}
	if err := applyChanges(x.Page, c, x.Blobs); err != nil {
		return nil, err
	}
	r.Bytes += x.Page.Data
	r.Next, r.Complete = x.Page.Next, len(x.Page.Next) == 0
	r.Until, r.Trouble = c.at+turn, ""
	c.put(machine.ColReplica, machine.Root, nil, r)
	return r, nil
}

func applyChanges(p *machine.Changes, c *change, blobs []store.Placed) error {
	f, err := c.filesystem()
	if err != nil {
		return err
	}
	f.block, f.changed = max(f.block, p.Block), true
	for i := range p.Rows {
		r := &p.Rows[i]
		if i > 0 && p.Rows[i-1].Compare(&r.RowPlace) >= 0 {
			return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "rows of %v in disorder", r.Ino)
		}
		if err := c.take(r); err != nil {
			return err
		}
	}
	c.data.placed = blobs
	for i := range p.Chunks {
		k := &p.Chunks[i]
		if i > 0 && cmp.Or(cmp.Compare(p.Chunks[i-1].Ino, k.Ino), cmp.Compare(p.Chunks[i-1].Chunk, k.Chunk)) >= 0 {
			return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "chunks of %v in disorder", k.Ino)
		}
		if err := c.data.take(k); err != nil {
			return err
		}
	}
	return nil
}

// take makes a row what it is in the original.
func (c *change) take(r *machine.ChangedRow) error {
	if r.Col == machine.ColInode {
		now, _ := r.Value.(*machine.InodeRec)
		if now != nil { // leases, open files, stages and tiers are those of each filesystem
			now.Flags &^= machine.FlagLease | machine.FlagWriter | machine.FlagOpen | machine.FlagStage | machine.FlagTier
		}
		if err := c.replace(r.Ino, now); err != nil {
			return err
		}
	}
	if r.Value == nil {
		c.delete(r.Col, r.Ino, r.Suffix)
	} else {
		c.put(r.Col, r.Ino, r.Suffix, r.Value)
	}
	return nil
}

// replace sees to what follows from an inode's row elsewhere: its owner's total, and that it
// goes one day if it has no name. Totals of directories come with their rows.
func (c *change) replace(n machine.Ino, now *machine.InodeRec) error {
	was, err := c.view.inode(n)
	if err != nil && store.ReasonOf(err) != machine.ReasonStale {
		return err
	}
	orphan := machine.BE64(0, uint64(n))
	if err == nil {
		if was.Counted() {
			c.chargeUser(was.UID, -int64(was.Mapped), -1)
		}
		if was.Links == 0 {
			c.delete(machine.ColOrphan, machine.Root, orphan)
		}
	}
	if now != nil {
		if now.Counted() {
			c.chargeUser(now.UID, int64(now.Mapped), 1)
		}
		if now.Links == 0 {
			c.put(machine.ColOrphan, machine.Root, orphan, &mark{})
		}
	}
	return nil
}

// take puts what a file has in a chunk in the place of all that was there.
func (d *data) take(x *machine.ChangedChunk) error {
	was, err := load[chunkRec](d.c.view, machine.ColChunk, x.Ino, machine.Be32(x.Chunk), "chunk row")
	if err != nil {
		return err
	}
	owner := &inode{InodeRec: machine.InodeRec{Attr: machine.Attr{Ino: x.Ino, Version: x.Version}}}
	k := &chunk{chunkAddress: chunkAddress{x.Ino, x.Chunk, 0}, x: owner, was: was, changed: true}
	base := uint64(x.Chunk) * machine.ChunkSize
	for i := range x.Extents {
		e := &x.Extents[i]
		if e.Len == 0 || len(e.Data) > 0 && e.At != 0 || e.Off < base || e.Off+uint64(e.Len) > base+machine.ChunkSize {
			return machine.Refuse(store.KindInvalid, machine.ReasonArgument, "%d bytes from %d on, in chunk %d", e.Len, e.Off, x.Chunk)
		}
		from := uint32(e.Off - base)
		if len(e.Data) > 0 {
			k.lay(from, from+e.Len, k.bytes(e.Data, e.Len), 0)
		} else {
			k.lay(from, from+e.Len, k.blob(e.Blob, 0), e.At)
		}
	}
	d.chunks = append(d.chunks, k)
	return nil
}

func applyReveal(x *machine.Reveal, c *change) (machine.Wirer, error) {
	r, err := c.receiving()
	if err != nil {
		return nil, err
	}
	if r.Round != x.Round || !r.Complete {
		return nil, notFollowed(nil)
	}
	now, err := c.takeSnapshot("")
	if err != nil {
		return nil, err
	}
	r.Copied, r.Taken, r.Round, r.Next, r.Complete = r.Round, r.RoundAt, 0, nil, false
	r.Until, r.Trouble = c.at, "" // anybody may do the next round
	c.put(machine.ColReplica, machine.Root, nil, r)
	return nil, c.setBase(now.ID)
}
