//go:build !purego

package widegcm

import (
	"crypto/cipher"
	"crypto/fips140"
	"crypto/subtle"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/klauspost/cpuid/v2"
)

const (
	group     = 256 // bytes of one turn of the kernel
	nonceSize = 12
	tagSize   = 16
	// maxMessage is far below where the counter of 32 bits would wrap.
	maxMessage = 1 << 30
)

var supported = cpuid.CPU.Supports(cpuid.AVX2, cpuid.AESNI, cpuid.CLMUL, cpuid.VAES, cpuid.VPCLMULQDQ) && !fips140.Enabled()

// element is a block with its bytes reversed: its low half, then its high one.
type element [2]uint64

func load(b []byte) element {
	return element{binary.BigEndian.Uint64(b[8:]), binary.BigEndian.Uint64(b)}
}

func (e element) store(b []byte) {
	binary.BigEndian.PutUint64(b, e[1])
	binary.BigEndian.PutUint64(b[8:], e[0])
}

// tables are what the assembly needs of a key, which knows their layout.
type tables struct {
	rounds [15][16]byte
	powers [group / 16]element // of the hash key, the highest first
}

// state is how far a message is. The assembly knows its layout.
type state struct{ counter, hash element }

// expand makes the round keys.
//
//go:noescape
func expand(rounds *[15][16]byte, key *[32]byte)

// dot sets a to POLYVAL's product of a and b.
//
//go:noescape
func dot(a, b *element)

// groups XORs n > 0 groups of src with the key stream into dst, and meanwhile hashes as many at
// hashed, each before the group of its turn is written.
//
//go:noescape
func groups(t *tables, s *state, dst, src, hashed *byte, n int)

type wide struct {
	cipher.AEAD // for the messages that are not whole groups
	block       cipher.Block
	tables
}

func widen(key [32]byte, block cipher.Block, narrow cipher.AEAD) cipher.AEAD {
	if !supported {
		return narrow
	}
	w := &wide{AEAD: narrow, block: block}
	expand(&w.rounds, &key)
	var zero [16]byte
	block.Encrypt(zero[:], zero[:])
	h := load(zero[:])
	carry := -(h[1] >> 63)
	h = element{h[0]<<1 ^ carry&1, h[1]<<1 ^ h[0]>>63 ^ carry&(0xC2<<56)} // times x
	for i, power := len(w.powers)-1, h; i >= 0; i-- {
		w.powers[i] = power
		dot(&power, &h)
	}
	return w
}

func takes(nonce []byte, n int) bool {
	return len(nonce) == nonceSize && n > 0 && n%group == 0 && n <= maxMessage
}

// Seal implements [cipher.AEAD].
func (w *wide) Seal(dst, nonce, plain, bound []byte) []byte {
	n := len(plain)
	if !takes(nonce, n) {
		return w.AEAD.Seal(dst, nonce, plain, bound)
	}
	all := slices.Grow(dst, n+tagSize)[:len(dst)+n+tagSize]
	out := all[len(dst):]
	s := w.begin(nonce, bound)
	// The hash is one group behind the cipher: of the first turn and the last, half is thrown away.
	before := s.hash
	groups(&w.tables, &s, &out[0], &plain[0], &plain[0], 1)
	s.hash = before
	if n > group {
		groups(&w.tables, &s, &out[group], &plain[group], &out[0], n/group-1)
	}
	var unused [group]byte
	groups(&w.tables, &s, &unused[0], &unused[0], &out[n-group], 1)
	tag := w.end(&s, nonce, len(bound), n)
	copy(out[n:], tag[:])
	return all
}

var errOpen = errors.New("widegcm: message authentication failed")

// Open implements [cipher.AEAD].
func (w *wide) Open(dst, nonce, sealed, bound []byte) ([]byte, error) {
	n := len(sealed) - tagSize
	if !takes(nonce, n) {
		return w.AEAD.Open(dst, nonce, sealed, bound)
	}
	all := slices.Grow(dst, n)[:len(dst)+n]
	out := all[len(dst):]
	s := w.begin(nonce, bound)
	groups(&w.tables, &s, &out[0], &sealed[0], &sealed[0], n/group)
	if tag := w.end(&s, nonce, len(bound), n); subtle.ConstantTimeCompare(tag[:], sealed[n:]) != 1 {
		clear(out)
		return nil, errOpen
	}
	return all, nil
}

// counterBlock returns the block of a nonce with a number.
func counterBlock(nonce []byte, number byte) (b [16]byte) {
	copy(b[:], nonce)
	b[15] = number
	return b
}

func (w *wide) begin(nonce, bound []byte) state {
	first := counterBlock(nonce, 2)
	s := state{counter: load(first[:])}
	for part := range slices.Chunk(bound, 16) {
		var padded [16]byte
		copy(padded[:], part)
		w.absorb(&s, load(padded[:]))
	}
	return s
}

func (w *wide) absorb(s *state, e element) {
	s.hash = element{s.hash[0] ^ e[0], s.hash[1] ^ e[1]}
	dot(&s.hash, &w.powers[len(w.powers)-1])
}

// end returns the tag of a message of n bytes.
func (w *wide) end(s *state, nonce []byte, bound, n int) (tag [tagSize]byte) {
	w.absorb(s, element{8 * uint64(n), 8 * uint64(bound)})
	s.hash.store(tag[:])
	mask := counterBlock(nonce, 1)
	w.block.Encrypt(mask[:], mask[:])
	subtle.XORBytes(tag[:], tag[:], mask[:])
	return tag
}
