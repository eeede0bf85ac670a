package crypt

import (
	"context"
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/pages"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// Data is where the bytes of files are. Without a key that is the store as it is.
type Data struct {
	store.Blobs
	Key *xgcm.Key // the filesystem's; nil: it is not encrypted
}

// ReasonSealed is the reason of [store.KindCorrupt] for what does not open: it was changed, or
// sealed under another key.
const ReasonSealed = "sealed"

func notSealed(what string) error {
	return &store.Error{Op: "decrypt", Kind: store.KindCorrupt, Reason: ReasonSealed, Resource: what, Hint: "the data was modified in transit or on disk"}
}

// Len returns how many bytes of files a blob has.
func (d *Data) Len(ref store.Ref) int {
	if d.Key == nil {
		return int(ref.Len)
	}
	n, _ := pages.Plain(int(ref.Len)) // Get refuses what has another length
	return n
}

// Put implements [store.Blobs].
func (d *Data) Put(ctx context.Context, owner store.Owner, class store.Class, payload []byte) (store.Placed, error) {
	if d.Key != nil {
		sealed := d.Buffer(pages.Sealed(len(payload)))
		defer d.FreeBuffer(sealed)
		pages.NewSealer(d.Key).Seal(sealed, payload, 0, 0)
		payload = sealed
	}
	return d.Blobs.Put(ctx, owner, class, payload)
}

// Get implements [store.Blobs]. The range is one of the bytes that were put.
func (d *Data) Get(ctx context.Context, ref store.Ref, off, n int) (*store.Bytes, error) {
	if d.Key == nil {
		return d.Blobs.Get(ctx, ref, off, n)
	}
	size, ok := pages.Plain(int(ref.Len))
	if !ok || off < 0 || n < 1 || off+n > size {
		return nil, notSealed(ref.Blob.String())
	}
	first := off / pages.Size
	from, to := first*pages.Size, min((off+n+pages.Size-1)/pages.Size*pages.Size, size)
	sealed, err := d.Blobs.Get(ctx, ref, pages.Sealed(from), pages.Sealed(to-from))
	if err != nil {
		return nil, err
	}
	defer sealed.Release()
	plain := arena.Get(to - from)
	if !pages.Open(d.Key, plain, sealed.Parts(), first, uint64(first)) {
		arena.Put(plain)
		return nil, notSealed(ref.Blob.String())
	}
	return store.NewBytes([][]byte{plain[off-from:][:n]}, func() { arena.Put(plain) }), nil
}

// A small write is u16 length | 24 B nonce | its bytes, sealed. Several may lie one behind the
// other in a row.
const (
	smallHead     = 2
	smallOverhead = smallHead + xgcm.NonceSize + xgcm.Overhead
)

// bound tells small writes from pages, which are bound to 8 bytes.
var bound = []byte("small write")

// SmallSize returns how many bytes of a command a small write takes, and how many of a row.
func (d *Data) SmallSize(n int) int {
	if d.Key == nil {
		return n
	}
	return n + smallOverhead
}

// SealSmall returns a small write, less than 64 KiB, as it goes into a command. Without a key
// that is b.
func (d *Data) SealSmall(b []byte) []byte {
	if d.Key == nil {
		return b
	}
	sealed := binary.BigEndian.AppendUint16(make([]byte, 0, d.SmallSize(len(b))), uint16(len(b)))
	return d.Key.Seal(sealed, b, bound)
}

// OpenSmall fills p with the bytes from at on of the small writes in a row.
func (d *Data) OpenSmall(p, row []byte, at int) error {
	if d.Key == nil {
		copy(p, row[at:])
		return nil
	}
	for len(p) > 0 {
		if len(row) < smallOverhead {
			return notSealed("a small write")
		}
		size := int(binary.BigEndian.Uint16(row))
		end := size + smallOverhead
		if end > len(row) {
			return notSealed("a small write")
		}
		if at < size {
			b, ok := d.Key.Open(row[smallHead:end], bound)
			if !ok {
				return notSealed("a small write")
			}
			p = p[copy(p, b[at:]):]
		}
		row, at = row[end:], max(at-size, 0)
	}
	return nil
}
