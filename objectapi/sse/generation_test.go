package sse

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

// recovered sets an entry back to an earlier state, and returns the keys of generation 1.
func recovered(t *testing.T, names store.Names, earlier store.Name) *Keys {
	earlier.Gen = must(names.ReadName(t.Context(), earlier.Kind, earlier.Name)).Gen
	must(names.UpdateName(t.Context(), earlier))
	k := New(names, cluster)
	k.Follow(func() store.Era { return 1 }, nil)
	return k
}

func TestALostVersionIsNotIssuedAgain(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	k := New(mem, cluster)
	kept := []Object{must(k.Generate(ctx, newBucket(t, mem, bucket.Docs{}), "x", choices[0]))}
	before := must(mem.ReadName(ctx, store.NameBucket, "b"))
	b := must(k.Rotate(ctx, k.now(t)))
	require.EqualValues(t, keyringFormat, b.Doc(bucket.FieldKeys)[0], "versions without a gap need no list")
	lost := must(k.Generate(ctx, b, "x", choices[0]))

	k = recovered(t, mem, before)
	for _, version := range []uint32{1_000_001, 1_000_002} {
		_, err := k.Open(ctx, k.now(t), "x", lost.Envelope, nil)
		require.Same(t, ErrLost, err)
		b = must(k.Rotate(ctx, k.now(t)))
		require.Equal(t, version, must(StatusOf(b)).Version)
		kept = append(kept, must(k.Generate(ctx, b, "x", choices[0])))
	}
	b = must(k.Reroot(ctx, b))
	for _, o := range kept {
		require.Equal(t, o.secret, must(k.Open(ctx, b, "x", o.Envelope, nil)).secret)
	}
	for _, stored := range must(StoredKeys(must(mem.ReadName(ctx, store.NameBucket, "b")))) {
		must(k.root.Unwrap(ctx, stored.Wrapped, stored.Bound))
	}

	k = recovered(t, mem, before)
	require.EqualValues(t, 1_000_001, must(StatusOf(must(k.Erase(ctx, k.now(t))))).Version)
}

func TestALostFirstVersionIsNotIssuedAgain(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	b := newBucket(t, mem, bucket.Docs{})
	before := must(mem.ReadName(ctx, store.NameBucket, "b"))
	lost := must(New(mem, cluster).Generate(ctx, b, "x", choices[0]))

	k := recovered(t, mem, before)
	must(k.Generate(ctx, k.now(t), "x", choices[0]))
	require.Equal(t, Status{Version: 1_000_001, Roots: []string{"cluster"}}, must(StatusOf(k.now(t))))
	_, err := k.Open(ctx, k.now(t), "x", lost.Envelope, nil)
	require.Same(t, ErrLost, err)
}

func TestALostVersionOfTheKMSKeyIsReported(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	k := New(mem, cluster)
	id := must(k.Generate(ctx, newBucket(t, mem, bucket.Docs{}), "x", choices[1])).KeyID
	before := must(mem.ReadName(ctx, store.NameKey, id))
	must(k.kms.Rotate(ctx, id))
	lost := must(k.Generate(ctx, k.now(t), "x", choices[1]))

	k = recovered(t, mem, before)
	_, err := k.Open(ctx, k.now(t), "x", lost.Envelope, nil)
	require.Same(t, ErrLost, err)
	require.ErrorIs(t, k.Check(ctx, k.now(t), "x", lost.Envelope), kms.ErrLost)
}

func TestTheWrongRootKeyAddsNoVersion(t *testing.T) {
	ctx, mem := t.Context(), memstore.New()
	right := New(mem, cluster, must(rootkey.Parse(strings.Repeat("aa", 32)))...)
	wrong := New(mem, cluster, must(rootkey.Parse(strings.Repeat("bb", 32)))...)
	must(right.Generate(ctx, newBucket(t, mem, bucket.Docs{}), "x", choices[0]))
	before := right.now(t).Doc(bucket.FieldKeys)

	_, err := wrong.Rotate(ctx, wrong.now(t))
	require.ErrorContains(t, err, "does not have the root key")
	_, err = wrong.Erase(ctx, wrong.now(t))
	require.ErrorContains(t, err, "does not have the root key")
	require.Equal(t, before, right.now(t).Doc(bucket.FieldKeys))
}

func TestNoObjectMovesToANewKeyThatCanBeLost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(store.Epoch2020.Add(time.Hour)))
		ctx, mem := t.Context(), memstore.New()
		k := New(mem, cluster)
		nodeBehind := store.Errorf(store.KindUnavailable, "replicate keys", "a node is behind")
		replicated := error(nodeBehind)
		k.Follow(nil, func(context.Context) error { return errors.New("another node is down") })
		k.FollowRunning(func(context.Context) error { return replicated })
		o := must(k.Generate(ctx, newBucket(t, mem, bucket.Docs{}), "x", choices[0]))
		key := must(k.kms.Create(ctx, kms.Spec{Owner: k.now(t).Owner}))
		move := func() error {
			_, err := k.Change(ctx, k.now(t), "x", &o, Choice{Info: Info{Mode: KMS, KeyID: key.ID}})
			return err
		}
		require.ErrorIs(t, move(), nodeBehind)
		replicated = nil
		require.NoError(t, move())
		replicated = nodeBehind
		require.NoError(t, move(), "every node has had the key")

		must(k.kms.Rotate(ctx, key.ID))
		require.ErrorIs(t, move(), nodeBehind)
		time.Sleep(newKeyAge + time.Hour)
		require.NoError(t, move())
		must(k.Rotate(ctx, k.now(t)))
		require.ErrorIs(t, move(), nodeBehind)
	})
}
