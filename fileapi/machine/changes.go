package machine

import (
	"bytes"
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Changes is a page of rows as a snapshot has them: of all, or of those that may differ from
// an earlier one. Each is there once. [Client.Receive] takes them to a replica, after the
// blobs of Chunks were copied.
type Changes struct {
	rows   []changedRow
	Chunks []ChangedChunk
	// Next is where the next page begins; empty: there is none.
	Next []byte

	block uint64 // see fsRec
	most  int    // rows in the page
	size  int    // of the page, about
	data  uint64 // bytes of files
}

// changedRow is a row; without a value it is gone.
type changedRow struct {
	rowPlace
	value wirer
}

// ChangedChunk is what a file has in a chunk.
type ChangedChunk struct {
	Ino Ino
	ChunkMap
}

// pageData is how many bytes of files a page may have: who copies it loses that much when he
// dies.
const pageData = 64 << 20

func (p *Changes) full() bool {
	return len(p.rows)+len(p.Chunks) >= p.most || len(p.Chunks) >= MaxBlobs || p.data >= pageData || p.size >= pageBytes
}

func (p *Changes) wire(c *wire.Coder) {
	wire.List(c, &p.rows, MaxChanges, func(r *changedRow) { r.wire(c) })
	wire.List(c, &p.Chunks, MaxBlobs, func(k *ChangedChunk) {
		wire.Uvarint(c, &k.Ino)
		wire.Upto(c, &k.Chunk, maxChunk)
		wire.Uvarint(c, &k.Version)
		k.wireExtents(c)
	})
	c.Bytes(&p.Next, maxText)
	wire.Uvarint(c, &p.block)
	wire.Uvarint(c, &p.data)
}

func (r *changedRow) wire(c *wire.Coder) {
	r.rowPlace.wire(c)
	there := r.value != nil
	c.Bool(&there)
	if there && c.Reading {
		r.value = r.empty()
		c.Require(r.value != nil)
	}
	if r.value != nil {
		r.value.wire(c)
	}
}

// empty returns a value to be read for a row that a replica gets as it is, nil for others:
// chunks name blobs, and bring what is inline.
func (p *rowPlace) empty() wirer {
	switch p.col {
	case colInode:
		return &inodeRec{Attr: Attr{Ino: p.ino}}
	case colEntry:
		return &entryRec{}
	case colOrder:
		return &orderRec{}
	case colXattr:
		return &valueRec{}
	case colParent:
		return &countRec{}
	}
	return nil
}

// add adds a row as v has it.
func (p *Changes) add(v view, at rowPlace) error {
	p.size += 32 + len(at.suffix)
	if at.col == colInline {
		return nil
	}
	if at.col == colChunk {
		no := suffix32(at.suffix)
		k, size, err := v.chunkMap(at.ino, no, 0, MaxSize)
		k.Chunk = no
		p.Chunks = append(p.Chunks, ChangedChunk{at.ino, k})
		p.size += size
		for _, e := range k.Extents {
			p.data += uint64(e.Len)
		}
		return err
	}
	row, ok, err := v.rd.Get(at.col, at.ino.Key(), at.suffix)
	if err != nil {
		return err
	}
	r := changedRow{rowPlace: at}
	if ok {
		r.value = at.empty()
		err = decodeRow(row, r.value, "row")
	}
	p.rows = append(p.rows, r)
	p.size += len(row)
	return err
}

// askChanges asks for a page.
type askChanges struct {
	At    SnapshotID // as which rows are wanted
	Since SnapshotID // the base; 0: all rows are wanted
	From  []byte
	Max   uint32
}

func (x *askChanges) wire(c *wire.Coder) {
	wire.Uvarint(c, &x.At)
	wire.Uvarint(c, &x.Since)
	c.Bytes(&x.From, maxText)
	wire.Upto(c, &x.Max, MaxChanges)
}

func (x *askChanges) read(v view) (wirer, error) {
	s, err := v.snapshots()
	if err == nil {
		_, err = v.unnamed(x.At)
	}
	if err != nil || s.replica || x.Since != 0 && x.Since != s.base {
		return nil, notFollowed(err)
	}
	f, err := load[fsRec](v, colFS, Root, nil, "filesystem row")
	if err != nil || f == nil {
		return nil, notFollowed(err)
	}
	out := &Changes{block: f.block, most: int(x.Max)}
	if x.Since == 0 {
		return out, x.all(v, out)
	}
	return out, x.changed(v, out)
}

// changed lists what the index has of the snapshots from the base on. A row may be in that
// several times, under another snapshot each, so a page ends with a snapshot.
func (x *askChanges) changed(v view, out *Changes) error {
	from, then := x.From, v.as(x.At)
	if len(from) == 0 {
		from = be64(uint64(x.Since))
	}
	first := SnapshotID(0)
	return v.eachIndexed(colKept, from, func(suffix, _ []byte) (bool, error) {
		id := SnapshotID(suffix64(suffix, 0))
		if first == 0 {
			first = id
		}
		if id >= x.At {
			return true, nil
		}
		if id != first || out.full() {
			out.Next = bytes.Clone(suffix)
			return true, nil
		}
		return false, out.add(then, rowPlace{store.Col(suffix[16]), inoOf(suffix[8:]), bytes.Clone(suffix[17:])})
	})
}

// Changes returns a page of up to max rows, 1 to [MaxChanges], of what a snapshot has; since 0 of
// everything, else of what may differ from the snapshot that was copied before it.
func (c *Client) Changes(ctx context.Context, at, since SnapshotID, from []byte, max int) (*Changes, error) {
	var p Changes
	return &p, c.ask(ctx, Root, queryChanges, &askChanges{at, since, from, uint32(max)}, &p)
}
