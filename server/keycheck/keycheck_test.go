package keycheck

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/account/kms/rootkey"
	"github.com/cairn-storage/cairn/blockapi/control"
	"github.com/cairn-storage/cairn/blockapi/control/controltest"
	block "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/node/backup"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/checksum"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newChecker returns one of generation 1.
func newChecker(s store.Store, root ...rootkey.Key) *Checker {
	c := &Checker{Store: s, Keys: kms.New(s, [32]byte{1}, root...), BucketKeys: sse.New(s, [32]byte{1}, root...)}
	c.Keys.Generation = func() store.Era { return 1 }
	c.BucketKeys.Follow(c.Keys.Generation, nil)
	return c
}

func (c *Checker) list(t *testing.T) (lines []string) {
	c.Found = func(d backup.Dangling) error {
		require.Contains(t, d.Error, "cannot be decrypted")
		lines = append(lines, fmt.Sprintf("%s, %s, gone: %v", d.In, d.What, d.Gone))
		return nil
	}
	require.NoError(t, c.Run(t.Context()))
	return lines
}

// undoLater returns a function that sets a registry entry back to its present state.
func undoLater(t *testing.T, s store.Store, kind store.NameKind, name string) func() {
	n := must(s.ReadName(t.Context(), kind, name))
	return func() {
		n.Gen = must(s.ReadName(t.Context(), kind, name)).Gen
		must(s.UpdateName(t.Context(), n))
	}
}

func (c *Checker) newBucket(t *testing.T) *bucket.Bucket {
	docs := bucket.Docs{bucket.FieldKeys: must(c.BucketKeys.First(t.Context(), "b"))}
	return must(bucket.Open(must(c.Store.CreateName(t.Context(), store.Name{Kind: store.NameBucket, Name: "b", Attrs: docs.Encode()}))))
}

func TestObjectsAndUploadsUnderALostVersionAreListed(t *testing.T) {
	ctx, mem := t.Context(), memstore.New(machine.New())
	c, rows := newChecker(mem), machine.NewClient(mem)
	b := c.newBucket(t)
	meta := func(key string) machine.Meta {
		return machine.Meta{Encryption: must(c.BucketKeys.Generate(ctx, b, key, sse.Choice{Info: sse.Info{Mode: sse.S3}})).Envelope}
	}
	for i := range machine.MaxPage { // so that the lost object is on the second page
		key := fmt.Sprint("a", i)
		must(rows.Put(ctx, b.NS(), key, &machine.Put{Meta: meta(key)}))
	}
	must(rows.Put(ctx, b.NS(), "plain", &machine.Put{}))
	undo := undoLater(t, mem, store.NameBucket, "b")
	b = must(c.BucketKeys.Rotate(ctx, b))
	must(rows.Put(ctx, b.NS(), "new", &machine.Put{Meta: meta("new")}))
	id := must(rows.CreateUpload(ctx, b.NS(), "big", &machine.Upload{Meta: meta("big"), Algorithm: checksum.CRC64NVME, Type: checksum.FullObject}))
	require.Empty(t, c.list(t))

	undo()
	c.BucketKeys.Follow(func() store.Era { return 2 }, nil)
	require.Equal(t, []string{
		`bucket b, key "new", gone: true`,
		fmt.Sprintf(`bucket b, upload %s to key "big", gone: true`, id),
	}, c.list(t))

	must(c.BucketKeys.Erase(ctx, b))
	require.Empty(t, c.list(t), "an erasure is no loss")
}

func TestVolumesAndSnapshotsUnderALostVersionAreListed(t *testing.T) {
	ctx, mem := t.Context(), memstore.New(block.New())
	c := newChecker(mem)
	volumes := control.New(control.Config{Store: mem, Keys: c.Keys, Host: controltest.NewHost(t, mem), Logger: slog.New(slog.DiscardHandler)})
	create := func(name string) *control.Volume {
		spec := &control.CreateVolume{Name: name, Encrypt: control.Encrypt{On: true}, Attributes: block.Attributes{Spec: block.Spec{Size: 1}}}
		return must(volumes.Create(ctx, "alice", spec))
	}
	key := create("old").Encryption.KeyID
	undo := undoLater(t, mem, store.NameKey, key)
	must(c.Keys.Rotate(ctx, key))
	v := create("new")
	snapshot := must(volumes.TakeSnapshot(ctx, "alice", v.ID, "", block.SnapshotAttributes{}))
	require.Empty(t, c.list(t))

	undo()
	lines := c.list(t)
	require.Len(t, lines, 2)
	require.Contains(t, lines[0], "volume "+v.ID.String()+", gone: true")
	require.Contains(t, lines[1], "snapshot "+snapshot.ID.String()+", gone: true")
}

func TestAMissingRootKeyIsListedForEachKeyAndIsNoLoss(t *testing.T) {
	mem := memstore.New(machine.New())
	c := newChecker(mem, must(rootkey.Parse(strings.Repeat("aa", 32)))...)
	c.newBucket(t)
	k := must(c.Keys.Create(t.Context(), kms.Spec{}))
	require.Empty(t, c.list(t))
	require.Equal(t, []string{
		"KMS key " + k.ID + ", all data under it, gone: false",
		"bucket b, its encrypted objects, gone: false",
	}, newChecker(mem).list(t))
}

func TestAKeyThatDoesNotOpenIsNoLoss(t *testing.T) {
	mem := memstore.New(machine.New())
	newChecker(mem).newBucket(t)
	other := &Checker{Store: mem, Keys: kms.New(mem, [32]byte{2}), BucketKeys: sse.New(mem, [32]byte{2})}
	require.Equal(t, []string{"bucket b, its encrypted objects, gone: false"}, other.list(t))
}
