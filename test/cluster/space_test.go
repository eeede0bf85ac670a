package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/host"
	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	"github.com/cairn-storage/cairn/blockapi/nbd"
	files "github.com/cairn-storage/cairn/fileapi/machine"
	filefsm "github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/capacity"
	"github.com/cairn-storage/cairn/node"
	"github.com/cairn-storage/cairn/node/health"
	"github.com/cairn-storage/cairn/node/testcluster"
	objectmachine "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

const megabyte = 1 << 20

// smallCluster starts three nodes with all services and small disks.
func smallCluster(t *testing.T, o testcluster.Options) (*testcluster.Cluster, *s3.Client) {
	o.Zones, o.Nodes = 3, 1
	o.Machines = func() []store.Machine { return []store.Machine{objectmachine.New(), blocks.New(), filefsm.New()} }
	c := testcluster.Start(t, o)
	cl := gateway(t, c, "a1")
	_, err := cl.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String(bucket)})
	require.NoError(t, err)
	return c, cl
}

func usableBytes(c *testcluster.Cluster) int64 {
	n := c.Node("a1")
	return int64(health.Compute(health.Collect(context.Background(), n.Fabric(), n.Root())).Space.Usable)
}

func putFilled(cl *s3.Client, key string, size int, b byte) error {
	_, err := cl.PutObject(context.Background(), &s3.PutObjectInput{
		Bucket: aws.String(bucket), Key: &key, Body: bytes.NewReader(bytes.Repeat([]byte{b}, size)),
	})
	return err
}

func requireInsufficientStorage(t *testing.T, err error) {
	t.Helper()
	var answer *smithyhttp.ResponseError
	require.ErrorAs(t, err, &answer)
	require.Equal(t, http.StatusInsufficientStorage, answer.HTTPStatusCode(), "%v", err)
}

func requireBlock(t *testing.T, d host.Device, block int64, want []byte) {
	t.Helper()
	got := make([]byte, megabyte)
	var holes nbd.Holes
	require.NoError(t, d.Read(t.Context(), got, block*megabyte, &holes))
	require.NoError(t, holes.Fill(got))
	require.True(t, bytes.Equal(want, got), "block %d", block)
}

func openNewVolume(t *testing.T, c *testcluster.Cluster) host.Device {
	h := volumeHost(t, c, "a1")
	d, err := h.Open(t.Context(), newVolume(t, c.Node("a1").Store()))
	require.NoError(t, err)
	t.Cleanup(func() {
		d.Close()
		require.NoError(t, h.Close())
	})
	return d
}

func TestStatusShowsWhatCanBeWritten(t *testing.T) {
	t.Parallel()
	c, cl := smallCluster(t, testcluster.Options{DiskBytes: 24 * megabyte})
	promised := usableBytes(c)
	stored, err := 0, error(nil)
	for ; err == nil; stored++ {
		err = putFilled(cl, fmt.Sprint("k", stored), megabyte/2, 1)
	}
	requireInsufficientStorage(t, err)
	require.InDelta(t, promised, (stored-1)*megabyte/2, megabyte)
	require.Less(t, usableBytes(c), int64(megabyte/2))
}

// An object is overwritten until the cluster has taken twice its capacity, while a client
// that does not read keeps the first version. No write fails, and the client gets its bytes.
func TestOverwritesOfAnObjectWaitForSpace(t *testing.T) {
	t.Parallel()
	const first, size = 40 * megabyte, 4 * megabyte
	c, cl := smallCluster(t, testcluster.Options{DiskBytes: 64 * megabyte})
	room := usableBytes(c)
	require.NoError(t, putFilled(cl, "k", first, 0xff))
	slow, err := cl.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(bucket), Key: aws.String("k")})
	require.NoError(t, err)
	for i := range 2 * (room - first) / size {
		require.NoError(t, putFilled(cl, "k", size, byte(i)), "overwrite %d", i)
	}
	got, err := io.ReadAll(slow.Body)
	require.NoError(t, errors.Join(err, slow.Body.Close()))
	require.Equal(t, first, bytes.Count(got, []byte{0xff}))
}

