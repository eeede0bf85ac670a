package archive

import (
	"cmp"
	"errors"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/version"
	"github.com/cairn-storage/cairn/node/meta"
	"github.com/cairn-storage/cairn/node/offsite/record"
	"github.com/cairn-storage/cairn/node/offsite/target"
	pb "github.com/cairn-storage/cairn/proto"
	"github.com/cairn-storage/cairn/store"
)

func newArchive(t *testing.T) Archive {
	keys := record.Keys{Cluster: [32]byte{1}}
	a, err := New(target.Dir(t.TempDir()), FolderOf(&pb.ClusterRow{ClusterId: make([]byte, 16)}, keys), keys)
	require.NoError(t, err)
	return a
}

func scanOf(rows map[string]string) func(meta.RowFunc) error {
	return func(visit meta.RowFunc) (err error) {
		for _, key := range slices.Sorted(maps.Keys(rows)) {
			err = cmp.Or(err, visit([]byte(key), []byte(rows[key])))
		}
		return err
	}
}

func TestChainIsItsModel(t *testing.T) {
	ctx, a, random := t.Context(), newArchive(t), rand.New(rand.NewPCG(1, 2))
	randomKey := func() string { return strconv.Itoa(random.IntN(500)) }
	model := map[string]string{}
	var tables []*pb.OffsiteTable
	var chain Chain
	for range 12 {
		const changes = 60
		for range changes / 2 {
			delete(model, randomKey())
			model[randomKey()] = strings.Repeat("v", random.IntN(3))
		}
		w := a.NewWriter(ctx, "0", Layout{Section: func(key []byte) []byte { return key[:1] }})
		require.NoError(t, chain.Diff(ctx, scanOf(model), w.Add))
		var err error
		tables, err = w.AppendTo(ctx, tables)
		require.NoError(t, err)
		require.LessOrEqual(t, tables[len(tables)-1].Rows, int64(changes))
		chain, err = a.Chain(ctx, tables)
		require.NoError(t, err)
		for _, bounds := range [][2]string{{"", "z"}, {randomKey(), "z"}, {randomKey(), randomKey()}} {
			want, got := maps.Clone(model), map[string]string{}
			maps.DeleteFunc(want, func(key, _ string) bool { return key < bounds[0] || key >= bounds[1] })
			require.NoError(t, chain.Cursor([]byte(bounds[0]), []byte(bounds[1])).Each(ctx, func(key, value []byte) error {
				require.NotContains(t, got, string(key))
				got[string(key)] = string(value)
				return nil
			}))
			require.Equal(t, want, got)
		}
	}
}

func TestRepeatedRunReusesMostPages(t *testing.T) {
	ctx, a := t.Context(), newArchive(t)
	rows, inventory := map[string]string{}, a.NewInventory()
	write := func() (pages int) {
		w := a.NewWriter(ctx, "0", Layout{})
		require.NoError(t, scanOf(rows)(w.Add))
		tables, err := w.AppendTo(ctx, nil)
		require.NoError(t, err)
		require.NoError(t, inventory.Add(ctx, tables[0]))
		return len(inventory.Pages)
	}
	for i := range 3000 {
		rows[strconv.Itoa(i)] = strings.Repeat("v", 4000)
	}
	first := write()
	require.Greater(t, first, 10)
	delete(rows, "1")
	require.LessOrEqual(t, write(), first+4)
}

func TestObjectsAreEncryptedAndBoundToTheirNames(t *testing.T) {
	ctx, a := t.Context(), newArchive(t)
	one, other := store.MakeBlobID(1, 2, 3, 4), store.MakeBlobID(1, 2, 3, 5)
	owner := store.Owner{NS: 7, Key: []byte("secret name")}
	sealed := a.SealBlob(nil, one, owner, store.NewBytes([][]byte{[]byte("secret "), []byte("data")}, nil))
	require.NotContains(t, string(sealed), "secret")
	require.Len(t, sealed, BlobSize(owner, len("secret data")))
	require.NoError(t, errors.Join(a.Store.Put(ctx, a.BlobName(one), sealed), a.Store.Put(ctx, a.BlobName(other), sealed)))
	got, payload, err := a.Blob(ctx, one)
	require.NoError(t, err)
	require.Equal(t, []any{owner, "secret data"}, []any{got, string(payload)})
	_, _, err = a.Blob(ctx, other)
	require.NotNil(t, DamageOf(err))

	var first, second pb.OffsitePage
	require.NoError(t, errors.Join(a.putPage(ctx, "0", []byte("first"), &first, false), a.putPage(ctx, "0", []byte("second"), &second, false)))
	require.NoError(t, os.Rename(a.Store.Where(a.PagePrefix()+first.Name), a.Store.Where(a.PagePrefix()+second.Name)))
	_, err = a.Page(ctx, second.Name)
	require.NotNil(t, DamageOf(err))

	require.NoError(t, os.RemoveAll(a.Store.Where("")))
	_, err = a.Page(ctx, first.Name)
	require.Equal(t, store.KindUnavailable, store.KindOf(err), "a missing mount is no damage")
}

func TestPointOfALaterVersionIsRejected(t *testing.T) {
	p := &Point{Archive: newArchive(t), OffsitePoint: &pb.OffsitePoint{TakenMs: 1e12, ClusterVersion: uint32(version.Max) + 1}}
	p.ID = IDOf(p.OffsitePoint)
	require.NoError(t, p.Commit(t.Context()))
	_, err := p.Find(t.Context(), "", "")
	require.Equal(t, store.KindUnknownFormat, store.KindOf(err))
}

func TestPartsHaveEachBlobOnce(t *testing.T) {
	ctx, a := t.Context(), newArchive(t)
	w := a.NewWriter(ctx, "0", Layout{})
	require.NoError(t, w.Add([]byte("key"), nil))
	for i := range uint32(20) {
		id := store.MakeBlobID(1, 1, 1, i)
		w.AddBlob(id, 1)
		require.NoError(t, a.Store.Put(ctx, a.BlobName(id), []byte{0}))
	}
	tables, err := w.AppendTo(ctx, nil)
	require.NoError(t, err)
	inventory := a.NewInventory()
	require.NoError(t, inventory.Add(ctx, tables[0]))
	inventory.Listed = 5 * partBlobs
	require.Len(t, inventory.Parts(), 8)
	total := 0
	for _, part := range inventory.Parts() {
		needed, err := inventory.Needed(ctx, part, nil)
		require.NoError(t, err)
		listed := map[store.BlobID]uint32{}
		require.NoError(t, a.ListBlobs(ctx, part, func(id store.BlobID, _ string, size int64) error {
			listed[id] = uint32(size)
			return nil
		}))
		require.Equal(t, needed, listed)
		total += len(needed)
	}
	require.Equal(t, 20, total)
}
