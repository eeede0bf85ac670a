// Package rootkey is the top of the hierarchy of S3's keys: what the keys of buckets are
// wrapped under.
//
// A root [Key] is local (32 bytes from a file or the environment, or derived from the
// cluster's key) or lies in an external service, which it never leaves ([Vault]). A [Ring] is
// all that a node has: the first wraps, and each unwraps what it has wrapped. So a root key is
// replaced by putting another before it, wrapping everything anew, and taking it out.
//
// Nothing here has state or starts a goroutine. No key stands in a name or an error.
package rootkey

import (
	"context"
	"fmt"

	"github.com/cairn-storage/cairn/store"
)

// Key wraps secrets. Its methods may be called concurrently.
type Key interface {
	// Name tells the key from others, is the same on every node, and is no secret. It has at
	// most 255 bytes.
	Name() string
	// Wrap seals a secret. What is bound is not in the result, and must be the same to unwrap it.
	// A service that does not answer is [store.KindUnavailable].
	Wrap(ctx context.Context, secret, bound []byte) ([]byte, error)
	// Unwrap undoes Wrap, or fails if anything differs.
	Unwrap(ctx context.Context, wrapped, bound []byte) ([]byte, error)
}

// Ring is one root key or more.
type Ring []Key

// Wrapped is a secret under a root key.
type Wrapped struct {
	Root   string // the key's name
	Sealed []byte
}

// Stored is a wrapped secret with what it is bound to.
type Stored struct {
	Wrapped
	Bound []byte
}

// Conditional is a key that may not always wrap, for example while other nodes lack it.
type Conditional interface {
	Key
	// MayWrap reports whether to wrap with this key rather than with a later one of the ring. With
	// an error, none of them may wrap.
	MayWrap(ctx context.Context) (bool, error)
}

// Names returns the names of the keys, in their order.
func (r Ring) Names() (names []string) {
	for _, k := range r {
		names = append(names, k.Name())
	}
	return names
}

// Wrap seals a secret under the first key that may wrap.
func (r Ring) Wrap(ctx context.Context, secret, bound []byte) (Wrapped, error) {
	for _, k := range r {
		if c, ok := k.(Conditional); ok {
			allowed, err := c.MayWrap(ctx)
			if err != nil {
				return Wrapped{}, err
			}
			if !allowed {
				continue
			}
		}
		sealed, err := k.Wrap(ctx, secret, bound)
		return Wrapped{k.Name(), sealed}, err
	}
	return Wrapped{}, store.Errorf(store.KindUnavailable, "wrap key", "none of this node's root keys may wrap; run `cairn doctor`")
}

// Unwrap opens a secret with the key that wrapped it; without that one the error is
// [store.KindUnavailable].
func (r Ring) Unwrap(ctx context.Context, w Wrapped, bound []byte) ([]byte, error) {
	for _, k := range r {
		if k.Name() == w.Root {
			return k.Unwrap(ctx, w.Sealed, bound)
		}
	}
	return nil, &store.Error{
		Op: "unwrap key", Kind: store.KindUnavailable, Err: fmt.Errorf("this node does not have the root key %q", w.Root),
		Hint: "configure the same encryption settings on every node",
	}
}
