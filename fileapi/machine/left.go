package machine

import (
	"context"

	"github.com/cairn-storage/cairn/internal/wire"
	"github.com/cairn-storage/cairn/store"
)

// Left is about how much a replica lacks: rows that have changed, and the data of chunks among
// them.
type Left struct {
	Rows  uint64 // 65536: or more, which were not counted
	Bytes uint64
}

func (l *Left) wire(c *wire.Coder) {
	wire.Uvarint(c, &l.Rows)
	wire.Uvarint(c, &l.Bytes)
}

// stepLeft is how many rows are counted.
const stepLeft = 1 << 16

// askLeft counts the changes from a place in the index on.
type askLeft struct{ From []byte }

func (x *askLeft) wire(c *wire.Coder) { c.Bytes(&x.From, maxText) }

func (x *askLeft) read(v view) (wirer, error) {
	out := &Left{}
	return out, v.eachIndexed(colKept, x.From, func(suffix, _ []byte) (bool, error) {
		if out.Rows == stepLeft {
			return true, nil
		}
		out.Rows++
		if store.Col(suffix[16]) != colChunk {
			return false, nil
		}
		k, err := load[chunkRec](v, colChunk, inoOf(suffix[8:]), suffix[17:], "chunk row")
		if err == nil && k != nil {
			for i := range k.extents {
				out.Bytes += uint64(k.extents[i].len)
			}
		}
		return false, err
	})
}

// Left counts what a replica lacks of this filesystem, once it has been copied for the first
// time.
func (c *Client) Left(ctx context.Context, r *Replica) (*Left, error) {
	from := r.Next
	if len(from) == 0 {
		from = be64(uint64(r.Copied))
	}
	var l Left
	return &l, c.ask(ctx, Root, queryLeft, &askLeft{from}, &l)
}
