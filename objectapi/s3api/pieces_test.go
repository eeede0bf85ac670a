package s3api

import (
	"bytes"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/semaphore"

	"github.com/cairn-storage/cairn/objectapi/frame"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/store"
)

// putLong appends numbered lines to a new object until it has more than one page of pieces. Most
// lines are in the rows, and the first and the last ones in blobs.
func (e *env) putLong(bucket, key string) []byte {
	const lines = 1030
	var body []byte
	for i := range lines {
		line := fmt.Appendf(nil, "%d,\n", i)
		if i == 0 || i > lines-10 {
			line = fmt.Appendf(nil, "%d,%s\n", i, strings.Repeat("x", 5000))
		}
		in := &s3.PutObjectInput{Bucket: &bucket, Key: &key, Body: bytes.NewReader(line)}
		if i > 0 {
			in.WriteOffsetBytes = aws.Int64(int64(len(body)))
		}
		_, err := e.alice().PutObject(e.t.Context(), in)
		require.NoError(e.t, err)
		body = append(body, line...)
	}
	return body
}

// Each reader meets the change when it fetches its first blob, and garbage collection runs an hour later.
func TestLongReadsFinishWithTheirObject(t *testing.T) {
	const bucket, key = "long", "k"
	source := aws.String(bucket + "/" + key)
	for name, read := range map[string]func(t *testing.T, e *env, want []byte){
		"get": func(t *testing.T, e *env, want []byte) { require.Equal(t, want, e.get(bucket, key)) },
		"range": func(t *testing.T, e *env, want []byte) {
			_, got := e.raw("GET", "/long/k", nil, "Range", fmt.Sprintf("bytes=7-%d", len(want)-8))
			require.Equal(t, string(want[7:len(want)-7]), got)
		},
		"copy": func(t *testing.T, e *env, want []byte) {
			_, err := e.alice().CopyObject(t.Context(), &s3.CopyObjectInput{Bucket: aws.String(bucket), Key: aws.String("copy"), CopySource: source})
			require.NoError(t, err)
			require.Equal(t, want, e.get(bucket, "copy"))
		},
		"part copy": func(t *testing.T, e *env, want []byte) {
			b, k, one := aws.String(bucket), aws.String("copy"), aws.Int32(1)
			upload, err := e.alice().CreateMultipartUpload(t.Context(), &s3.CreateMultipartUploadInput{Bucket: b, Key: k})
			require.NoError(t, err)
			part, err := e.alice().UploadPartCopy(t.Context(), &s3.UploadPartCopyInput{Bucket: b, Key: k, UploadId: upload.UploadId, PartNumber: one, CopySource: source})
			require.NoError(t, err)
			_, err = e.alice().CompleteMultipartUpload(t.Context(), &s3.CompleteMultipartUploadInput{
				Bucket: b, Key: k, UploadId: upload.UploadId,
				MultipartUpload: &types.CompletedMultipartUpload{Parts: []types.CompletedPart{{PartNumber: one, ETag: part.CopyPartResult.ETag}}},
			})
			require.NoError(t, err)
			require.Equal(t, want, e.get(bucket, "copy"))
		},
		"select": func(t *testing.T, e *env, want []byte) {
			got, err := selected(t, e.alice(), selectCSV(bucket, key, "SELECT * FROM S3Object"))
			require.NoError(t, err)
			require.Equal(t, string(want), got)
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir, spills := t.TempDir(), name == "range" || name == "select"
			e := newEnv(t, func(c *Config) { c.TempDir, c.Plain = dir, name == "copy" })
			if spills {
				e.gateway.lists.memory = semaphore.NewWeighted(0)
			}
			want := e.putLong(e.bucket(bucket), key)
			var hours atomic.Int64
			e.mem.SetClock(func() time.Time { return time.Now().Add(time.Duration(hours.Load()) * time.Hour) })
			change := sync.OnceValue(func() error {
				if spills {
					e.raw("DELETE", "/long/k", nil)
				} else {
					e.put(bucket, key, []byte("new"))
				}
				hours.Add(1)
				_, err := e.mem.Collect()
				return err
			})
			e.faults.set(func(f *faults) { f.get = func(store.Ref) error { return change() } })
			read(t, e, want)
			require.EqualValues(t, 1, hours.Load())
			require.Eventually(t, func() bool { return e.gateway.lists.disk.TryAcquire(1 << 30) }, time.Minute, time.Millisecond)
			left, err := os.ReadDir(dir)
			require.NoError(t, err)
			require.Empty(t, left)
		})
	}
}

func TestAnObjectThatIsReplacedWhileItIsListedIsReadAnew(t *testing.T) {
	e := newEnv(t)
	e.putLong(e.bucket("long"), "k")
	var queries atomic.Int64
	e.faults.set(func(f *faults) {
		f.ask = func() error {
			if queries.Add(1) == 2 {
				e.put("long", "k", []byte("new"))
			}
			return nil
		}
	})
	require.Equal(t, "new", string(e.get("long", "k")))
}

func blobPiece(n int) machine.Piece {
	return machine.Piece{
		Ref: store.Ref{Blob: store.MakeBlobID(1, 2, 3, uint32(n)), Len: 200, CRC: 4}, Off: 5, Len: 100,
		Frame: frame.Frame{Size: 300, Codec: frame.Zstd, Salt: [len(frame.Frame{}.Salt)]byte{6, 7}}, Place: frame.Place{Part: n, Offset: 8, Last: true},
	}
}

func TestAPieceListStaysWithinItsRoom(t *testing.T) {
	room := newListRoom(t.TempDir())
	room.memory, room.disk, room.blobs = semaphore.NewWeighted(100), semaphore.NewWeighted(100), semaphore.NewWeighted(2)
	l := newPieceList(room, &machine.Object{Pieces: []machine.Piece{blobPiece(0)}})
	for n := 1; n <= 2; n++ {
		require.NoError(t, l.add(int64(100*n), []machine.Piece{blobPiece(n)}))
	}
	blobs, known := l.blobsFrom(1)
	require.True(t, known)
	require.Equal(t, []store.BlobID{blobPiece(1).Ref.Blob, blobPiece(2).Ref.Blob}, blobs)

	require.NoError(t, l.add(300, []machine.Piece{blobPiece(3)}))
	require.Positive(t, l.onDisk)
	_, known = l.blobsFrom(0)
	require.False(t, known, "the read must keep all blobs")
	first, last := blobPiece(2), blobPiece(3)
	first.Off, first.Len, last.Len = 95, 10, 20
	got, err := l.between(290, 320)
	require.NoError(t, err)
	require.Equal(t, []machine.Piece{first, last}, got)

	require.ErrorContains(t, l.add(400, []machine.Piece{blobPiece(4), blobPiece(5)}), "too many")
	l.close()
	require.True(t, room.memory.TryAcquire(100) && room.disk.TryAcquire(100) && room.blobs.TryAcquire(2))
}

func TestHolesTakeNoRoomInAPieceList(t *testing.T) {
	hole := make([]byte, 1<<20)
	pieces := []machine.Piece{{Data: []byte("data"), Len: 4}, {Data: hole[:9], Len: 9}}
	for range 20 {
		pieces = append(pieces, machine.Piece{Data: hole, Len: len(hole)})
	}
	data := encodePage(pieces)
	require.Less(t, len(data), 200)
	got, err := decodePage(data)
	require.NoError(t, err)
	require.Equal(t, pieces, got)
}
