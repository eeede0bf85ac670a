package backup

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/offsite"
	objects "github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var (
	ctx    = context.Background()
	secret = offsite.NewKey([]byte("secret"))
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// site is an archive in a real S3 service in memory.
type site struct {
	*Archive
	t       *testing.T
	service http.Handler
	allow   func(*http.Request) bool // false: the request fails; nil allows all
	exports int
}

func newSite(t *testing.T, key *offsite.Key) *site {
	mem := memstore.New(objects.New())
	users := iam.New(mem, [32]byte{7})
	must(users.CreateAccount(ctx, "alice"))
	access := must(users.CreateKey(ctx, "alice"))
	service := must(s3api.New(s3api.Config{Store: mem, IAM: users, Keys: sse.New(mem, [32]byte{7})}))
	t.Cleanup(func() { service.Close() })
	s := &site{t: t, service: service}
	client := s3.New(s3.Options{
		BaseEndpoint: aws.String("http://localhost"), Region: "us-east-1", UsePathStyle: true, RetryMaxAttempts: 1, HTTPClient: s,
		Credentials: credentials.NewStaticCredentialsProvider(access.ID, access.Secret, ""),
	})
	must(client.CreateBucket(ctx, &s3.CreateBucketInput{Bucket: aws.String("backups")}))
	s.Archive = Open(offsite.NewBucket(client, "backups"), "some/where", key)
	return s
}

// Do answers without a network, so that no request outlives its sender.
func (s *site) Do(r *http.Request) (*http.Response, error) {
	if s.allow != nil && !s.allow(r) {
		return nil, http.ErrServerClosed
	}
	in, w := httptest.NewRequest(r.Method, r.URL.RequestURI(), r.Body), httptest.NewRecorder()
	in.Host, in.Header, in.ContentLength = r.URL.Host, r.Header, r.ContentLength
	s.service.ServeHTTP(w, in)
	return w.Result(), nil
}

// fail lets the nth request from now on fail that has a method.
func (s *site) fail(method string, nth int) {
	var n atomic.Int64
	s.allow = func(r *http.Request) bool { return r.Method != method || n.Add(1) != int64(nth) }
}

// export exports the snapshot "s", as if it was later than the last.
func (s *site) export(f *files) (*Backup, error) {
	s.exports++
	return s.Export(ctx, f.FS, Backup{Filesystem: "home", Snapshot: "s", Taken: time.Unix(int64(s.exports), 0).UTC()}, &Progress{})
}

// restored imports the newest backup into an encrypted filesystem of another cluster.
func (s *site) restored() *files {
	f := newFiles(s.t, true)
	require.NoError(s.t, s.Import(ctx, must(s.Find(ctx, "")), f.FS, &Progress{}))
	return f
}

// objects returns all that the bucket has.
func (s *site) objects() map[string][]byte {
	all := map[string][]byte{}
	for o, err := range s.bucket.List(ctx, "") {
		require.NoError(s.t, err)
		all[o.Key] = must(s.bucket.Get(ctx, o.Key, nil))
	}
	return all
}
