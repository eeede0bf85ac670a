package signedurl

import (
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"net/netip"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestWhatAPatternCovers(t *testing.T) {
	for _, c := range []struct {
		pattern, path, query string
		want                 bool
	}{
		{"*", "/a", "q", true},
		{"https://*", "/a", "q", true},
		{"http://*", "/a", "", false},
		{"*example.com", "/", "", true},
		{"*example.com", "/a", "", false},
		{"http*://WWW.example.com/a/*", "/a/b/c", "q", true},
		{"https://www.example.com/a/?", "/a/b", "", true},
		{"https://www.example.com/a", "/a", "q", false},
		{"https://www.example.com/a?x=*", "/a", "x=1", true},
		{`https://www.example.com/*\?x=1`, "/a", "x=1", true},
		{`https://www.example.com/*\?x=1`, "/a", "x=2", false},
		// The client writes what the pattern asks for into a part that is his.
		{"http*://www.example.com/a/*", "/secret", "://www.example.com/a/", false},
		{"https://*/a/*", "/secret/a/", "", false},
		{"https://www.example.com/*.jpg", "/secret", ".jpg", false},
		{"www.example.com/*", "/a", "", false},
	} {
		require.Equal(t, c.want, covers(c.pattern, resource{"https", "www.example.com", c.path, c.query}), "%+v", c)
	}
}

func TestSigners(t *testing.T) {
	mem := memstore.New()
	_, err := mem.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "media", Owner: "o"})
	require.NoError(t, err)
	buckets := bucket.NewRegistry(mem)
	b, err := buckets.Read(t.Context(), "media")
	require.NoError(t, err)
	add := func(key any) (string, error) {
		der, err := x509.MarshalPKIXPublicKey(key)
		require.NoError(t, err)
		e, err := Add(t.Context(), buckets, b, pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der}), "p/")
		return e.ID, err
	}
	ofBits := func(bits uint, n int64) *rsa.PublicKey {
		return &rsa.PublicKey{N: new(big.Int).Add(new(big.Int).Lsh(big.NewInt(1), bits-1), big.NewInt(2*n+1)), E: 65537}
	}
	p384, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	require.NoError(t, err)
	for _, unfit := range []any{ofBits(1024, 0), ofBits(8192, 0), p384.Public(), make(ed25519.PublicKey, ed25519.PublicKeySize)} {
		_, err := add(unfit)
		require.Equal(t, store.KindInvalid, store.KindOf(err))
	}
	var id string
	for n := range int64(maxSigners) {
		id, err = add(ofBits(2048, n))
		require.NoError(t, err)
	}
	_, err = add(ofBits(2048, 0))
	require.Equal(t, store.KindExists, store.KindOf(err))
	_, err = add(ofBits(4096, 0))
	require.Equal(t, store.KindTooLarge, store.KindOf(err))
	require.NoError(t, Remove(t.Context(), buckets, b, id))
	require.Equal(t, store.KindNotFound, store.KindOf(Remove(t.Context(), buckets, b, id)))
	_, err = add(ofBits(4096, 0))
	require.NoError(t, err)
}

// FuzzURL takes every policy for signed. One without a time of expiry must not open anything.
func FuzzURL(f *testing.F) {
	f.Add("/b/k?x=1&Expires=5&Signature=AAAA&Key-Pair-Id=K", "")
	f.Add("/b/k?Policy=e30_&Signature=AAAA&Key-Pair-Id=K", `{"Statement":[{"Resource":"http*://h/b/*\\?x","Condition":{"DateLessThan":{"AWS:EpochTime":5},"IpAddress":{"AWS:SourceIp":"::/0"}}}]}`)
	f.Fuzz(func(t *testing.T, target, policy string) {
		u, err := Parse("http", "h", target)
		if err != nil {
			return
		}
		if u.expires != nil {
			policy = string(u.policy)
		}
		s, err := parsePolicy([]byte(policy))
		if u.expires != nil {
			require.NoError(t, err, "no URL breaks out of its canned policy")
			require.Equal(t, condition{Before: &moment{u.expires}}, s.Condition)
		}
		if err == nil && s.check(u.resource, netip.IPv6Loopback(), time.Unix(1, 0)) == nil {
			require.Error(t, s.check(u.resource, netip.IPv6Loopback(), time.Unix(*s.Condition.Before.Seconds, 0)))
		}
	})
}