// A read that has not named its blobs keeps all that die after it began, however short space is.
func TestAWideReadHoldsEarlyReclaimingBack(t *testing.T) {
	t.Parallel()
	c, cl := smallCluster(t, testcluster.Options{DiskBytes: 16 * megabyte})
	require.NoError(t, putFilled(cl, "k", int(usableBytes(c))-megabyte, 1))
	before, _ := shards(t, c)
	done := c.Node("b1").Store().Reading()
	_, err := cl.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(bucket), Key: aws.String("k")})
	require.NoError(t, err)
	freed := func() bool { now, _ := shards(t, c); return len(now) < len(before) }
	require.Never(t, freed, 4*time.Second, 500*time.Millisecond)
	done()
	require.Eventually(t, freed, patience, 100*time.Millisecond)
}

func TestOverwritesOfAVolumeWaitForSpace(t *testing.T) {
	t.Parallel()
	const region = 16
	c, _ := smallCluster(t, testcluster.Options{DiskBytes: 72 * megabyte})
	rounds := uint64(2*usableBytes(c)/(region*megabyte)) + 1
	d := openNewVolume(t, c)
	for n := range rounds {
		for b := range int64(region) {
			require.NoError(t, d.Write(t.Context(), numbered(b, n+1, megabyte), b*megabyte, false), "round %d", n)
		}
	}
	for b := range int64(region) {
		requireBlock(t, d, b, numbered(b, rounds, megabyte))
	}
}

// Random overwrites leave blobs that are partly dead: only compaction frees their space.
func TestRandomOverwritesOfAVolumeAreCompacted(t *testing.T) {
	t.Parallel()
	const size = 256 << 10
	c, _ := smallCluster(t, testcluster.Options{DiskBytes: 80 * megabyte})
	count := (usableBytes(c) - 32*megabyte) / 2 / size // the journal takes a file of 32 MiB
	d := openNewVolume(t, c)
	last := make([]uint64, count)
	for n := range uint64(5) {
		var writers sync.WaitGroup
		turn := make(chan struct{}, 16)
		for _, b := range rand.Perm(int(count)) {
			if n > 0 && rand.N(2) == 0 {
				continue
			}
			last[b] = n + 1
			turn <- struct{}{}
			writers.Go(func() {
				defer func() { <-turn }()
				assert.NoError(t, d.Write(t.Context(), numbered(int64(b), n+1, size), int64(b)*size, false), "round %d", n)
			})
		}
		writers.Wait()
	}
	for b := range count {
		got := make([]byte, size)
		require.NoError(t, d.Read(t.Context(), got, b*size, new(nbd.Holes)))
		require.True(t, bytes.Equal(numbered(b, last[b], size), got), "block %d", b)
	}
}

func TestOverwritesOfAFileWaitForSpace(t *testing.T) {
	t.Parallel()
	const size = 8 * megabyte
	c, _ := smallCluster(t, testcluster.Options{DiskBytes: 24 * megabyte})
	rounds := 2 * usableBytes(c) / size
	ns := newFilesystem(t, c)
	fs := mountAt(t, c, ns)
	_, f, err := fs.Create(t.Context(), &files.Make{Dir: files.Root, Name: "f", Type: files.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
	require.NoError(t, err)
	for i := range rounds {
		_, err := f.Write(t.Context(), bytes.Repeat([]byte{byte(i + 1)}, size), 0)
		require.NoError(t, errors.Join(err, f.Sync(t.Context())), "round %d", i)
	}
	got := make([]byte, size)
	_, err = f.Read(t.Context(), got, 0)
	require.NoError(t, err)
	require.Equal(t, size, bytes.Count(got, []byte{byte(rounds)}))
}

// With and without room for a journal: a volume that fills the cluster gets an error, can
// be read and trimmed, and is writable again afterwards.
func TestAFullVolumeCanBeTrimmed(t *testing.T) {
	t.Parallel()
	for name, disk := range map[string]int64{"journal": 76 * megabyte, "no journal": 16 * megabyte} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c, _ := smallCluster(t, testcluster.Options{DiskBytes: disk})
			d := openNewVolume(t, c)
			written, err := int64(0), error(nil)
			for ; err == nil; written++ {
				err = d.Write(t.Context(), numbered(written, 1, megabyte), written*megabyte, true)
			}
			written--
			require.Equal(t, store.KindNoSpace, store.KindOf(err), "%v", err)
			require.Greater(t, written, int64(8))
			for b := range written {
				requireBlock(t, d, b, numbered(b, 1, megabyte))
			}
			requireBlock(t, d, written, make([]byte, megabyte))
			require.NoError(t, d.Zero(t.Context(), 4096, 4096, nbd.ZeroMode{FUA: true}))
			require.NoError(t, d.Trim(t.Context(), 0, 6*megabyte, true))
			require.NoError(t, d.Write(t.Context(), numbered(0, 2, megabyte), 0, true))
			requireBlock(t, d, 0, numbered(0, 2, megabyte))
			requireBlock(t, d, 1, make([]byte, megabyte))
		})
	}
}

