package frame

import (
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"

	"github.com/cairn-storage/cairn/internal/xgcm"
)

// Key is the key of one version of an object. It may be used concurrently.
type Key struct{ x *xgcm.Key }

// NewKey returns the key of the given bytes.
func NewKey(secret [xgcm.KeySize]byte) *Key { return &Key{xgcm.New(secret)} }

// chunks seals or opens the chunks of one blob.
type chunks struct {
	aead  cipher.AEAD
	bound [16]byte
	nonce [xgcm.NonceSize / 2]byte
}

func (k *Key) chunks(f Frame, at Place) chunks {
	c := chunks{aead: k.x.Derive(f.Salt[:])}
	binary.BigEndian.PutUint16(c.bound[0:], uint16(at.Part))
	binary.BigEndian.PutUint64(c.bound[2:], uint64(at.Offset))
	c.bound[10] = flag(at.Last)
	binary.BigEndian.PutUint32(c.bound[11:], f.Size)
	c.bound[15] = byte(f.Codec)
	return c
}

func (c *chunks) nonceOf(chunk int, final bool) []byte {
	binary.BigEndian.PutUint32(c.nonce[:], uint32(chunk))
	c.nonce[4] = flag(final)
	return c.nonce[:]
}

func flag(set bool) byte {
	if set {
		return 1
	}
	return 0
}

// Seal draws the salt of f, whose other fields are set, and appends the sealed payload to
// dst. They must not overlap, but that a payload of one chunk may be sealed where it is.
func (k *Key) Seal(dst, payload []byte, f *Frame, at Place) []byte {
	rand.Read(f.Salt[:]) // never fails
	c := k.chunks(*f, at)
	for i := 0; len(payload) > 0; i++ {
		n := min(len(payload), Chunk)
		dst = c.aead.Seal(dst, c.nonceOf(i, n == len(payload)), payload[:n], c.bound[:])
		payload = payload[n:]
	}
	return dst
}

// Opener gives bytes of a sealed payload. It belongs to one goroutine.
type Opener struct {
	chunks
	stored int      // the length of the whole sealed payload
	parts  [][]byte // of it, from the chunk of off on; never written to
	used   int      // bytes of parts[0] that were opened
	off    int      // the next byte of the payload that is wanted
	left   int
}

// Open starts on the bytes [off, off+n) of a payload that has stored bytes when sealed. parts
// are its [Span], cut anywhere.
func (k *Key) Open(f Frame, at Place, stored int, parts [][]byte, off, n int) *Opener {
	return &Opener{chunks: k.chunks(f, at), stored: stored, parts: parts, off: off, left: n}
}

// PayloadLen returns the length of a payload that has stored bytes when sealed.
func PayloadLen(stored int) int {
	return max(stored-(stored+sealedChunk-1)/sealedChunk*Overhead, 0)
}

// Left returns how many bytes Next has still to give.
func (o *Opener) Left() int { return o.left }

// Next opens as many chunks into buf as fit while they are sealed, which must be one at
// least, and returns the wanted bytes of them. Every byte it gives is authentic; else the
// error is [store.KindCorrupt].
func (o *Opener) Next(buf []byte) ([]byte, error) {
	skip, filled := o.off%Chunk, 0
	for chunk := o.off / Chunk; filled < skip+o.left; chunk++ {
		rest := o.stored - chunk*sealedChunk
		n := min(rest, sealedChunk)
		if n <= Overhead {
			return nil, damaged("it is shorter than its metadata says")
		}
		if filled+n > len(buf) {
			if filled == 0 {
				return nil, damaged("it is longer than its metadata says")
			}
			break
		}
		room := buf[filled : filled+n]
		if _, err := o.aead.Open(room[:0], o.nonceOf(chunk, n == rest), o.take(room), o.bound[:]); err != nil {
			return nil, damaged("it was modified, or belongs to a different object or offset")
		}
		filled += n - Overhead
	}
	out := buf[skip:min(filled, skip+o.left)]
	o.off, o.left = o.off+len(out), o.left-len(out)
	return out, nil
}

// take returns the next len(room) sealed bytes, fewer if there are no more: where they are
// if that is in one part, else copied together in room.
func (o *Opener) take(room []byte) []byte {
	n := 0
	for n < len(room) && len(o.parts) > 0 {
		p := o.parts[0][o.used:]
		if n == 0 && len(p) >= len(room) {
			o.used += len(room)
			return p[:len(room)]
		}
		m := copy(room[n:], p)
		if n, o.used = n+m, o.used+m; m == len(p) {
			o.parts, o.used = o.parts[1:], 0
		}
	}
	return room[:n]
}
