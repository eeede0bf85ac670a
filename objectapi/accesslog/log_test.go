package accesslog

import (
	"crypto/tls"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/store"
)

// target is S3 as a log sees it. It stores an object also when it answers with a failure, as
// one does whose answer is lost.
type target struct {
	mu      sync.Mutex
	status  int
	objects map[string]string
}

func (s *target) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.objects[r.URL.Path] = string(body)
	return &http.Response{StatusCode: s.status, Body: http.NoBody}, err
}

func (s *target) answer(status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.status = status
}

// lines waits for the log to come to rest, and returns how many lines each object has.
func (s *target) lines() map[string]int {
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	n := map[string]int{}
	for path, text := range s.objects {
		n[path[:len(path)-len("-0123456789ABCDEF")]] += strings.Count(text, "\n")
	}
	return n
}

func sourceBucket(t *testing.T, format string) *bucket.Bucket {
	var docs bucket.Docs
	docs[bucket.FieldLogging] = []byte("<BucketLoggingStatus><LoggingEnabled><TargetBucket>logs</TargetBucket><TargetPrefix>p/</TargetPrefix>" +
		format + "</LoggingEnabled></BucketLoggingStatus>")
	b, err := bucket.Open(store.Name{Name: "source", Owner: "owner", Attrs: docs.Encode()})
	require.NoError(t, err)
	return b
}

// start returns a log on the clock of the test's bubble, which begins on 2000-01-01.
func start() (*Log, *target) {
	s := &target{status: http.StatusOK, objects: map[string]string{}}
	return Start(Options{
		Transport: func(*iam.Identity) http.RoundTripper { return s },
		Region:    "r", Now: time.Now, Logger: slog.New(slog.DiscardHandler), Lines: NewLineCounter(),
	}), s
}

func line(agent int) *Line {
	return &Line{HTTP: &http.Request{Header: http.Header{"User-Agent": {strings.Repeat("x", agent)}}}, Began: time.Now()}
}

func TestDeliveryByTimeSizeAndShutdown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, s := start()
		b := sourceBucket(t, "")
		l.Add(b, line(1))
		l.Add(b, line(1))
		time.Sleep(interval - time.Second)
		require.Empty(t, s.lines())
		time.Sleep(2 * time.Second)
		for range 4 {
			l.Add(b, line(batchSize/3))
		}
		require.Equal(t, map[string]int{"/logs/p/2000-01-01-00-01-00": 2, "/logs/p/2000-01-01-00-01-01": 3}, s.lines())
		time.Sleep(time.Second)
		l.Close()
		require.Equal(t, 1, s.lines()["/logs/p/2000-01-01-00-01-02"])
	})
}

func TestAnObjectByEventTimeHasOneDay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, s := start()
		b := sourceBucket(t, "<TargetObjectKeyFormat><PartitionedPrefix><PartitionDateSource>EventTime</PartitionDateSource></PartitionedPrefix></TargetObjectKeyFormat>")
		late := line(1)
		late.Began = late.Began.Add(-time.Second)
		l.Add(b, late)
		l.Add(b, line(1))
		l.Close()
		prefix := "/logs/p/" + iam.AccountID("owner") + "/r/source/"
		require.Equal(t, map[string]int{prefix + "1999/12/31/1999-12-31-00-00-00": 1, prefix + "2000/01/01/2000-01-01-00-00-00": 1}, s.lines())
	})
}

func TestAnOutageCostsBoundedMemoryAndNoLineTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, s := start()
		defer l.Close()
		b := sourceBucket(t, "")
		s.answer(http.StatusServiceUnavailable)
		const sent = 2 * maxHeld / batchSize
		for range sent {
			l.Add(b, line(batchSize))
		}
		time.Sleep(interval + time.Second)
		s.answer(http.StatusOK)
		time.Sleep(interval)
		const kept = maxHeld/batchSize - 1
		require.Equal(t, map[string]int{"/logs/p/2000-01-01-00-00-00": kept}, s.lines())
		require.EqualValues(t, kept, testutil.ToFloat64(l.opts.Lines.WithLabelValues(delivered)))
		require.EqualValues(t, sent-kept, testutil.ToFloat64(l.opts.Lines.WithLabelValues(dropped)))
		require.Zero(t, l.held)
	})
}

func TestLine(t *testing.T) {
	r := httptest.NewRequest(http.MethodGet, "/source/k?X-Amz-%53ignature=secret&a=\"b", nil)
	r.Header = http.Header{"Referer": {"https://h/?Signature=secret&Key-Pair-Id=K"}, "User-Agent": {"curl \"8\"\n"}}
	r.TLS = &tls.ConnectionState{Version: tls.VersionTLS13, CipherSuite: tls.TLS_AES_128_GCM_SHA256}
	l := Line{
		HTTP: r, Began: time.Date(2019, 2, 6, 0, 0, 38, 0, time.UTC), Took: 7 * time.Millisecond, RequestID: "ID", HostID: "HOST",
		Requester: "who", Signature: "SigV4", AuthType: "QueryString", ACLRequired: true,
		Operation: "REST.GET." + Resource("publicAccessBlock"), Key: "a/b c", Version: "v 1", Status: 200, Sent: 113, Size: 0,
	}
	require.Equal(t, `owner source [06/Feb/2019:00:00:38 +0000] 192.0.2.1 who ID REST.GET.PUBLIC_ACCESS_BLOCK a/b%20c `+
		`"GET /source/k?X-Amz-%53ignature=XXXX&a=%22b HTTP/1.1" 200 - 113 0 7 - "https://h/?Signature=XXXX&Key-Pair-Id=K" "curl %228%22%0A" `+
		"v%201 HOST SigV4 TLS_AES_128_GCM_SHA256 QueryString example.com TLSv1.3 - Yes\n", string(l.append(nil, sourceBucket(t, ""))))
}
