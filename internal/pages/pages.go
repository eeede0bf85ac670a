// Package pages is how encrypted bytes lie in a blob: in pages, one behind the other and each
// sealed by itself, so that any range can be read alone.
//
// A page is up to 16 KiB | 16 B tag | 20 B beginning of the nonce, the same in all pages of a
// blob; only the last is shorter. The page's number in the blob is the rest of the nonce. So
// no two pages have one nonce, whoever makes a blob and however often: a [Sealer] draws the
// beginning, and seals each page once.
//
// A page opens only under its key, at its number in the blob, and for the place that it was
// sealed for.
package pages

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"slices"

	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/xgcm"
)

const (
	// Size is how many bytes a page has, and Overhead how much longer it is when it is sealed.
	Size     = 16 << 10
	Overhead = xgcm.Overhead + drawn

	drawn = xgcm.NonceSize - 4
)

// Sealed returns how long n bytes are when they are sealed.
func Sealed(n int) int { return n + (n+Size-1)/Size*Overhead }

// Plain returns how many bytes are that long when they are sealed; ok is false if none are.
func Plain(sealed int) (n int, ok bool) {
	n = sealed - (sealed+Size+Overhead-1)/(Size+Overhead)*Overhead
	return n, n >= 0 && Sealed(n) == sealed
}

// Sealer seals the pages of one blob.
type Sealer struct {
	nonce [xgcm.NonceSize]byte
	aead  cipher.AEAD
}

// NewSealer begins a blob.
func NewSealer(k *xgcm.Key) *Sealer {
	s := &Sealer{}
	rand.Read(s.nonce[:drawn]) // never fails
	s.aead = k.Derive(s.nonce[:])
	return s
}

// Seal seals pages, which must not have been sealed before: the first has the number at in the
// blob and is for a place, and each further one is for the next. sealed is as long as [Sealed]
// says.
func (s *Sealer) Seal(sealed, plain []byte, at int, place uint64) {
	var bound [8]byte
	for len(plain) > 0 {
		n := min(len(plain), Size)
		binary.BigEndian.PutUint32(s.nonce[drawn:], uint32(at))
		binary.BigEndian.PutUint64(bound[:], place)
		s.aead.Seal(sealed[:0], s.nonce[xgcm.NonceSize/2:], plain[:n], bound[:])
		copy(sealed[n+xgcm.Overhead:], s.nonce[:drawn])
		sealed, plain = sealed[n+Overhead:], plain[n:]
		at, place = at+1, place+1
	}
}

// Open opens the pages that parts have in a row, of which at and place are as for Seal. plain is
// as long as they are together. It reports whether they are what was sealed there.
func Open(k *xgcm.Key, plain []byte, parts [][]byte, at int, place uint64) bool {
	parts = slices.Clone(parts)
	whole := arena.Get(min(len(plain), Size) + Overhead) // a page, if it does not lie in one part
	defer arena.Put(whole)
	var nonce [xgcm.NonceSize]byte
	var bound [8]byte
	var aead cipher.AEAD
	for len(plain) > 0 {
		n := min(len(plain), Size)
		var from []byte
		from, parts = next(parts, whole[:n+Overhead])
		if begin := from[n+xgcm.Overhead:]; aead == nil || !bytes.Equal(begin, nonce[:drawn]) {
			copy(nonce[:], begin)
			aead = k.Derive(nonce[:])
		}
		binary.BigEndian.PutUint32(nonce[drawn:], uint32(at))
		binary.BigEndian.PutUint64(bound[:], place)
		if _, err := aead.Open(plain[:0:n], nonce[xgcm.NonceSize/2:], from[:n+xgcm.Overhead], bound[:]); err != nil {
			return false
		}
		plain, at, place = plain[n:], at+1, place+1
	}
	return true
}

// next takes as many bytes as buf has from parts. It copies them to buf if they do not lie
// in one piece.
func next(parts [][]byte, buf []byte) (b []byte, rest [][]byte) {
	for len(parts[0]) == 0 {
		parts = parts[1:]
	}
	if n := len(buf); len(parts[0]) >= n {
		b = parts[0][:n]
		parts[0] = parts[0][n:]
		return b, parts
	}
	for to := buf; len(to) > 0; {
		n := copy(to, parts[0])
		if to, parts[0] = to[n:], parts[0][n:]; len(parts[0]) == 0 {
			parts = parts[1:]
		}
	}
	return buf, parts
}
