package filebucket_test

import (
	"bytes"
	"crypto/md5"
	"encoding/hex"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/store"
)

func etagOf(text string) string {
	sum := md5.Sum([]byte(text))
	return `"` + hex.EncodeToString(sum[:]) + `"`
}

// What one door writes the other one reads, at once.
func TestTwoDoors(t *testing.T) {
	e := newEnv(t)
	big := strings.Repeat("0123456789abcdef", 1<<16) // in blobs, not in rows
	for _, text := range []string{"hello", big} {
		require.Equal(t, etagOf(text), *e.put("2024/a.txt", text).ETag)
		dir, err := e.fs.Lookup(t.Context(), &alice, e.dir, "2024")
		require.NoError(t, err)
		require.Equal(t, text, e.read(dir.Ino, "a.txt"))

		e.write(dir.Ino, "a.txt", "HELLO", 0)
		require.Equal(t, "HELLO"+text[5:], e.get("2024/a.txt"))
		head, err := e.s3.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: aws.String(name), Key: aws.String("2024/a.txt")})
		require.NoError(t, err)
		require.Contains(t, *head.ETag, "-", "nobody may take it for an MD5")
		require.Equal(t, int64(len(text)), *head.ContentLength)

		e.write(dir.Ino, "b.txt", "from the mount", 0)
		require.Equal(t, []string{"2024/a.txt", "2024/b.txt"}, e.keys("", ""))
		require.Equal(t, "from the mount", e.get("2024/b.txt"))
		e.delete("2024/b.txt")
		_, err = e.fs.Lookup(t.Context(), &alice, dir.Ino, "b.txt")
		require.Equal(t, machine.ReasonName, store.ReasonOf(err))
		e.delete("2024/a.txt")
		_, err = e.fs.Lookup(t.Context(), &alice, e.dir, "2024")
		require.Equal(t, machine.ReasonName, store.ReasonOf(err), "the directory was only there for them")
	}
}

func TestMetadataIsInAttributes(t *testing.T) {
	e := newEnv(t)
	_, err := e.s3.PutObject(t.Context(), &s3.PutObjectInput{
		Bucket: aws.String(name), Key: aws.String("x"), Body: strings.NewReader("x"), ContentType: aws.String("text/html"),
		CacheControl: aws.String("no-store"), Metadata: map[string]string{"camera": "old"},
	})
	require.NoError(t, err)
	a, err := e.fs.Lookup(t.Context(), &alice, e.dir, "x")
	require.NoError(t, err)
	require.Equal(t, uint32(1000), a.UID)
	v, err := e.rows.Xattr(t.Context(), &alice, a.Ino, "user.x-amz-meta-camera")
	require.NoError(t, err)
	require.Equal(t, "old", string(v))
	_, err = e.rows.SetXattr(t.Context(), &machine.SetXattr{Caller: machine.Caller{Session: 1}, Ino: a.Ino, Name: "user.x-amz-meta-place", Value: []byte("Rome")})
	require.NoError(t, err)
	e.write(e.dir, "x", "changed", 0)
	head, err := e.s3.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: aws.String(name), Key: aws.String("x")})
	require.NoError(t, err)
	require.Equal(t, "text/html", *head.ContentType)
	require.Equal(t, "no-store", *head.CacheControl)
	require.Equal(t, map[string]string{"camera": "old", "place": "Rome"}, head.Metadata)

	e.write(e.dir, "p.png", "png", 0)
	head, err = e.s3.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: aws.String(name), Key: aws.String("p.png")})
	require.NoError(t, err)
	require.Equal(t, "image/png", *head.ContentType)
}

func TestRangesAndHoles(t *testing.T) {
	e := newEnv(t)
	e.write(e.dir, "sparse", "end", 10<<20)
	e.write(e.dir, "sparse", "start", 0)
	want := make([]byte, 10<<20+3)
	copy(want, "start")
	copy(want[10<<20:], "end")
	require.True(t, string(want) == e.get("sparse"))
	for r, want := range map[string]string{"bytes=3-6": "rt\x00\x00", "bytes=-4": "\x00end", "bytes=10485761-": "nd"} {
		out, err := e.s3.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(name), Key: aws.String("sparse"), Range: &r})
		require.NoError(t, err)
		b, err := io.ReadAll(out.Body)
		require.NoError(t, err)
		require.Equal(t, want, string(b))
	}
	_, err := e.s3.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(name), Key: aws.String("sparse"), Range: aws.String("bytes=99999999-")})
	code(t, "InvalidRange", err)
}

