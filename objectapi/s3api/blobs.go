package s3api

import (
	"context"
	"errors"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

// destination is where and how the blobs of a body are stored.
type destination struct {
	owner    store.Owner
	class    store.Class
	compress bool
	key      *frame.Key // nil: they stay plain
}

// framed reports whether blobs may differ from the bytes they hold, and so need their frames.
func (to *destination) framed() bool { return to.key != nil || to.compress }

// putRun stores a run of plain bytes as one blob. It only reads them, so hashes may go on doing
// that: were they sealed where they are, MD5 could not wait for company while the blob is written.
func (g *Gateway) putRun(ctx context.Context, to *destination, at frame.Place, run []byte) (store.Placed, frame.Frame, error) {
	f, payload := frame.Frame{Size: uint32(len(run))}, run
	if to.compress {
		buf := g.store.Buffer(len(run))
		defer g.store.FreeBuffer(buf)
		payload, f.Codec = frame.Compress(buf, run)
	}
	var placed store.Placed
	err := g.patiently(ctx, func() (err error) {
		if n := int64(len(payload)); n > ownUpload { // between tries, uploads to other disks get their turn
			if err := g.encoding.Acquire(ctx, n); err != nil {
				return err
			}
			defer g.encoding.Release(n)
		}
		stored := payload
		if to.key != nil {
			buf := g.store.Buffer(frame.SealedLen(len(payload)))
			defer g.store.FreeBuffer(buf)
			stored = to.key.Seal(buf[:0], payload, &f, at)
		}
		placed, err = g.store.Put(ctx, to.owner, to.class, stored)
		return err
	})
	return placed, f, err
}

func (g *Gateway) putBlob(ctx context.Context, to *destination, payload []byte) (placed store.Placed, err error) {
	err = g.patiently(ctx, func() (err error) {
		placed, err = g.store.Put(ctx, to.owner, to.class, payload)
		return err
	})
	return placed, err
}

// getStored returns the stored bytes [off, off+n) of a piece's blob or row.
func (g *Gateway) getStored(ctx context.Context, p *machine.Piece, off, n int) (b *store.Bytes, err error) {
	if p.Data != nil {
		return store.NewBytes([][]byte{p.Data[off : off+n]}, nil), nil
	}
	err = g.patiently(ctx, func() (err error) {
		b, err = g.store.Get(ctx, p.Ref, off, n)
		return err
	})
	return b, err
}

// getPayload returns the whole payload of a piece's blob, opened if there is a key, in a buffer
// of the store.
func (g *Gateway) getPayload(ctx context.Context, key *frame.Key, p *machine.Piece) ([]byte, error) {
	n := p.Stored()
	stored, err := g.getStored(ctx, p, 0, n)
	if err != nil {
		return nil, err
	}
	defer stored.Release()
	buf := g.store.Buffer(n)
	if key == nil {
		return gather(buf[:0], stored.Parts()), nil
	}
	payload, err := key.Open(p.Frame, p.Place, n, stored.Parts(), 0, frame.PayloadLen(n)).Next(buf)
	if err != nil {
		g.store.FreeBuffer(buf)
	}
	return payload, err
}

func gather(dst []byte, parts [][]byte) []byte {
	for _, p := range parts {
		dst = append(dst, p...)
	}
	return dst
}

// getRun returns all plain bytes of a piece's blob in a buffer of the store.
func (g *Gateway) getRun(ctx context.Context, key *frame.Key, p *machine.Piece) ([]byte, error) {
	payload, err := g.getPayload(ctx, key, p)
	if err != nil || p.Frame.Codec == frame.Raw {
		return payload, err
	}
	defer g.store.FreeBuffer(payload)
	buf := g.store.Buffer(int(p.Frame.Size))
	if err := frame.Expand(buf, payload); err != nil {
		g.store.FreeBuffer(buf)
		return nil, err
	}
	return buf, nil
}

// moveBlob stores the blob of a piece of rec again in another class, and returns what is to
// take the place of its ref and frame. It is compressed or expanded on the way as wanted, unless
// only a client has its key or the key cannot be used.
func (g *Gateway) moveBlob(ctx context.Context, b *bucket.Bucket, key string, rec *machine.Record, p machine.Piece, class store.Class, compress bool) (store.Placed, frame.Frame, error) {
	if p.Frame.Size == 0 {
		p.Frame.Size = p.Ref.Len
	}
	if err := g.uploads.take(ctx, int(p.Frame.Size)); err != nil {
		return store.Placed{}, frame.Frame{}, err
	}
	defer g.uploads.give(int(p.Frame.Size))
	to := &destination{owner: store.Owner{NS: b.NS(), Key: []byte(key)}, class: class, compress: compress}
	if compress == (p.Frame.Codec == frame.Zstd) {
		return g.copyBlob(ctx, to, &p)
	}
	o, err := g.keys.Open(ctx, b, key, rec.Encryption, nil)
	if _, locked := errors.AsType[*s3err.Error](err); locked {
		return g.copyBlob(ctx, to, &p)
	}
	if err != nil {
		return store.Placed{}, frame.Frame{}, err
	}
	run, err := g.getRun(ctx, o.Key, &p)
	if err != nil {
		return store.Placed{}, frame.Frame{}, err
	}
	defer g.store.FreeBuffer(run)
	to.key = o.Key
	return g.putRun(ctx, to, p.Place, run)
}

// copyBlob stores the blob of a piece again as it is.
func (g *Gateway) copyBlob(ctx context.Context, to *destination, p *machine.Piece) (store.Placed, frame.Frame, error) {
	stored, err := g.getPayload(ctx, nil, p)
	if err != nil {
		return store.Placed{}, frame.Frame{}, err
	}
	defer g.store.FreeBuffer(stored)
	placed, err := g.putBlob(ctx, to, stored)
	return placed, p.Frame, err
}
