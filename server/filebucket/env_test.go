package filebucket_test

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/fileapi/guard"
	"github.com/cairn-storage/cairn/fileapi/machine"
	"github.com/cairn-storage/cairn/fileapi/machine/fsm"
	"github.com/cairn-storage/cairn/fileapi/mount"
	"github.com/cairn-storage/cairn/internal/testsdk"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/filebucket"
	"github.com/cairn-storage/cairn/store"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const name = "photos"

// env is a filesystem whose directory /photos is the bucket photos of alice, who is user 1000
// there, and a mount of it all.
type env struct {
	t    testing.TB
	mem  *memstore.Store
	iam  *iam.Service
	url  string
	ns   store.NS
	rows *machine.Client
	dir  machine.Ino
	fs   *mount.FS
	s3   *s3.Client
	now  atomic.Pointer[time.Time] // if it is set
	// breaks, if it is set, is asked before each command of the gateway; its error is that.
	breaks func() error
}

func newEnv(t testing.TB) *env {
	e := &env{t: t, mem: memstore.New(objects.New(), fsm.New())}
	e.mem.SetClock(func() time.Time {
		if now := e.now.Load(); now != nil {
			return *now
		}
		return time.Now()
	})
	e.iam = iam.New(e.mem, [32]byte{7})
	f, err := e.mem.CreateName(t.Context(), store.Name{Kind: store.NameFilesystem, Name: "home"})
	require.NoError(t, err)
	e.ns = store.MakeNS(store.KindFile, f.ID)
	e.rows = machine.NewClient(e.mem, e.ns)
	_, err = e.rows.Format(t.Context(), &machine.Format{Mode: 0o777})
	require.NoError(t, err)
	e.fs, err = mount.Open(t.Context(), mount.Config{Store: e.mem, FS: e.ns, Host: "host", Logger: slog.New(slog.DiscardHandler), Memory: 24 << 20, Ahead: 8 << 20})
	require.NoError(t, err)
	e.dir = e.mkdir(machine.Root, name)

	st := &memstore.Faulty{Store: e.mem, BeforeDo: func(context.Context, []byte, []byte) error {
		if e.breaks == nil {
			return nil
		}
		return e.breaks()
	}}
	g, err := s3api.New(s3api.Config{Store: st, IAM: e.iam, Keys: sse.New(st, [32]byte{7}), Directories: filebucket.New(st, guard.New(st, e.iam, "us-east-1", time.Now, slog.New(slog.DiscardHandler)))})
	require.NoError(t, err)
	server := httptest.NewServer(g)
	e.url = server.URL
	t.Cleanup(func() {
		server.Close()
		g.Close()
		require.NoError(t, e.fs.Close(context.Background()))
		require.NoError(t, e.mem.Audit())
	})
	e.s3 = e.user("alice")
	e.expose(name, e.dir, machine.By{UID: 1000, GID: 1000})
	return e
}

func (e *env) user(name string) *s3.Client {
	_, err := e.iam.CreateAccount(e.t.Context(), name)
	require.NoError(e.t, err)
	key, err := e.iam.CreateKey(e.t.Context(), name)
	require.NoError(e.t, err)
	return s3.New(s3.Options{
		BaseEndpoint: &e.url, Region: "us-east-1", UsePathStyle: true,
		Credentials: credentials.NewStaticCredentialsProvider(key.ID, key.Secret, ""),
	}, testsdk.Once)
}

func (e *env) expose(bucket string, dir machine.Ino, by machine.By) {
	d := filebucket.Directory{FS: e.ns, Dir: dir, By: by}
	b, err := d.Encode()
	require.NoError(e.t, err)
	u, err := e.iam.Find(e.t.Context(), "alice")
	require.NoError(e.t, err)
	require.NoError(e.t, s3api.CreateDirectory(e.t.Context(), e.mem, &s3api.DirectoryBucket{Name: bucket, Owner: u.CanonicalID, Directory: b}))
}

// mkdir makes a directory in the mount that user 1000 owns.
func (e *env) mkdir(dir machine.Ino, name string) machine.Ino {
	m, err := e.fs.Make(e.t.Context(), &machine.Make{Caller: alice, Dir: dir, Name: name, Type: machine.TypeDir, Mode: 0o755})
	require.NoError(e.t, err)
	return m.Ino
}

var alice = machine.Caller{UID: 1000, GID: 1000}

// write writes a file through the mount, and closes it.
func (e *env) write(dir machine.Ino, name, text string, off int64) {
	_, f, err := e.fs.Create(e.t.Context(), &machine.Make{Caller: alice, Dir: dir, Name: name, Type: machine.TypeFile, Mode: 0o644}, 2)
	require.NoError(e.t, err)
	_, err = f.Write(e.t.Context(), []byte(text), off)
	require.NoError(e.t, err)
	require.NoError(e.t, f.Flush(e.t.Context(), 1))
	require.NoError(e.t, f.Close())
}

// read reads a file through the mount.
func (e *env) read(dir machine.Ino, name string) string {
	a, f, err := e.fs.Create(e.t.Context(), &machine.Make{Caller: alice, Dir: dir, Name: name, Type: machine.TypeFile, Mode: 0o644}, 0)
	require.NoError(e.t, err)
	b := make([]byte, a.Size)
	n, err := f.Read(e.t.Context(), b, 0)
	require.NoError(e.t, err)
	require.NoError(e.t, f.Close())
	return string(b[:n])
}

func (e *env) put(key, text string) *s3.PutObjectOutput {
	out, err := e.s3.PutObject(e.t.Context(), &s3.PutObjectInput{Bucket: aws.String(name), Key: &key, Body: bytes.NewReader([]byte(text))})
	require.NoError(e.t, err)
	return out
}

func (e *env) get(key string) string {
	out, err := e.s3.GetObject(e.t.Context(), &s3.GetObjectInput{Bucket: aws.String(name), Key: &key})
	require.NoError(e.t, err)
	defer out.Body.Close()
	b, err := io.ReadAll(out.Body)
	require.NoError(e.t, err)
	return string(b)
}

func (e *env) delete(key string) {
	_, err := e.s3.DeleteObject(e.t.Context(), &s3.DeleteObjectInput{Bucket: aws.String(name), Key: &key})
	require.NoError(e.t, err)
}

// keys lists keys and common prefixes, in pages of 2.
func (e *env) keys(prefix, delimiter string) (out []string) {
	in := &s3.ListObjectsV2Input{Bucket: aws.String(name), Prefix: &prefix, MaxKeys: aws.Int32(2)}
	if delimiter != "" {
		in.Delimiter = &delimiter
	}
	for p := s3.NewListObjectsV2Paginator(e.s3, in); p.HasMorePages(); {
		page, err := p.NextPage(e.t.Context())
		require.NoError(e.t, err)
		for _, o := range page.Contents {
			out = append(out, *o.Key)
		}
		for _, o := range page.CommonPrefixes {
			out = append(out, *o.Prefix)
		}
	}
	return out
}

func code(t testing.TB, want string, err error) {
	t.Helper()
	var api smithy.APIError
	require.ErrorAs(t, err, &api)
	require.Equal(t, want, api.ErrorCode(), "%v", err)
}

// status requires the HTTP status of err: a key that XML cannot have makes an error unreadable.
func status(t testing.TB, want int, err error) {
	t.Helper()
	var r interface{ HTTPStatusCode() int }
	require.ErrorAs(t, err, &r)
	require.Equal(t, want, r.HTTPStatusCode(), "%v", err)
}
