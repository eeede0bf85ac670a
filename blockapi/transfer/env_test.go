package transfer

import (
	"bytes"
	"context"
	"encoding/binary"
	"flag"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/internal/arena"
	"github.com/cairn-storage/cairn/internal/offsite"
	"github.com/cairn-storage/cairn/internal/testsdk"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/store/memstore"
)

func TestMain(m *testing.M) {
	flag.Parse()
	if checks := flag.Lookup("rapid.checks"); checks.Value.String() == checks.DefValue {
		_ = checks.Value.Set("40") // a few seconds
	}
	goleak.VerifyTestMain(m)
}

// env is a real S3 service in memory, behind a front that can fail and that has a clock of
// its own.
type env struct {
	t      testing.TB
	server *httptest.Server
	client *s3.Client

	days atomic.Int64 // that the store's clock is ahead
	sent atomic.Int64 // requests so far

	mu     sync.Mutex
	before func(r *http.Request) bool // false: the request fails
	asking sync.WaitGroup
}

func newEnv(t testing.TB) *env {
	e := &env{t: t}
	mem := memstore.New(machine.New())
	users := iam.New(mem, [32]byte{7})
	_, err := users.CreateAccount(t.Context(), "alice")
	require.NoError(t, err)
	key, err := users.CreateKey(t.Context(), "alice")
	require.NoError(t, err)
	gateway, err := s3api.New(s3api.Config{Store: mem, IAM: users, Keys: sse.New(mem, [32]byte{7})})
	require.NoError(t, err)
	e.server = httptest.NewServer(e.front(gateway))
	t.Cleanup(func() {
		e.server.Close()
		gateway.Close()
	})
	e.client = s3.New(s3.Options{
		BaseEndpoint: &e.server.URL, Region: "us-east-1", UsePathStyle: true, HTTPClient: e.server.Client(),
		Credentials:                credentials.NewStaticCredentialsProvider(key.ID, key.Secret, ""),
		RequestChecksumCalculation: aws.RequestChecksumCalculationWhenRequired,
		HTTPSignerV4:               signer{v4.NewSigner(func(o *v4.SignerOptions) { o.DisableURIPathEscaping = true })},
	}, testsdk.Once)
	e.bucket("backups")
	return e
}

// signer signs with the real time, not with the store's.
type signer struct{ *v4.Signer }

func (s signer) SignHTTP(ctx context.Context, c aws.Credentials, r *http.Request, payload, service, region string, _ time.Time, opts ...func(*v4.SignerOptions)) error {
	return s.Signer.SignHTTP(ctx, c, r, payload, service, region, time.Now(), opts...)
}

func (e *env) bucket(name string) {
	_, err := e.client.CreateBucket(context.Background(), &s3.CreateBucketInput{Bucket: &name})
	require.NoError(e.t, err)
}

// archive opens an archive that saves after each GiB.
func (e *env) archive(bucket string, key *offsite.Key) *Archive {
	a := Open(e.client, bucket, "some/where", key)
	a.every = 0
	return a
}

func (e *env) front(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		e.sent.Add(1)
		if !e.asked(r) {
			w.WriteHeader(http.StatusServiceUnavailable)
			return
		}
		next.ServeHTTP(&dated{w, e}, r)
	})
}

func (e *env) asked(r *http.Request) bool {
	e.mu.Lock()
	before := e.before
	if before == nil {
		e.mu.Unlock()
		return true
	}
	e.asking.Add(1)
	e.mu.Unlock()
	defer e.asking.Done()
	return before(r)
}

// during has f asked before each request. What was asked until now has answered when it
// returns: the one who sent a request may have given it up.
func (e *env) during(f func(r *http.Request) bool) {
	e.mu.Lock()
	e.before = f
	e.mu.Unlock()
	e.asking.Wait()
}

// dated tells the time of the front.
type dated struct {
	http.ResponseWriter
	e *env
}

func (d *dated) Unwrap() http.ResponseWriter { return d.ResponseWriter }

func (d *dated) WriteHeader(code int) {
	d.Header().Set("Date", time.Now().AddDate(0, 0, int(d.e.days.Load())).UTC().Format(http.TimeFormat))
	d.ResponseWriter.WriteHeader(code)
}

