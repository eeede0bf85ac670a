package bucket

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestFormat(t *testing.T) {
	tags := []machine.Pair{{Name: "a", Value: "bc"}}
	golden := []byte{1, 1, 5, 1, 'a', 2, 'b', 'c'}
	require.Equal(t, golden, (&Docs{FieldTags: EncodeTags(tags)}).Encode())
	b, err := Open(store.Name{Attrs: golden})
	require.NoError(t, err)
	back, err := b.Tags()
	require.NoError(t, err)
	require.Equal(t, tags, back)

	for attrs, kind := range map[string]store.ErrKind{
		"\x09": store.KindUnknownFormat, "\x01\x77\x00": store.KindUnknownFormat,
		"\x01\x01": store.KindCorrupt, "\x01\x01\x05\x01": store.KindCorrupt, "\x01\x01\x01\x09": store.KindCorrupt,
	} {
		if b, err = Open(store.Name{Attrs: []byte(attrs)}); err == nil {
			_, err = b.Tags()
		}
		require.True(t, store.Is(err, kind), "%q: %v", attrs, err)
	}
}

func create(t *testing.T, names store.Names) *Bucket {
	n, err := names.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "b"})
	require.NoError(t, err)
	b, err := Open(n)
	require.NoError(t, err)
	return b
}

func TestChangesAtOnceAreAllKept(t *testing.T) {
	mem := memstore.New()
	r, b := NewRegistry(mem), create(t, mem)
	texts := Named[string]{Field: FieldMetrics, Parse: func(doc []byte) (*string, error) { return new(string(doc)), nil }}
	var g errgroup.Group
	for i := range 10 {
		g.Go(func() error {
			_, err := r.Update(t.Context(), b, func(now *Bucket, docs *Docs) error {
				all, err := texts.Of(now)
				docs[texts.Field] = With(all, strconv.Itoa(i), []byte{'a' + byte(i)})
				return err
			})
			return err
		})
	}
	require.NoError(t, g.Wait())
	b, err := r.Lookup(t.Context(), "b")
	require.NoError(t, err)
	all, err := texts.Of(b)
	require.NoError(t, err)
	got := ""
	for _, e := range all {
		got += e.ID + *e.Value
	}
	require.Equal(t, "0a1b2c3d4e5f6g7h8i9j", got)
}

func TestAChangeDoesNotReachASuccessorOfTheSameName(t *testing.T) {
	mem := memstore.New()
	r, old := NewRegistry(mem), create(t, mem)
	require.NoError(t, mem.DeleteName(t.Context(), store.NameBucket, "b", old.Gen))
	fresh := create(t, mem)
	set := func(n int) func(*Bucket, *Docs) error {
		return func(_ *Bucket, docs *Docs) error {
			docs[FieldPolicy] = make([]byte, n)
			return nil
		}
	}
	_, err := r.Update(t.Context(), old, set(1))
	require.Equal(t, machine.ReasonBucket, store.ReasonOf(err))
	_, err = r.Update(t.Context(), fresh, set(DefaultRoom+1))
	require.Equal(t, ReasonSettings, store.ReasonOf(err))
}