// Objects fill the cluster, and a volume then overwrites more than the reserve holds.
func TestAFullClusterAcceptsOverwritesOfAVolume(t *testing.T) {
	t.Parallel()
	const size = 256 << 10
	c, cl := smallCluster(t, testcluster.Options{DiskBytes: 48 * megabyte})
	d := openNewVolume(t, c)
	require.NoError(t, d.Write(t.Context(), numbered(0, 1, size), 0, true))
	var err error
	for i := 0; err == nil; i++ {
		err = putFilled(cl, fmt.Sprint("k", i), size, 1)
	}
	requireInsufficientStorage(t, err)
	reserve := capacity.Of(t.Context(), c.Node("a1").Store(), 0, capacity.Current).Reserve
	require.Positive(t, reserve)
	for n := range reserve/size + 1 {
		require.NoError(t, d.Write(t.Context(), numbered(0, n+2, size), 0, true), "overwrite %d", n)
	}
	require.Equal(t, store.KindNoSpace, store.KindOf(d.Write(t.Context(), numbered(1, 1, megabyte), megabyte, true)))
}

func newFilesystem(t *testing.T, c *testcluster.Cluster) store.NS {
	st := c.Node("a1").Store()
	row, err := st.CreateName(t.Context(), store.Name{Kind: store.NameFilesystem, Name: "fs", Owner: "o"})
	require.NoError(t, err)
	ns := store.MakeNS(store.KindFile, row.ID)
	_, err = files.NewClient(st, ns).Format(t.Context(), &files.Format{Mode: 0o777})
	require.NoError(t, err)
	return ns
}

func mountAt(t *testing.T, c *testcluster.Cluster, ns store.NS) *mount.FS {
	fs, err := mount.Open(t.Context(), mount.Config{Store: c.Node("a1").Store(), FS: ns, Logger: testcluster.Logger(t)})
	require.NoError(t, err)
	t.Cleanup(func() { _ = fs.Close(t.Context()) }) // it does not wait: its node may be gone
	return fs
}

// crampedFS is a metadata disk that reports 40 MiB free once full is set.
type crampedFS struct {
	vfs.FS
	full *atomic.Bool
}

func (f crampedFS) GetDiskUsage(dir string) (vfs.DiskUsage, error) {
	if f.full.Load() {
		return vfs.DiskUsage{AvailBytes: 40 * megabyte, TotalBytes: 1 << 30}, nil
	}
	return f.FS.GetDiskUsage(dir)
}

