package oidc

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/go-jose/go-jose/v4"
	"golang.org/x/sync/singleflight"

	"github.com/cairn-storage/cairn/internal/egress"
)

const (
	freshFor   = 10 * time.Minute // so long a key that the issuer withdrew is still believed
	staleFor   = time.Hour
	retryAfter = 10 * time.Second
	maxSets    = 1024
)

// Verifier verifies tokens and remembers keys. Its methods may be called concurrently. It has no
// goroutine but while a fetch runs.
type Verifier struct {
	guard    *egress.Guard
	fetching singleflight.Group

	mu   sync.Mutex
	sets map[string]keySet // by Provider.cacheKey
}

// keySet is what is known of an issuer's keys.
type keySet struct {
	keys           []jose.JSONWebKey
	fetched, tried time.Time
	err            error // of the last try
}

// NewVerifier returns a verifier that reaches issuers through a guard.
func NewVerifier(guard *egress.Guard) *Verifier {
	return &Verifier{guard: guard, sets: map[string]keySet{}}
}

// cacheKey has the thumbprints, since keys that one account's let in are no good for another.
func (p Provider) cacheKey() string { return fmt.Sprintf("%q %q", p.Issuer, p.Thumbprints) }

// open returns the payload of a token that a key of the provider signed.
func (v *Verifier) open(ctx context.Context, p Provider, signed *jose.JSONWebSignature, now time.Time) ([]byte, error) {
	if set := v.known(p); now.Sub(set.fetched) < freshFor {
		if payload, ok := set.open(signed); ok {
			return payload, nil
		}
	}
	result, _, _ := v.fetching.Do(p.cacheKey(), func() (any, error) { return v.refresh(ctx, p, now), nil })
	set := result.(keySet)
	if payload, ok := set.open(signed); ok && now.Sub(set.fetched) < staleFor {
		return payload, nil
	}
	if set.err != nil {
		return nil, set.err
	}
	return nil, invalid("no key of the provider verifies its signature")
}

func (v *Verifier) known(p Provider) keySet {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.sets[p.cacheKey()]
}

// refresh fetches the keys, unless that was tried a moment ago.
func (v *Verifier) refresh(ctx context.Context, p Provider, now time.Time) keySet {
	set := v.known(p)
	if now.Sub(set.tried).Abs() < retryAfter {
		return set
	}
	// Others wait for the result, so the one who asked first cannot spoil it by leaving.
	keys, err := v.fetch(context.WithoutCancel(ctx), p)
	if set.tried, set.err = now, err; err == nil {
		set.keys, set.fetched = keys, now
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	for other := range v.sets {
		if len(v.sets) < maxSets {
			break
		}
		delete(v.sets, other)
	}
	v.sets[p.cacheKey()] = set
	return set
}

func (s keySet) open(signed *jose.JSONWebSignature) (payload []byte, ok bool) {
	header := signed.Signatures[0].Header
	for _, k := range s.keys {
		if header.KeyID != "" && k.KeyID != header.KeyID || k.Algorithm != "" && k.Algorithm != header.Algorithm {
			continue
		}
		if payload, err := signed.Verify(k.Key); err == nil {
			return payload, true
		}
	}
	return nil, false
}
