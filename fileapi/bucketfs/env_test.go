package bucketfs

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/fusefs"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/mount"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store/memstore"
)

var ctx = context.Background()

const bucket = "photos"

// env is a bucket behind a real gateway, and its first mount.
type env struct {
	t  testing.TB
	s3 *s3.Client
	fs *FS
	// front, if it is set, gets each request before the gateway.
	front func(w http.ResponseWriter, r *http.Request, gateway http.Handler)
}

// cut is an answer that is lost behind some bytes of its body, or as a whole if there are none.
type cut struct {
	http.ResponseWriter
	left int
}

func (c *cut) WriteHeader(code int) {
	if c.left > 0 {
		c.ResponseWriter.WriteHeader(code)
	}
}

func (c *cut) Write(p []byte) (int, error) {
	n := min(c.left, len(p))
	c.left -= n
	if _, err := c.ResponseWriter.Write(p[:n]); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (c *cut) Unwrap() http.ResponseWriter { return c.ResponseWriter }

// lose has a request done and its answer lost.
func lose(w http.ResponseWriter, r *http.Request, gateway http.Handler, behind int) {
	gateway.ServeHTTP(&cut{w, behind}, r)
	panic(http.ErrAbortHandler)
}

func newEnv(t testing.TB) *env {
	e := &env{t: t}
	mem := memstore.New(objects.New())
	users := iam.New(mem, [32]byte{7})
	_, err := users.CreateAccount(ctx, "alice")
	require.NoError(t, err)
	key, err := users.CreateKey(ctx, "alice")
	require.NoError(t, err)
	g, err := s3api.New(s3api.Config{Store: mem, IAM: users, Keys: sse.New(mem, [32]byte{7})})
	require.NoError(t, err)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if e.front != nil {
			e.front(w, r, g)
			return
		}
		g.ServeHTTP(w, r)
	}))
	t.Cleanup(func() { server.Close(); g.Close() })
	e.s3 = s3.New(s3.Options{
		BaseEndpoint: &server.URL, Region: "us-east-1", UsePathStyle: true, RetryMaxAttempts: 3,
		Credentials:                credentials.NewStaticCredentialsProvider(key.ID, key.Secret, ""),
		ResponseChecksumValidation: aws.ResponseChecksumValidationWhenRequired,
	})
	_, err = e.s3.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: aws.String(bucket)})
	require.NoError(t, err)
	e.fs = e.open("")
	return e
}

// open makes a further mount, as another machine would.
func (e *env) open(prefix string) *FS {
	fs, err := Open(ctx, Config{
		Client: e.s3, Bucket: bucket, Prefix: prefix, UID: 1000, GID: 100, Mode: 0o750, Spool: e.t.TempDir(),
		Logger: slog.New(slog.NewTextHandler(e.t.Output(), nil)),
	})
	require.NoError(e.t, err)
	e.t.Cleanup(fs.Close)
	return fs
}

// kernel mounts a filesystem and returns the directory. Minutes later nobody waits for it any
// more, whatever happens.
func (e *env) kernel(fs *FS) string {
	if _, err := os.Stat("/dev/fuse"); err != nil || os.Geteuid() != 0 {
		e.t.Skip("mounting needs root and /dev/fuse")
	}
	dir := e.t.TempDir()
	s, err := fusefs.Mount(dir, fs, fusefs.Options{Source: "s3://" + bucket, Logger: fs.cfg.Logger})
	require.NoError(e.t, err)
	abandon := func() { _ = unix.Unmount(dir, unix.MNT_FORCE|unix.MNT_DETACH) }
	watchdog := time.AfterFunc(5*time.Minute, abandon)
	e.t.Cleanup(func() {
		watchdog.Stop()
		if err := s.Unmount(); err != nil {
			e.t.Error(err)
			abandon()
			s.Wait()
		}
	})
	return dir
}

func (e *env) put(key, text string) {
	_, err := e.s3.PutObject(ctx, &s3.PutObjectInput{Bucket: aws.String(bucket), Key: &key, Body: bytes.NewReader([]byte(text))})
	require.NoError(e.t, err, key)
}

func (e *env) get(key string) string {
	out, err := e.s3.GetObject(ctx, &s3.GetObjectInput{Bucket: aws.String(bucket), Key: &key})
	require.NoError(e.t, err, key)
	defer out.Body.Close()
	b, err := io.ReadAll(out.Body)
	require.NoError(e.t, err)
	return string(b)
}

// keys returns all keys of the bucket.
func (e *env) keys() []string {
	keys, err := e.fs.below(ctx, "", 1000)
	require.NoError(e.t, err)
	return keys
}

var root = machine.Caller{}

func (e *env) lookup(fs *FS, dir machine.Ino, name string) *machine.Attr {
	a, err := fs.Lookup(ctx, &root, dir, name)
	require.NoError(e.t, err, name)
	return a
}

// create opens a file to be read and written, and makes it if it is not there.
func (e *env) create(fs *FS, name string) mount.File {
	_, f, err := fs.Create(ctx, &machine.Make{Dir: machine.Root, Name: name, Type: machine.TypeFile, Mode: 0o644}, unix.O_RDWR)
	require.NoError(e.t, err)
	return f
}

func (e *env) write(f mount.File, text string, off int64) {
	_, err := f.Write(ctx, []byte(text), off)
	require.NoError(e.t, err)
}

func (e *env) read(f mount.File, n int) string {
	b := make([]byte, n)
	n, err := f.Read(ctx, b, 0)
	require.NoError(e.t, err)
	return string(b[:n])
}

// names lists a directory in pages of 2.
func (e *env) names(fs *FS, dir machine.Ino) (names []string) {
	for after := uint64(0); ; {
		l, err := fs.Entries(ctx, dir, max(after, dots), 2, true)
		require.NoError(e.t, err)
		for _, x := range l.List {
			names = append(names, x.Name)
			after = x.Cookie
		}
		if l.End {
			return names
		}
	}
}
