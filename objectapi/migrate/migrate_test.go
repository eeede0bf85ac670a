package migrate

import (
	"flag"
	"fmt"
	"io"
	"net/http"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/lifecycle"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
	"github.com/cairn-storage/cairn/store"
)

var keyCount = flag.Int("keys", 200_000, "size of the bucket in TestMemoryDoesNotGrowWithTheBucket")

// fakeStore answers with a status and a document.
func fakeStore(answer func(*http.Request) (int, string)) s3client.Client {
	return s3client.Client{Transport: outbound.Doer(func(r *http.Request) (*http.Response, error) {
		status, doc := answer(r)
		return &http.Response{StatusCode: status, Header: http.Header{}, ContentLength: -1, Body: io.NopCloser(strings.NewReader(doc))}, nil
	})}
}

// generated is a store with one bucket of keyCount empty objects, of which it has every step-th.
func generated(step int, extra string, listed func()) s3client.Client {
	return fakeStore(func(r *http.Request) (int, string) {
		q := r.URL.Query()
		switch {
		case r.URL.Path == "/":
			return 200, "<ListAllMyBucketsResult><Buckets><Bucket><Name>big</Name><CreationDate>then</CreationDate></Bucket></Buckets></ListAllMyBucketsResult>"
		case q.Has(wire.RecordQuery):
			return 200, "<Migration><Bucket>big</Bucket><Created>then</Created></Migration>"
		case q.Has("uploads"):
			return 200, "<ListMultipartUploadsResult/>"
		case !q.Has("versions") && !q.Has("list-type"):
			return 200, ""
		}
		listed()
		next, _ := strconv.Atoi(q.Get("key-marker") + q.Get("continuation-token"))
		var b strings.Builder
		for n := 0; n < 1000 && next < *keyCount; n, next = n+1, next+step {
			fmt.Fprintf(&b, "<Version><Key>%09d</Key><ETag>d41d8cd98f00b204e9800998ecf8427e</ETag>%s</Version>", next, extra)
		}
		return 200, fmt.Sprintf("<List>%s<IsTruncated>%t</IsTruncated><NextKeyMarker>%d</NextKeyMarker><NextContinuationToken>%[3]d</NextContinuationToken></List>",
			&b, next < *keyCount, next)
	})
}

func TestMemoryDoesNotGrowWithTheBucket(t *testing.T) {
	var peak uint64
	pages := 0
	measure := func() {
		pages++
		if pages%max(*keyCount/20_000, 1) == 0 {
			var m runtime.MemStats
			runtime.GC()
			runtime.ReadMemStats(&m)
			peak = max(peak, m.HeapAlloc)
		}
	}
	m, err := Prepare(t.Context(), Config{
		From: generated(1, "<UserMetadata/>", func() {}), To: generated(2, "<Imported><Source>null</Source></Imported>", measure),
		Parallel: 32, Report: func(f Finding) { t.Error(f) },
	})
	require.NoError(t, err)
	require.NoError(t, m.Run(t.Context()))
	require.EqualValues(t, *keyCount/2, m.Progress.Copied.Load())
	require.EqualValues(t, *keyCount/2, m.Progress.Unchanged.Load())
	t.Logf("%d keys: at most %.1f MiB live", *keyCount, float64(peak)/(1<<20))
	require.Less(t, peak, uint64(40<<20), "all entries would take 70 MiB")
}

func TestOrderSurvivesAnInterruption(t *testing.T) {
	at := time.UnixMilli(1_700_000_000_000)
	// Newest first. At AWS times have whole seconds, and an upload has that of its start.
	source := []version{{ID: "d", Modified: at.Add(-time.Hour)}, {ID: "c", Modified: at}, {ID: "b", Modified: at}, {ID: "a", Modified: at}}
	all := compare(source, nil).copy
	for i := range all[1:] {
		require.Positive(t, all[i].id.Compare(all[i+1].id))
	}
	for done := range 1 << len(all) {
		var cluster []version
		var rest []pair
		for i, x := range all {
			if done&(1<<i) == 0 {
				rest = append(rest, x)
				continue
			}
			cluster = append(cluster, version{ID: x.id.String(), Modified: x.from.Modified, Imported: &wire.Imported{Source: x.from.ID, Position: x.id.String()}})
		}
		require.Equal(t, rest, compare(source, cluster).copy)
	}
}

