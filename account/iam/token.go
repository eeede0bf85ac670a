package iam

import (
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
)

// tokenKey seals tokens: u8 format | 16 B salt | AES-256-GCM. Each has a key of its own, derived
// from the salt, so that there is no bound to how many a cluster may make.
type tokenKey [32]byte

const (
	tokenFormat = 1
	saltedAt    = 1 + 16
)

var tokenNonce [12]byte

func (k *tokenKey) derive(head []byte) cipher.AEAD {
	mac := hmac.New(sha256.New, k[:])
	mac.Write([]byte("cairn session token"))
	mac.Write(head)
	return newAEAD([32]byte(mac.Sum(nil)))
}

// seal binds plain to an access key.
func (k *tokenKey) seal(plain []byte, accessKey string) []byte {
	head := append([]byte{tokenFormat}, randomBytes(saltedAt-1)...)
	return k.derive(head).Seal(head, tokenNonce[:], plain, []byte(accessKey))
}

func (k *tokenKey) open(token []byte, accessKey string) (plain []byte, ok bool) {
	if len(token) < saltedAt || token[0] != tokenFormat {
		return nil, false
	}
	plain, err := k.derive(token[:saltedAt]).Open(nil, tokenNonce[:], token[saltedAt:], []byte(accessKey))
	return plain, err == nil
}
