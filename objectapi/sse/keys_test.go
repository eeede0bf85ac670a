package sse

import (
	"bytes"
	"context"
	"encoding/hex"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/internal/xgcm"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

var (
	cluster  = [32]byte{7}
	customer = &CustomerKey{key: xgcm.New([32]byte{1})}
	choices  = []Choice{
		{Info: Info{Mode: S3}}, {Info: Info{Mode: KMS, Context: `{"a":"b"}`}}, {Info: Info{Mode: KMS, BucketKey: true}},
		{Info: Info{Mode: Customer}, Customer: customer},
	}
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newBucket makes one without a key, as those are that earlier versions made.
func newBucket(t *testing.T, names store.Names, docs bucket.Docs) *bucket.Bucket {
	return must(bucket.Open(must(names.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "b", Attrs: docs.Encode()}))))
}

func (k *Keys) now(t *testing.T) *bucket.Bucket { return must(k.buckets.Read(t.Context(), "b")) }

func TestAnEnvelopeOpensOnlyAsItIsAndUnderItsName(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	k, b := New(mem, cluster), newBucket(t, mem, bucket.Docs{})
	for _, c := range choices {
		o := must(k.Generate(ctx, b, "x", c))
		b = k.now(t)
		require.False(t, bytes.Contains(o.Envelope, o.secret[:]))
		require.Equal(t, o.secret, must(k.Open(ctx, b, "x", o.Envelope, c.Customer)).secret)
		for i := range o.Envelope {
			changed := bytes.Clone(o.Envelope)
			changed[i] ^= 2
			_, err := k.Open(ctx, b, "x", changed, c.Customer)
			require.Error(t, err, "byte %d", i)
			_, err = k.Open(ctx, b, "x", o.Envelope[:max(i, 1)], c.Customer)
			require.Error(t, err, "%d bytes", i)
		}
		renamed := must(k.Rewrap(ctx, b, "x", "y", o.Envelope))
		require.Equal(t, o.secret, must(k.Open(ctx, b, "y", renamed, c.Customer)).secret)
		_, err := k.Open(ctx, b, "x", renamed, c.Customer)
		require.True(t, store.Is(err, store.KindCorrupt))
	}
	_, err := Describe([]byte{2, 1, 1})
	require.True(t, store.Is(err, store.KindUnknownFormat))
}

func TestGatewaysThatAreBehindAgreeOnTheKeys(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	stale := newBucket(t, mem, bucket.Docs{})
	made := make([]Object, 8)
	var all sync.WaitGroup
	for i := range made {
		all.Go(func() { made[i] = must(New(mem, cluster).Generate(ctx, stale, "x", choices[0])) })
	}
	all.Wait()
	k := New(mem, cluster)
	first := k.now(t)
	made = append(made, must(k.Generate(ctx, must(k.Rotate(ctx, first)), "x", choices[0])))
	for _, o := range made {
		for _, b := range []*bucket.Bucket{stale, first, k.now(t)} {
			require.Equal(t, o.secret, must(New(mem, cluster).Open(ctx, b, "x", o.Envelope, nil)).secret)
		}
	}
}

// counted counts how often a root key unwraps.
type counted struct {
	rootkey.Key
	calls int
}

func (c *counted) Unwrap(ctx context.Context, wrapped, bound []byte) ([]byte, error) {
	c.calls++
	return c.Key.Unwrap(ctx, wrapped, bound)
}

func TestTheRootKeyIsReplacedAndAskedOnce(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	old := New(mem, cluster)
	o := must(old.Generate(ctx, newBucket(t, mem, bucket.Docs{}), "x", choices[0]))
	must(old.Rotate(ctx, old.now(t)))
	root := &counted{Key: must(rootkey.Parse(strings.Repeat("1a", 32)))[0]}
	k := New(mem, cluster, root)
	b := must(k.Reroot(ctx, k.now(t)))
	require.Equal(t, []string{root.Name()}, must(StatusOf(b)).Roots)
	for range 3 {
		require.Equal(t, o.secret, must(k.Open(ctx, b, "x", o.Envelope, nil)).secret)
	}
	require.Equal(t, 1, root.calls)
	_, err := old.Open(ctx, old.now(t), "x", o.Envelope, nil)
	require.ErrorContains(t, err, "does not have the root key")
}

func TestErasureLeavesNothingOfTheKey(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	k := New(mem, cluster)
	o := must(k.Generate(ctx, newBucket(t, mem, bucket.Docs{}), "x", choices[0]))
	wrapped := must(keyrings.Of(k.now(t))).wrapped[0].Sealed
	b := must(k.Erase(ctx, k.now(t)))
	require.False(t, bytes.Contains(b.Doc(bucket.FieldKeys), wrapped))
	_, err := k.Open(ctx, b, "x", o.Envelope, nil)
	require.Same(t, ErrErased, err)
	require.Equal(t, Status{Version: 2, Erased: 1, Roots: []string{"cluster"}}, must(StatusOf(b)))

	// A new bucket of the same name has another key.
	require.NoError(t, mem.DeleteName(ctx, store.NameBucket, "b", b.Gen))
	b = newBucket(t, mem, bucket.Docs{bucket.FieldKeys: must(k.First(ctx, "b")), bucket.FieldLock: []byte("x")})
	_, err = k.Open(ctx, b, "x", o.Envelope, nil)
	require.True(t, store.Is(err, store.KindCorrupt))

	_, err = k.Erase(ctx, b)
	require.True(t, store.Is(err, store.KindDenied), "Object Lock must not be got round")
}

func TestFormat1StaysReadable(t *testing.T) {
	docs := bucket.Docs{bucket.FieldKeys: must(hex.DecodeString("01000107636c757374657248ac56ef333994c771dc6fbca7f71eb8005ae1ce64880ca0ee30e50950beabc1f124b38e119232d25569af3f3aa7a3c907c507afae5dd74b80f5ea6e07cece98b72dd15dffbe197348"))}
	b := must(bucket.Open(store.Name{Name: "b", ID: 5, Attrs: docs.Encode()}))
	for envelope, key := range map[string]*CustomerKey{
		"010101c3f07986d73bf9a7c6511c8a9df666461c45958713fdf306a70439a5584a15bd20def6eff1faf73fce4ca4681c4be5282eb4589978b793f16ef296c1313b45f3ef04de7e2a2744e1":                                                                                 nil,
		"0103011c3af71a602d96d10bbfb887bca33a7d7815bea4e8f02788ca54f54014fa9dfb6daab4686e85861e5a324421e851036a8ee8b9d829cdc141b9b6ace97ce9befcc126518a2a563628285e80af6f0aa97cc5d50a1a6340c9435cb5983e3c4ff11f6103c520b147ea3cd06eba583e256b97": customer,
	} {
		o := must(New(memstore.New(), cluster).Open(t.Context(), b, "x", must(hex.DecodeString(envelope)), key))
		require.Equal(t, [32]byte{9}, o.secret)
	}
	head := envelope{Info: Info{Mode: KMS, KeyID: "id", BucketKey: true, Context: "{}"}, version: 300}
	require.Equal(t, "0102ac0201026964027b7d", hex.EncodeToString(head.head()))
}
