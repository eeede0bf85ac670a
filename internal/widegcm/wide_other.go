//go:build !amd64 || purego

package widegcm

import "crypto/cipher"

func widen(_ [32]byte, _ cipher.Block, narrow cipher.AEAD) cipher.AEAD { return narrow }