func (d *dated) Write(b []byte) (int, error) {
	if d.Header().Get("Date") == "" {
		d.WriteHeader(http.StatusOK)
	}
	return d.ResponseWriter.Write(b)
}

// keys lists what a bucket has.
func (e *env) keys(bucket string) (keys []string) {
	out, err := e.client.ListObjectsV2(context.Background(), &s3.ListObjectsV2Input{Bucket: &bucket})
	require.NoError(e.t, err)
	for _, o := range out.Contents {
		keys = append(keys, *o.Key)
	}
	return keys
}

// data lists the objects with data, maps and manifests.
func (e *env) data(bucket string) []string {
	return slices.DeleteFunc(e.keys(bucket), func(k string) bool { return !strings.Contains(k, "/data/") })
}

// volume is the model of a volume: for each chunk a number that its contents follow from, 0
// for zeroes.
type volume struct {
	id, name string
	gib      int
	chunks   map[int]uint64
	taken    int
}

func newVolume(id string, gib int) *volume {
	return &volume{id: id, name: "db", gib: gib, chunks: map[int]uint64{}}
}

// snapshot is the model of one.
type snapshot struct {
	Snapshot
	chunks map[int]uint64
	known  []*snapshot // whose differences the cluster can tell
	reads  atomic.Int64
}

var epoch = time.Date(2026, 1, 2, 3, 4, 5, 678e6, time.UTC)

func (v *volume) snapshot(known ...*snapshot) *snapshot {
	v.taken++
	s := &snapshot{chunks: maps.Clone(v.chunks), known: known}
	s.Snapshot = Snapshot{
		ID: fmt.Sprintf("snap-%s%d", v.id, v.taken), Volume: "vol-" + v.id, Name: v.name,
		Taken: epoch.Add(time.Duration(v.taken) * time.Hour), SizeGiB: uint32(v.gib),
	}
	return s
}

// content fills p with what a number stands for.
func content(p []byte, n uint64) {
	clear(p)
	if n == 0 {
		return
	}
	_, _ = rand.NewChaCha8([32]byte(binary.LittleEndian.AppendUint64(make([]byte, 24), n))).Read(p[:1000])
	binary.LittleEndian.PutUint64(p[len(p)-8:], n)
}

// Has implements Source.
func (s *snapshot) Has(base *Snapshot) bool { return s.base(base) != nil }

func (s *snapshot) base(x *Snapshot) *snapshot {
	for _, k := range s.known {
		if k.Same(x) {
			return k
		}
	}
	return nil
}

// Chunks implements Source.
func (s *snapshot) Chunks(_ context.Context, base *Snapshot) iter.Seq2[int, error] {
	var old map[int]uint64
	if base != nil {
		old = s.base(base).chunks
	}
	return func(yield func(int, error) bool) {
		for i := range int(s.SizeGiB) * chunksAMap {
			if s.chunks[i] != old[i] && !yield(i, nil) {
				return
			}
		}
	}
}

// Read implements Source.
func (s *snapshot) Read(_ context.Context, chunk int, p []byte) error {
	s.reads.Add(1)
	content(p, s.chunks[chunk])
	return nil
}

// restored is a target, and what was written to it.
type restored struct {
	mu     sync.Mutex
	chunks map[int]uint64
	had    map[int]bool
}

func newRestored() *restored { return &restored{chunks: map[int]uint64{}, had: map[int]bool{}} }

// Has implements Target.
func (r *restored) Has(chunk int) bool { return r.had[chunk] }

// Write implements Target.
func (r *restored) Write(_ context.Context, chunk int, p []byte) error {
	n := binary.LittleEndian.Uint64(p[len(p)-8:])
	want := arena.Get(len(p))
	defer arena.Put(want)
	if content(want, n); !bytes.Equal(want, p) {
		return fmt.Errorf("chunk %d is damaged", chunk)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, ok := r.chunks[chunk]; ok {
		return fmt.Errorf("chunk %d is written twice", chunk)
	}
	r.chunks[chunk] = n
	return nil
}
