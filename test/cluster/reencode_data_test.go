package cluster

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"os"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/blockapi/catalog"
	blocks "github.com/cairn-storage/cairn/blockapi/machine"
	files "github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/node/testcluster"
	"github.com/cairn-storage/cairn/store"
)

// The functions here store data through a1, and return what reads it back past any cache.

func noise(n int) []byte {
	b := make([]byte, n)
	rand.Read(b)
	return b
}

func storeMultipart(t *testing.T, cl *s3.Client) (check func()) {
	body, b, key := noise(5<<20+9000), aws.String(bucket), aws.String("parts")
	up, err := cl.CreateMultipartUpload(t.Context(), &s3.CreateMultipartUploadInput{Bucket: b, Key: key})
	require.NoError(t, err)
	var list types.CompletedMultipartUpload
	for i, part := range [][]byte{body[:5<<20], body[5<<20:]} {
		no := aws.Int32(int32(i + 1))
		out, err := cl.UploadPart(t.Context(), &s3.UploadPartInput{Bucket: b, Key: key, UploadId: up.UploadId, PartNumber: no, Body: bytes.NewReader(part)})
		require.NoError(t, err)
		list.Parts = append(list.Parts, types.CompletedPart{ETag: out.ETag, PartNumber: no})
	}
	_, err = cl.CompleteMultipartUpload(t.Context(), &s3.CompleteMultipartUploadInput{Bucket: b, Key: key, UploadId: up.UploadId, MultipartUpload: &list})
	require.NoError(t, err)
	return func() { (&load{sums: map[string][32]byte{*key: sha256.Sum256(body)}}).check(t, cl) }
}

// storeVolumes makes a volume, and a clone of a snapshot from before it was overwritten.
func storeVolumes(t *testing.T, c *testcluster.Cluster) (check func()) {
	st := c.Node("a1").Store()
	id, h := newVolume(t, st), volumeHost(t, c, "a1")
	write := func(size int64) *volumeWriters {
		w := writeVolume(t, h, id, 0, 16, size)
		w.await(t, 64)
		w.stop()
		return w
	}
	before := write(16 << 10)
	snap, err := h.Snapshot(t.Context(), id, &blocks.CreateSnapshot{})
	require.NoError(t, err)
	after, clone := write(8<<10), id
	require.NoError(t, h.Close())
	clone.Branch, err = blocks.NewClient(st).CreateVolume(t.Context(), id.Family, &blocks.CreateVolume{
		Snapshot: snap, Attributes: blocks.Attributes{Spec: blocks.Spec{Size: 8, Type: blocks.TypeIO2, IOPS: 8000}},
	})
	require.NoError(t, err)
	return func() {
		h := volumeHost(t, c, "a1")
		for id, w := range map[catalog.VolumeID]*volumeWriters{id: after, clone: before} {
			d, err := h.Open(t.Context(), id)
			require.NoError(t, err)
			w.check(t, d)
			d.Close()
		}
		require.NoError(t, h.Close())
	}
}

// storeFiles makes a file, and a snapshot from before it was overwritten.
func storeFiles(t *testing.T, st store.Store) (check func()) {
	ctx, who := t.Context(), &files.Caller{}
	row, err := st.CreateName(ctx, store.Name{Kind: store.NameFilesystem, Name: "fs", Owner: "o"})
	require.NoError(t, err)
	cfg := mount.Config{Store: st, FS: store.MakeNS(store.KindFile, row.ID), Lease: 10 * time.Minute, Strict: true}
	rows := files.NewClient(st, cfg.FS)
	_, err = rows.Format(ctx, &files.Format{Mode: 0o777})
	require.NoError(t, err)
	with := func(dir files.Ino, flags int, use func(mount.File) (int, error)) {
		fs, err := mount.Open(ctx, cfg)
		require.NoError(t, err)
		if flags&os.O_CREATE != 0 {
			_, err = fs.Make(ctx, &files.Make{Dir: dir, Name: "f", Type: files.TypeFile})
			require.NoError(t, err)
		}
		attr, err := fs.Lookup(ctx, who, dir, "f")
		require.NoError(t, err)
		f, err := fs.Open(ctx, who, attr.Ino, uint32(flags))
		require.NoError(t, err)
		_, err = use(f)
		require.NoError(t, err)
		require.NoError(t, f.Close())
		require.NoError(t, fs.Close(ctx))
	}
	before, after := noise(700_000), noise(700_000)
	with(files.Root, os.O_CREATE|os.O_WRONLY, func(f mount.File) (int, error) { return f.Write(ctx, before, 0) })
	_, err = rows.TakeSnapshot(ctx, &files.TakeSnapshot{Name: "s"})
	require.NoError(t, err)
	with(files.Root, os.O_WRONLY, func(f mount.File) (int, error) { return f.Write(ctx, after, 0) })
	snap, err := rows.Lookup(ctx, who, files.SnapshotsOf(files.Root), "s")
	require.NoError(t, err)
	return func() {
		for dir, want := range map[files.Ino][]byte{files.Root: after, snap.Ino: before} {
			got := make([]byte, len(want))
			with(dir, os.O_RDONLY, func(f mount.File) (int, error) { return f.Read(ctx, got, 0) })
			require.True(t, bytes.Equal(want, got), dir)
		}
	}
}