func TestLifecycleOfMinIO(t *testing.T) {
	var notes []string
	doc, err := translateLifecycle([]byte(`<LifecycleConfiguration>
		<Rule><ID>tier</ID><Status>Enabled</Status><Filter/><Transition><Days>1</Days><StorageClass>WARM</StorageClass></Transition></Rule>
		<Rule><ID>all</ID><Status>Enabled</Status><Filter><Prefix>a </Prefix></Filter><Expiration><Days>40</Days>
			<ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker><ExpiredObjectAllVersions>true</ExpiredObjectAllVersions></Expiration></Rule>
		<Rule><ID>keep</ID><Status>Enabled</Status><Filter/><DelMarkerExpiration><Days>3</Days></DelMarkerExpiration>
			<NoncurrentVersionExpiration><NewerNoncurrentVersions>5</NewerNoncurrentVersions></NoncurrentVersionExpiration></Rule>
		<ExpiryUpdatedAt>2025-01-01T00:00:00Z</ExpiryUpdatedAt></LifecycleConfiguration>`), true, func(n string) { notes = append(notes, n) })
	require.NoError(t, err)
	require.Len(t, notes, 4)
	c, err := lifecycle.Setting.Parse(doc)
	require.NoError(t, err)
	require.Len(t, c.Rules, 2)
	require.Equal(t, "a ", *c.Rules[0].Filter.Prefix)
	require.EqualValues(t, 40, *c.Rules[0].Expiration.Days)
	require.EqualValues(t, 5, *c.Rules[1].NoncurrentExpiration.Keep)
}

func TestASourceThatCannotBeUsedIsExplained(t *testing.T) {
	for _, c := range []struct {
		status    int
		doc, hint string
		kind      store.ErrKind
	}{
		{403, "<Error><Code>SignatureDoesNotMatch</Code></Error>", "secret", store.KindDenied},
		{403, "<Error><Code>AccessDenied</Code></Error>", "may read", store.KindDenied},
		{400, "<Error><Code>AuthorizationHeaderMalformed</Code></Error>", "--region", store.KindInvalid},
		{200, "<html></html>", "console", store.KindUnavailable},
	} {
		source := fakeStore(func(*http.Request) (int, string) { return c.status, c.doc })
		_, err := Prepare(t.Context(), Config{From: source, To: generated(1, "", func() {}), Buckets: []string{"big"}})
		require.Equal(t, c.kind, store.KindOf(err))
		require.ErrorContains(t, err, c.hint)
	}
}

func TestARunEndsWhenTheSourceKeepsFailing(t *testing.T) {
	source := generated(1, "<UserMetadata/>", func() {})
	failing := s3client.Client{Transport: outbound.Doer(func(r *http.Request) (*http.Response, error) {
		if strings.HasPrefix(r.URL.Path, "/big/") {
			return nil, io.ErrUnexpectedEOF
		}
		return source.Transport.RoundTrip(r)
	})}
	m, err := Prepare(t.Context(), Config{From: failing, To: generated(2, "<Imported><Source>null</Source></Imported>", func() {}), Parallel: 4, Report: func(Finding) {}})
	require.NoError(t, err)
	m.firstRetry = time.Microsecond
	require.Equal(t, store.KindUnavailable, store.KindOf(m.Run(t.Context())))
	require.Less(t, m.Progress.Failed.Load(), int64(maxFailuresInARow))
}

func TestTheSourceIsOnlyRead(t *testing.T) {
	source := Source("http://127.0.0.1:0", "us-east-1", credentials.NewStaticCredentialsProvider("key", "secret", ""))
	_, err := source.Do(t.Context(), s3client.Request{Method: http.MethodDelete, Bucket: "b", Key: "k"}, nil)
	require.ErrorContains(t, err, "would change the source")
}

func TestADroppedRuleIsOnlyReportedAsDropped(t *testing.T) {
	var notes []string
	_, err := translateLifecycle([]byte(`<LifecycleConfiguration><Rule><Status>Enabled</Status><Filter/>
		<NoncurrentVersionExpiration><NewerNoncurrentVersions>200</NewerNoncurrentVersions></NoncurrentVersionExpiration>
		</Rule></LifecycleConfiguration>`), true, func(n string) { notes = append(notes, n) })
	require.NoError(t, err)
	require.Len(t, notes, 1)
	require.Contains(t, notes[0], "it is not copied")
}
