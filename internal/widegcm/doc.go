// Package widegcm is AES-256-GCM that takes two blocks an instruction where the processor has
// VAES and VPCLMULQDQ (AMD since Zen 3, Intel since Ice Lake). The standard library takes one,
// which makes decryption the largest single cost of a GET.
//
// Only messages of whole groups of 256 bytes go that way. All others, other processors, the tag
// purego and FIPS mode get the standard library's, to which the tests hold it byte for byte. No
// branch or address depends on a key or on data.
//
// GHASH is computed as POLYVAL of the reversed blocks (RFC 8452, appendix A), with one reduction
// for 16 blocks.
package widegcm

import (
	"crypto/aes"
	"crypto/cipher"
)

// New returns the AEAD of a key, with nonces of 12 bytes and tags of 16. It may be used
// concurrently. Making it costs about as much as sealing a few KiB.
func New(key [32]byte) cipher.AEAD {
	block, _ := aes.NewCipher(key[:]) // fails for other lengths of key
	aead, _ := cipher.NewGCM(block)   // and of block
	return widen(key, block, aead)
}