// All metadata disks are full and all nodes restart. Every service still opens, reads and
// deletes, and writes again when there is room.
func TestFullMetadataDisksLockNobodyOut(t *testing.T) {
	t.Parallel()
	ctx, full := t.Context(), new(atomic.Bool)
	c, cl := smallCluster(t, testcluster.Options{Equip: func(_ string, o *node.Options) { o.MetaFS = crampedFS{vfs.Default, full} }})
	b, key := aws.String(bucket), aws.String("k")
	_, err := cl.PutBucketVersioning(ctx, &s3.PutBucketVersioningInput{Bucket: b, VersioningConfiguration: &types.VersioningConfiguration{Status: "Enabled"}})
	require.NoError(t, err)
	require.NoError(t, putFilled(cl, "k", megabyte, 1))
	upload, err := cl.CreateMultipartUpload(ctx, &s3.CreateMultipartUploadInput{Bucket: b, Key: key})
	require.NoError(t, err)

	h, id := volumeHost(t, c, "a1"), newVolume(t, c.Node("a1").Store())
	d, err := h.Open(ctx, id)
	require.NoError(t, err)
	require.NoError(t, d.Write(ctx, numbered(0, 1, megabyte), 0, true))
	d.Close()
	require.NoError(t, h.Close())

	ns := newFilesystem(t, c)
	fs := mountAt(t, c, ns)
	made, f, err := fs.Create(ctx, &files.Make{Dir: files.Root, Name: "f", Type: files.TypeFile, Mode: 0o600}, uint32(os.O_RDWR))
	require.NoError(t, err)
	_, err = f.Write(ctx, bytes.Repeat([]byte{7}, megabyte), 0)
	require.NoError(t, errors.Join(err, f.Sync(ctx), fs.Close(ctx)))

	full.Store(true)
	for _, name := range c.Names() {
		c.Kill(name)
	}
	for _, name := range c.Names() {
		c.Restart(name)
	}
	c.WaitReady()
	require.Zero(t, usableBytes(c))
	require.Zero(t, capacity.Of(ctx, c.Node("a1").Store(), ns, capacity.Current).Writable)

	cl = gateway(t, c, "a1")
	requireInsufficientStorage(t, putFilled(cl, "more", 10, 1))
	out, err := cl.GetObject(ctx, &s3.GetObjectInput{Bucket: b, Key: key})
	require.NoError(t, err)
	require.NoError(t, out.Body.Close())
	_, err = cl.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: b})
	require.ErrorContains(t, err, "BucketNotEmpty")
	_, err = cl.AbortMultipartUpload(ctx, &s3.AbortMultipartUploadInput{Bucket: b, Key: key, UploadId: upload.UploadId})
	require.NoError(t, err)
	marker, err := cl.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: b, Key: key})
	require.NoError(t, err)
	for _, version := range []*string{out.VersionId, marker.VersionId} {
		_, err = cl.DeleteObject(ctx, &s3.DeleteObjectInput{Bucket: b, Key: key, VersionId: version})
		require.NoError(t, err)
	}
	_, err = cl.DeleteBucket(ctx, &s3.DeleteBucketInput{Bucket: b})
	require.NoError(t, err)

	fs = mountAt(t, c, ns)
	f, err = fs.Open(ctx, &files.Caller{}, made.Ino, uint32(os.O_RDWR))
	require.NoError(t, err)
	got := make([]byte, megabyte)
	_, err = f.Read(ctx, got, 0)
	require.NoError(t, err)
	require.Equal(t, megabyte, bytes.Count(got, []byte{7}))
	_, err = fs.SetAttr(ctx, &files.SetAttr{Ino: made.Ino, Set: files.SetSize})
	require.NoError(t, err)
	_, err = fs.Remove(ctx, &files.Remove{Dir: files.Root, Name: "f"})
	require.NoError(t, errors.Join(err, fs.Sync(ctx)))

	h = volumeHost(t, c, "a1")
	d, err = h.Open(ctx, id)
	require.NoError(t, err)
	requireBlock(t, d, 0, numbered(0, 1, megabyte))
	require.Equal(t, store.KindNoSpace, store.KindOf(d.Write(ctx, numbered(1, 1, megabyte), megabyte, true)))
	require.NoError(t, d.Trim(ctx, 0, megabyte, true))

	full.Store(false)
	require.NoError(t, d.Write(ctx, numbered(1, 2, megabyte), megabyte, true))
	d.Close()
	require.NoError(t, h.Close())
}
