package offsite

import (
	"bytes"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"strings"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// Key seals what is exported, so that the store, and whoever reads the bucket, sees
// only sizes and numbers of objects.
type Key struct {
	id     string
	seal   *xgcm.Key
	nonces []byte
}

const keyHint = "generate one with `openssl rand -hex 32 > FILE`, and keep a copy outside the cluster"

// ReadKey reads a file with a key: 64 hex digits.
func ReadKey(file string) (*Key, error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, &store.Error{Op: "read key", Kind: store.KindInvalid, Err: err, Hint: keyHint}
	}
	secret, err := hex.DecodeString(strings.TrimSpace(string(b)))
	if err != nil || len(secret) != xgcm.KeySize {
		return nil, &store.Error{Op: "read key", Kind: store.KindInvalid, Resource: file, Err: errors.New("it is not 64 hex digits"), Hint: keyHint}
	}
	return NewKey(secret), nil
}

// NewKey derives a key from a secret.
func NewKey(secret []byte) *Key {
	part := func(use string) []byte {
		b, err := hkdf.Key(sha256.New, secret, nil, "cairn export: "+use, xgcm.KeySize)
		if err != nil {
			panic("hkdf: " + err.Error()) // only for longer keys
		}
		return b
	}
	return &Key{id: hex.EncodeToString(part("id")[:8]), seal: xgcm.New([xgcm.KeySize]byte(part("seal"))), nonces: part("nonces")}
}

// ID tells keys apart, and nothing about them.
func (k *Key) ID() string { return k.id }

// One of each serves all; both may be used concurrently.
var (
	encoder = sync.OnceValue(func() *zstd.Encoder {
		e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderCRC(false))
		if err != nil {
			panic("zstd: " + err.Error()) // only for wrong options
		}
		return e
	})
	decoder = sync.OnceValue(func() *zstd.Decoder {
		d, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(maxObject), zstd.WithDecoderConcurrency(0))
		if err != nil {
			panic("zstd: " + err.Error())
		}
		return d
	})
)

// Pack returns plain as it is stored: compressed, and with a key 24 B nonce | sealed. The
// nonce follows from the message, so that the same is stored the same, and no nonce is ever
// used for two messages. as says what it is, and is bound to what is sealed. k may be nil.
//
// buf is for what is between. The result is always new: a request that failed may go on
// sending it for a while, and must not find what is not sealed yet in its place.
func (k *Key) Pack(buf, plain []byte, as string) []byte {
	message := encoder().EncodeAll(plain, buf[:0])
	if k == nil {
		return bytes.Clone(message)
	}
	nonce := k.nonce(message, as)
	b := append(make([]byte, 0, len(nonce)+len(message)+xgcm.Overhead), nonce...)
	return k.seal.Derive(nonce).Seal(b, nonce[len(nonce)/2:], message, []byte(as))
}

func (k *Key) nonce(message []byte, as string) []byte {
	mac := hmac.New(sha256.New, k.nonces)
	mac.Write([]byte(as + "\x00"))
	mac.Write(message)
	return mac.Sum(nil)[:xgcm.NonceSize]
}

// Unpack returns what was packed, in buf if that is large enough. It uses packed up.
func (k *Key) Unpack(buf, packed []byte, as string) ([]byte, error) {
	if k != nil {
		if len(packed) < xgcm.NonceSize+xgcm.Overhead {
			return nil, errors.New("it is too short")
		}
		nonce, sealed := packed[:xgcm.NonceSize], packed[xgcm.NonceSize:]
		var err error
		if packed, err = k.seal.Derive(nonce).Open(sealed[:0], nonce[len(nonce)/2:], sealed, []byte(as)); err != nil {
			return nil, errors.New("it was modified, or encrypted with a different key or name")
		}
	}
	return decoder().DecodeAll(packed, buf[:0])
}
