package machine

import (
	"context"
	"crypto/md5"
	"math/rand/v2"

	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/store"
)

// Client runs the commands and queries of the objects of a store. Errors are
// [store.Error]s; the constants named Reason are the table of those that the
// machine makes, and those of [store.Rows] come as they are.
//
// After an error of [store.KindTimeout], or the context's own, a command may
// have taken effect. Blobs that were given to it must then not be given to
// another command: they are either referred to, or orphans that are collected.
// Nor after [store.KindPrecondition] or [store.KindNotFound]: they are discarded.
type Client struct{ rows store.Rows }

// NewClient returns a client of rows.
func NewClient(rows store.Rows) *Client { return &Client{rows: settled{rows}} }

// Body is the data of one PUT or one part: bytes kept in the row (at most
// [MaxInline]), or the receipts of the blobs that hold it, in order.
type Body struct {
	Inline []byte
	Placed []store.Placed
	// Frames has one for each blob, or for Inline; nil if those hold the bytes as they are.
	Frames []frame.Frame
}

func (b *Body) content() content {
	c := content{inline: b.Inline, frames: b.Frames}
	for _, p := range b.Placed {
		c.refs = append(c.refs, p.Ref)
	}
	return c
}

// Put is an object to be made.
type Put struct {
	Meta
	Body
	Cond     Cond
	Size     int64
	MD5      [md5.Size]byte
	Override string // ETag instead of the MD5
	// Algorithm and Sum are the checksum of the whole body; None: none.
	Algorithm checksum.Algorithm
	Sum       []byte
}

// Put makes p the current object of key. It is durable on return.
func (c *Client) Put(ctx context.Context, ns store.NS, key string, p *Put) (*Info, error) {
	cmd := putCmd{
		key: []byte(key), cond: p.Cond, nonce: rand.Uint32(), Meta: p.Meta, size: p.Size, md5: p.MD5,
		content: p.content(), alg: p.Algorithm, sum: p.Sum, override: p.Override,
	}
	reply, err := c.commit(ctx, ns, cmd.key, cmd.encode(), &p.Body)
	if err != nil {
		return nil, err
	}
	return decodeInfo(reply)
}

// Get returns a version of key, and where the bytes in w are; a marker is a [*MarkerError]. It names
// at most 1,024 pieces: if o.Next is below o.Off+o.Len, ask again from there
// with w.Version set.
func (c *Client) Get(ctx context.Context, ns store.NS, key string, w Window) (*Object, error) {
	k := []byte(key)
	e := newCommand(askGet, k)
	e.window(&w)
	reply, err := c.rows.Ask(ctx, ns, k, e.b)
	if err != nil {
		return nil, err
	}
	o, err := decodeObject(reply)
	if err == nil {
		err = o.notMarker(key, w.Of)
	}
	if err != nil {
		return nil, err
	}
	return o, nil
}

// Head returns the current object of key.
func (c *Client) Head(ctx context.Context, ns store.NS, key string) (*Record, error) {
	o, err := c.Get(ctx, ns, key, Window{})
	if err != nil {
		return nil, err
	}
	return &o.Record, nil
}

// ObjectParts returns up to limit parts of a version of key behind
// position after, with its record, and whether there are more. An object that
// was not uploaded in parts has none.
func (c *Client) ObjectParts(ctx context.Context, ns store.NS, key string, of VersionID, after, limit int) (*Record, []Part, bool, error) {
	q := partsQuery{key: []byte(key), of: of, after: clamp(after, MaxParts), max: clamp(limit, MaxPage)}
	reply, err := c.rows.Ask(ctx, ns, q.key, q.encode(askObjectParts))
	if err != nil {
		return nil, nil, false, err
	}
	row, parts, more, err := decodeParts(reply)
	if err != nil {
		return nil, nil, false, err
	}
	rec, err := decodeObjRec(row)
	if err != nil {
		return nil, nil, false, err
	}
	return &rec.Record, parts, more, rec.notMarker(key, of)
}

// clamp limits n to [0, most].
func clamp(n, most int) int { return min(max(n, 0), most) }
