package rootkey

import (
	"context"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/store"
)

// local is a key that the process holds.
type local struct {
	name string
	key  *xgcm.Key
}

// Derived is the name of the key of [OfCluster].
const Derived = "cluster"

// OfCluster returns the root key that every node has: one derived from the cluster's key.
func OfCluster(clusterKey [32]byte) Key { return newLocal(Derived, clusterKey[:]) }

// Parse reads keys of 64 hex digits each, with white space or commas between them.
func Parse(text string) (Ring, error) {
	var ring Ring
	for i, word := range strings.Fields(strings.ReplaceAll(text, ",", " ")) {
		secret, err := hex.DecodeString(word)
		if err != nil || len(secret) != xgcm.KeySize {
			return nil, fmt.Errorf("key %d is not 64 hex digits; generate one with: openssl rand -hex 32", i+1)
		}
		ring = append(ring, newLocal("local:"+hex.EncodeToString(derive(secret, "cairn root key name v1", 8)), secret))
	}
	if len(ring) == 0 {
		return nil, errors.New("there is no key; generate one with: openssl rand -hex 32")
	}
	return ring, nil
}

func newLocal(name string, secret []byte) *local {
	return &local{name, xgcm.New([xgcm.KeySize]byte(derive(secret, "cairn root key v1", xgcm.KeySize)))}
}

func derive(secret []byte, purpose string, n int) []byte {
	b, err := hkdf.Key(sha256.New, secret, nil, purpose, n)
	if err != nil {
		panic("rootkey: " + err.Error()) // only for a key that is too long
	}
	return b
}

func (l *local) Name() string { return l.name }

func (l *local) Wrap(_ context.Context, secret, bound []byte) ([]byte, error) {
	return l.key.Seal(nil, secret, bound), nil
}

func (l *local) Unwrap(_ context.Context, wrapped, bound []byte) ([]byte, error) {
	secret, ok := l.key.Open(wrapped, bound)
	if !ok {
		return nil, &store.Error{Op: "unwrap key", Kind: store.KindCorrupt, Resource: l.name, Hint: "the wrapped key was modified, or was wrapped for a different purpose"}
	}
	return secret, nil
}
