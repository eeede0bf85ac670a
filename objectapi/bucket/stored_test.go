package bucket

import (
	"bytes"
	"context"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func large(b byte) []byte { return bytes.Repeat([]byte{b}, 100<<10) }

func set(r *Registry, b *Bucket, f Field, doc []byte) (*Bucket, error) {
	return r.Update(context.Background(), b, func(_ *Bucket, docs *Docs) error { docs[f] = doc; return nil })
}

func entryBytes(t *testing.T, s store.Names, b *Bucket) int {
	n, err := s.ReadName(t.Context(), store.NameBucket, b.Name)
	require.NoError(t, err)
	return len(n.Attrs)
}

func TestAChangeSendsOnlyWhatChanged(t *testing.T) {
	s, reads, written := memstore.New(machine.New()), 0, 0
	counted := &memstore.Faulty{
		Store:     s,
		BeforeAsk: func(context.Context, []byte, []byte) error { reads++; return nil },
		BeforeDo:  func(_ context.Context, _, cmd []byte) error { written += len(cmd); return nil },
	}
	b, err := set(NewRegistry(s), create(t, s), FieldLifecycle, large(1))
	require.NoError(t, err)
	other := NewRegistry(counted)
	for i := range 4 {
		b, err = set(other, b, FieldTags, []byte{1, 'n', 1, byte(i)})
		require.NoError(t, err)
		require.Less(t, entryBytes(t, s, b), 100)
		require.Equal(t, min(i, 1), reads, "it is read when it is needed, once")
		require.Equal(t, large(1), b.Doc(FieldLifecycle))
	}
	require.Zero(t, written)
}

func TestConcurrentChangesLeaveTheirDocuments(t *testing.T) {
	s := memstore.New(machine.New())
	b := create(t, s)
	var writers sync.WaitGroup
	for w := range 8 {
		writers.Go(func() {
			for i := range 3 {
				_, err := set(NewRegistry(s), b, FieldPolicy, large(byte(w%3+i)))
				assert.NoError(t, err)
			}
		})
	}
	writers.Wait()
	b, err := NewRegistry(s).Read(t.Context(), b.Name)
	require.NoError(t, err)
	doc, err := b.Load(FieldPolicy)
	require.NoError(t, err)
	require.Len(t, doc, 100<<10)

	for i := range 20 {
		_, err := set(NewRegistry(s), b, FieldPolicy, large(byte(10+i)))
		require.NoError(t, err)
	}
	require.Equal(t, 2, s.Stats().Rows, "the document in force and its predecessor")
}

// The first writer has stored its document when a second one stores another, and then wins.
func TestADocumentOutlivesARivalUntilItIsDecided(t *testing.T) {
	s := memstore.New(machine.New())
	b := create(t, s)
	rival := &memstore.Faulty{Store: s, AfterDo: func(ctx context.Context, _, _ []byte) error {
		return machine.NewClient(s).PutSetting(ctx, b.NS(), b.Gen, machine.SettingID{Field: uint8(FieldPolicy)}, large(2))
	}}
	b, err := set(NewRegistry(rival), b, FieldPolicy, large(1))
	require.NoError(t, err)
	require.Equal(t, large(1), b.Doc(FieldPolicy))
}

func TestALargeDocumentInTheRegistryMovesOutWithTheNextChange(t *testing.T) {
	s := memstore.New(machine.New())
	n, err := s.ReadName(t.Context(), store.NameBucket, create(t, s).Name)
	require.NoError(t, err)
	docs := Docs{FieldLifecycle: large(1)}
	n.Attrs = docs.Encode()
	n, err = s.UpdateName(t.Context(), n)
	require.NoError(t, err)
	b, err := Open(n)
	require.NoError(t, err)
	require.Greater(t, entryBytes(t, s, b), 100<<10)

	b, err = set(NewRegistry(s), b, FieldABAC, []byte("on"))
	require.NoError(t, err)
	require.Less(t, entryBytes(t, s, b), 100)
	require.Equal(t, large(1), b.Doc(FieldLifecycle))
}

func TestAQuotaRaisesTheRoomOfSettings(t *testing.T) {
	s := memstore.New(machine.New())
	r, b := NewRegistry(s), create(t, s)
	for _, f := range []Field{FieldLifecycle, FieldReplication} {
		_, err := set(r, b, f, large(1))
		require.NoError(t, err)
	}
	_, err := set(r, b, FieldInventory, large(1))
	require.Equal(t, ReasonSettings, store.ReasonOf(err))
	r.Room = func(context.Context, string) (int64, error) { return 1 << 20, nil }
	_, err = set(r, b, FieldInventory, large(1))
	require.NoError(t, err)
	r.Room = nil
	_, err = set(r, b, FieldInventory, large(1)[1:])
	require.NoError(t, err, "they may shrink")
}
