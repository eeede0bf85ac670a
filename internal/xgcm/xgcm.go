// Package xgcm is XAES-256-GCM, as C2SP specifies it: AES-256-GCM with nonces of
// 24 bytes. The first half of the nonce derives a key of its own, the second half
// is the nonce under that.
//
// A nonce must be used for one message only, as with every GCM. Of 24 random bytes
// no two are ever the same; GCM's own 12 would be after a few billion messages. Who
// has many messages at once draws most of the nonce and counts in the rest.
package xgcm

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/subtle"
)

const (
	// KeySize and NonceSize are in bytes; Overhead is how much longer a sealed
	// message is than the plain one.
	KeySize   = 32
	NonceSize = 24
	Overhead  = 16

	half = NonceSize / 2
)

// Key is a key. It may be used concurrently.
type Key struct {
	block cipher.Block
	mask  [aes.BlockSize]byte // K1 of CMAC
}

// New returns the key of the given bytes.
func New(key [KeySize]byte) *Key {
	k := &Key{block: newBlock(key[:])}
	k.block.Encrypt(k.mask[:], k.mask[:])
	top := k.mask[0] >> 7
	for i := range k.mask {
		k.mask[i] <<= 1
		if i+1 < len(k.mask) {
			k.mask[i] |= k.mask[i+1] >> 7
		}
	}
	k.mask[len(k.mask)-1] ^= top * 0b10000111
	return k
}

// Derive returns what seals messages whose nonces begin like this one. It takes the
// second half of a nonce, and the AEAD may be used for many of them.
func (k *Key) Derive(nonce []byte) cipher.AEAD {
	derived := k.deriveKey(nonce)
	aead, err := cipher.NewGCM(newBlock(derived[:]))
	if err != nil {
		panic("xgcm: " + err.Error()) // only for another size of block
	}
	return aead
}

// deriveKey returns the key of the AES-256-GCM that [Key.Derive] returns.
func (k *Key) deriveKey(nonce []byte) (derived [KeySize]byte) {
	for i := range 2 {
		b := derived[i*aes.BlockSize:][:aes.BlockSize]
		b[1], b[2] = byte(i+1), 'X'
		copy(b[4:], nonce[:half])
		subtle.XORBytes(b, b, k.mask[:])
		k.block.Encrypt(b, b)
	}
	return derived
}

// Seal appends a random nonce and the sealed message to dst. What is bound is not in
// it, and must be the same to open it.
func (k *Key) Seal(dst, message, bound []byte) []byte {
	var nonce [NonceSize]byte
	rand.Read(nonce[:]) // never fails
	return k.Derive(nonce[:]).Seal(append(dst, nonce[:]...), nonce[half:], message, bound)
}

// Open returns the message that Seal sealed; ok is false if anything differs.
func (k *Key) Open(sealed, bound []byte) (message []byte, ok bool) {
	if len(sealed) < NonceSize+Overhead {
		return nil, false
	}
	message, err := k.Derive(sealed).Open(nil, sealed[half:NonceSize], sealed[NonceSize:], bound)
	return message, err == nil
}

func newBlock(key []byte) cipher.Block {
	b, err := aes.NewCipher(key)
	if err != nil {
		panic("xgcm: " + err.Error()) // only for a wrong length
	}
	return b
}