func TestConditions(t *testing.T) {
	e := newEnv(t)
	put := func(f func(*s3.PutObjectInput)) error {
		in := &s3.PutObjectInput{Bucket: aws.String(name), Key: aws.String("dir/k"), Body: strings.NewReader("new")}
		f(in)
		_, err := e.s3.PutObject(t.Context(), in)
		return err
	}
	absent := func(in *s3.PutObjectInput) { in.IfNoneMatch = aws.String("*") }
	require.NoError(t, put(absent))
	code(t, "PreconditionFailed", put(absent))
	dir, err := e.fs.Lookup(t.Context(), &alice, e.dir, "dir")
	require.NoError(t, err)
	e.write(dir.Ino, "k", "else", 0)
	code(t, "PreconditionFailed", put(func(in *s3.PutObjectInput) { in.IfMatch = aws.String(etagOf("new")) }))
	head, err := e.s3.HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: aws.String(name), Key: aws.String("dir/k")})
	require.NoError(t, err)
	_, err = e.s3.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(name), Key: aws.String("dir/k"), IfNoneMatch: head.ETag})
	code(t, "NotModified", err)
	require.NoError(t, put(func(in *s3.PutObjectInput) { in.IfMatch = head.ETag }))
	_, err = e.s3.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(name), Key: aws.String("dir/k"), IfMatch: head.ETag})
	code(t, "PreconditionFailed", err)
	_, err = e.s3.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(name), Key: aws.String("dir/k"), IfMatch: aws.String(etagOf("new"))})
	require.NoError(t, err)
	_, err = e.s3.DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(name), Key: aws.String("dir/k"), IfMatch: aws.String(etagOf("new"))})
	code(t, "NoSuchKey", err)
}

func TestKeysThatNoPathCanBe(t *testing.T) {
	e := newEnv(t)
	e.put("file", "x")
	e.write(e.mkdir(e.dir, "dir"), "f", "x", 0)
	_, err := e.fs.Make(t.Context(), &machine.Make{Caller: alice, Dir: e.dir, Name: "out", Type: machine.TypeSymlink, Target: "/"})
	require.NoError(t, err)
	before := e.keys("", "")
	for _, key := range []string{
		"a//b", "/a", "a/../b", "./a", "..", strings.Repeat("x", 256), "a/" + strings.Repeat("x", 256) + "/b", "a\x00b", ".snapshots/x",
		"file/x", "file/", "dir", "out", "out/x",
	} {
		_, err := e.s3.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(name), Key: &key, Body: strings.NewReader("")})
		status(t, 400, err)
		_, err = e.s3.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(name), Key: &key})
		status(t, 404, err)
		e.delete(key)
	}
	require.Equal(t, before, e.keys("", ""))
	_, err = e.fs.Lookup(t.Context(), &alice, e.dir, "out")
	require.NoError(t, err)
}

func TestDirectories(t *testing.T) {
	e := newEnv(t)
	e.mkdir(e.dir, "empty")
	e.put("made/", "")
	e.put("a/b/c", "x")
	e.put("a-b", "x")
	e.put("a0", "x")
	require.Equal(t, []string{"a-b", "a/b/c", "a0", "empty/", "made/"}, e.keys("", ""))
	require.Equal(t, []string{"a-b", "a/", "a0", "empty/", "made/"}, e.keys("", "/"))
	require.Equal(t, []string{"a/b/"}, e.keys("a/", "/"))
	require.Empty(t, e.get("empty/"))
	_, err := e.s3.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(name), Key: aws.String("full/"), Body: strings.NewReader("x")})
	code(t, "InvalidRequest", err)

	var all []types.ObjectIdentifier // as `aws s3 rm --recursive` does it
	for _, key := range e.keys("", "") {
		all = append(all, types.ObjectIdentifier{Key: &key})
	}
	out, err := e.s3.DeleteObjects(t.Context(), &s3.DeleteObjectsInput{Bucket: aws.String(name), Delete: &types.Delete{Objects: all}})
	require.NoError(t, err)
	require.Empty(t, out.Errors)
	a, err := e.fs.Attr(t.Context(), e.dir)
	require.NoError(t, err)
	require.Zero(t, a.Size, "nothing is left")
}

func TestCopies(t *testing.T) {
	e := newEnv(t)
	_, err := e.s3.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: aws.String("plain")})
	require.NoError(t, err)
	e.put("a", strings.Repeat("x", 100_000))
	for _, c := range [][3]string{{"plain", "b", "photos/a"}, {name, "dir/c", "plain/b"}, {name, "d", "photos/dir/c"}} {
		_, err := e.s3.CopyObject(t.Context(), &s3.CopyObjectInput{Bucket: &c[0], Key: &c[1], CopySource: &c[2]})
		require.NoError(t, err, c)
	}
	require.Equal(t, strings.Repeat("x", 100_000), e.get("d"))
}

