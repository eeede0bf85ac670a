package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	files "github.com/cairn-storage/cairn/fileapi/machine"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/node/config"
	"github.com/cairn-storage/cairn/node/data/disk"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/placement"
	"github.com/cairn-storage/cairn/store"
)

// rawBytes returns the bytes of all shards, and of the owners in their headers.
func rawBytes(c *testcluster.Cluster) (n int) {
	for _, name := range c.Names() {
		for _, d := range c.Node(name).Data().ByID() {
			for _, pg := range c.Node(name).Root().View().PGs() {
				entries, _, _ := d.List(context.Background(), uint32(pg.ID), store.BlobID{}, disk.MaxList, false)
				for _, e := range entries {
					sh, length, _ := d.Describe(e.ShardID) // 0 if it has just been deleted
					n += length + len(sh.Owner.Key)
				}
			}
		}
	}
	return n
}

// awaitRest lets days pass until the disks have at most 1.1 times what the erasure code makes of payload bytes.
func awaitRest(t *testing.T, c *testcluster.Cluster, payload int) {
	t.Helper()
	code, _ := placement.Select(c.Node("a1").Root().View().Policies(), store.ClassStandard, store.MaxPack)
	require.Greater(t, code.K, uint8(1))
	require.EventuallyWithT(t, func(ct *assert.CollectT) {
		c.Advance(8 * time.Hour)
		require.LessOrEqual(ct, float64(rawBytes(c)), 1.1*code.Overhead()*float64(payload))
	}, patience, 1200*time.Millisecond)
}

// smallObjects are objects of 4 to 128 KiB, by their keys.
type smallObjects map[string][]byte

func (s smallObjects) put(t *testing.T, cl *s3.Client, n, clients int, class types.StorageClass) {
	var puts errgroup.Group
	puts.SetLimit(clients)
	for range n {
		key, data := fmt.Sprintf("%s/%016x", class, rand.Uint64()), make([]byte, 4097+rand.IntN(4<<10<<rand.IntN(5)))
		rand.NewChaCha8([32]byte{byte(len(s)), byte(len(s) >> 8)}).Read(data)
		s[key] = data
		puts.Go(func() error {
			_, err := cl.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(bucket), Key: &key, Body: bytes.NewReader(data), StorageClass: class})
			return err
		})
	}
	require.NoError(t, puts.Wait())
}

func (s smallObjects) bytes() (n int) {
	for _, data := range s {
		n += len(data)
	}
	return n
}

func (s smallObjects) verify(t *testing.T, cl *s3.Client) {
	for key, want := range s {
		o, err := cl.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(bucket), Key: &key})
		require.NoError(t, err)
		got, err := io.ReadAll(o.Body)
		require.NoError(t, errors.Join(err, o.Body.Close()))
		require.True(t, bytes.Equal(want, got), key)
	}
}

// thin deletes all but one in so many.
func (s smallObjects) thin(t *testing.T, cl *s3.Client, oneIn int) {
	i := 0
	for key := range s {
		i++
		if i%oneIn != 0 {
			_, err := cl.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(bucket), Key: &key})
			require.NoError(t, err)
			delete(s, key)
		}
	}
}

// In real time, a slow machine would not finish one day's scans before the next day begins.
func TestSmallObjectsArePacked(t *testing.T) { inVirtualTime(t, smallObjectsArePacked) }

func smallObjectsArePacked(t *testing.T) {
	c, cl := start(t, testcluster.Options{})
	all := smallObjects{}
	all.put(t, cl, 200, 1, "") // as copies
	require.Greater(t, rawBytes(c), 3*all.bytes())
	all.put(t, cl, 600, 32, "")
	awaitRest(t, c, all.bytes())
	all.verify(t, cl)

	for _, key := range slices.Collect(maps.Keys(all)) {
		if rand.IntN(8) == 0 {
			_, err := cl.RenameObject(t.Context(), &s3.RenameObjectInput{Bucket: aws.String(bucket), Key: aws.String("to" + key), RenameSource: &key})
			require.NoError(t, err)
			all["to"+key] = all[key]
			delete(all, key)
		}
	}
	all.thin(t, cl, 5)
	awaitRest(t, c, 3*all.bytes()/2)
	for _, name := range []string{"b1", "b2", "c1"} {
		c.Stop(name)
	}
	all.verify(t, cl)
	for _, name := range []string{"b1", "b2", "c1"} {
		c.Restart(name)
	}
	c.WaitReady()
	all.thin(t, cl, len(all)+1)
	awaitRest(t, c, 0)
}

func TestPacksKeepTheStorageClass(t *testing.T) {
	t.Parallel()
	c, cl := start(t, testcluster.Options{Zones: 3, Nodes: 3, Configure: func(cfg *config.Config) { cfg.OneZone = "b" }})
	all, n := smallObjects{}, c.Node("a1")
	for _, class := range []types.StorageClass{types.StorageClassStandard, types.StorageClassOnezoneIa} {
		all.put(t, cl, 200, 4, class)
	}
	row, err := n.Store().ReadName(t.Context(), store.NameBucket, bucket)
	require.NoError(t, err)
	require.EventuallyWithT(t, func(ct *assert.CollectT) {
		c.Advance(11 * time.Minute)
		coded := map[store.Class]int{}
		for key := range all {
			o, err := machine.NewClient(n.Store()).Get(t.Context(), store.MakeNS(store.KindObject, row.ID), key, machine.Whole)
			require.NoError(ct, err)
			if p := n.Root().View().Policy(n.Root().View().PG(placement.PGID(o.Pieces[0].Ref.Blob.PG())).Policy); p.K > 1 {
				assert.Equal(t, o.Class, p.Class, key)
				coded[p.Class]++
			}
		}
		require.Positive(ct, coded[store.ClassStandard])
		require.Positive(ct, coded[store.ClassOneZone])
	}, patience, time.Second)
	all.verify(t, cl)
}

func TestSmallFilesArePacked(t *testing.T) {
	t.Parallel()
	const count, size = 150, 60_000
	c := testcluster.Start(t, testcluster.Options{Machines: func() []store.Machine { return []store.Machine{filefsm.New()} }})
	ns := newFilesystem(t, c)
	fs, rows := mountAt(t, c, ns), files.NewClient(c.Node("a1").Store(), ns)
	var made []files.Ino
	for i := range count {
		attr, f, err := fs.Create(t.Context(), &files.Make{Dir: files.Root, Name: fmt.Sprint(i), Type: files.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
		require.NoError(t, err)
		_, err = f.Write(t.Context(), bytes.Repeat([]byte{byte(i)}, size), 0)
		require.NoError(t, errors.Join(err, f.Sync(t.Context())))
		made = append(made, attr.Ino)
	}
	_, err := rows.TakeSnapshot(t.Context(), &files.TakeSnapshot{Name: "before"})
	require.NoError(t, err)
	for indexed := false; !indexed; {
		s, err := rows.IndexBlobs(t.Context())
		require.NoError(t, err)
		indexed = s.Indexed
	}
	awaitRest(t, c, count*size)
	other, got := mountAt(t, c, ns), make([]byte, size)
	for i, n := range made {
		f, err := other.Open(t.Context(), &files.Caller{}, n, uint32(os.O_RDONLY))
		require.NoError(t, err)
		_, err = f.Read(t.Context(), got, 0)
		require.NoError(t, err)
		require.Equal(t, size, bytes.Count(got, []byte{byte(i)}))
	}
}