func TestWhoMay(t *testing.T) {
	e := newEnv(t)
	e.put("f", "x")
	get := func(c *s3.Client) error {
		_, err := c.GetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(name), Key: aws.String("f")})
		return err
	}
	code(t, "AccessDenied", get(e.user("bob")))
	require.NoError(t, get(e.user("root")))

	private, err := e.fs.Make(t.Context(), &machine.Make{Dir: e.dir, Name: "private", Type: machine.TypeDir, Mode: 0o700})
	require.NoError(t, err)
	_, err = e.s3.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(name), Key: aws.String("private/f"), Body: strings.NewReader("")})
	code(t, "AccessDenied", err)
	_, err = e.s3.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String(name)})
	code(t, "AccessDenied", err)
	require.Equal(t, []string{"f", "private/"}, e.keys("", "/"))
	require.NotZero(t, private.Ino)
	require.NoError(t, e.rows.SetUserLimit(t.Context(), &machine.SetUserLimit{UID: 1000, Limit: machine.Usage{Inodes: 1}}))
	_, err = e.s3.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(name), Key: aws.String("g"), Body: strings.NewReader("")})
	code(t, "QuotaExceeded", err)
}

func TestTheBucketItself(t *testing.T) {
	e := newEnv(t)
	e.put("f", "x")
	l, err := e.s3.ListBuckets(t.Context(), &s3.ListBucketsInput{})
	require.NoError(t, err)
	require.Len(t, l.Buckets, 1)
	_, err = e.s3.HeadBucket(t.Context(), &s3.HeadBucketInput{Bucket: aws.String(name)})
	require.NoError(t, err)
	_, err = e.s3.PutBucketTagging(t.Context(), &s3.PutBucketTaggingInput{Bucket: aws.String(name), Tagging: &types.Tagging{TagSet: []types.Tag{{Key: aws.String("a"), Value: aws.String("b")}}}})
	require.NoError(t, err)
	require.Equal(t, "x", e.get("f"), "it is a directory still")
	_, err = e.s3.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(name), Key: aws.String("t"), Tagging: aws.String("a=b")})
	code(t, "NotImplemented", err)
	url, err := s3.NewPresignClient(e.s3).PresignGetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String(name), Key: aws.String("f")})
	require.NoError(t, err)
	resp, err := http.Get(url.URL)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, resp.StatusCode)
	require.NoError(t, resp.Body.Close())
	http.DefaultClient.CloseIdleConnections()

	_, err = e.s3.DeleteBucket(t.Context(), &s3.DeleteBucketInput{Bucket: aws.String(name)})
	require.NoError(t, err)
	require.Equal(t, "x", e.read(e.dir, "f"), "the files stay")
	e.expose(name, e.dir, machine.By{UID: 1000, GID: 1000})
	require.Equal(t, "x", e.get("f"))
	_, err = e.fs.Remove(t.Context(), &machine.Remove{Caller: alice, Dir: e.dir, Name: "f"})
	require.NoError(t, err)
	_, err = e.fs.Remove(t.Context(), &machine.Remove{Caller: alice, Dir: machine.Root, Name: name, Directory: true})
	require.NoError(t, err)
	_, err = e.s3.ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: aws.String(name)})
	code(t, "NoSuchBucket", err)
}

// A gateway that dies before its command leaves nothing, and the old file.
func TestPutThatDies(t *testing.T) {
	e := newEnv(t)
	e.put("f", "old")
	e.breaks = func() error { return &store.Error{Kind: store.KindTimeout} }
	for _, key := range []string{"f", "new/f"} {
		_, err := e.s3.PutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String(name), Key: &key, Body: bytes.NewReader(make([]byte, 100_000))})
		require.Error(t, err)
	}
	e.breaks = nil
	require.Equal(t, "old", e.get("f"))
	require.Equal(t, []string{"f"}, e.keys("", ""))
}

// Readers see one file or the other, whatever writers do at the same time.
func TestReadersSeeWholeFiles(t *testing.T) {
	e := newEnv(t)
	texts := map[string]bool{strings.Repeat("a", 100_000): true, strings.Repeat("b", 200_000): true}
	e.put("dir/f", "")
	var writers, readers sync.WaitGroup
	done := make(chan struct{})
	for text := range texts {
		writers.Go(func() {
			for range 20 {
				e.put("dir/f", text)
			}
		})
	}
	dir, err := e.fs.Lookup(t.Context(), &alice, e.dir, "dir")
	require.NoError(t, err)
	for _, read := range []func() string{func() string { return e.get("dir/f") }, func() string { return e.read(dir.Ino, "f") }} {
		readers.Go(func() {
			for {
				text := read()
				assert.True(t, text == "" || texts[text], "%d bytes of something else", len(text))
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	writers.Wait()
	close(done)
	readers.Wait()
}
