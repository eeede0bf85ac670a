package inventory

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/md5"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/calendar"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3err"
	"github.com/cairn-storage/cairn/store"
)

func document(id, to, frequency string) string {
	return fmt.Sprintf(`<InventoryConfiguration><Id>%s</Id><IsEnabled>true</IsEnabled><IncludedObjectVersions>Current</IncludedObjectVersions>
		<Destination><S3BucketDestination><Bucket>arn:aws:s3:::%s</Bucket><Format>CSV</Format></S3BucketDestination></Destination>
		<Schedule><Frequency>%s</Frequency></Schedule><OptionalFields><Field>Size</Field></OptionalFields></InventoryConfiguration>`, id, to, frequency)
}

var errCrash = errors.New("crash")

// world is a source of keys, a destination and a turn. It can crash at any effect,
// before or after that has happened.
type world struct {
	t      *testing.T
	keys   int
	now    time.Time
	state  []byte
	files  map[string][]byte
	listed int // entries
	fuse   int // the crash comes when this gets to zero
}

func newWorld(t *testing.T, keys int) *world {
	old := fileBytes
	fileBytes = 40 // two entries
	t.Cleanup(func() { fileBytes = old })
	return &world{t: t, keys: keys, now: time.Date(2026, 12, 25, 15, 4, 5, 0, time.UTC), files: map[string][]byte{}}
}

func (w *world) effect(do func()) error {
	if w.fuse--; w.fuse == 0 {
		return errCrash
	}
	do()
	if w.fuse--; w.fuse == 0 {
		return errCrash
	}
	return nil
}

func (w *world) State() []byte  { return w.state }
func (w *world) Now() time.Time { return w.now }

func (w *world) Save(_ context.Context, state []byte) error {
	require.LessOrEqual(w.t, len(state), maxState)
	return w.effect(func() {
		if state != nil {
			w.state = state
		}
	})
}

func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	answer := httptest.NewRecorder()
	body, _ := io.ReadAll(r.Body)
	if key, ok := strings.CutPrefix(r.URL.Path, "/reports/"); ok {
		return answer.Result(), w.effect(func() { w.files[key] = body })
	}
	answer.WriteHeader(http.StatusForbidden)
	return answer.Result(), nil
}

// list gives pages of one entry.
func (w *world) list(_ context.Context, _ store.NS, l machine.ListVersions) (*machine.VersionsPage, error) {
	last := -1
	_, _ = fmt.Sscanf(l.After, "key%d", &last)
	if last+1 >= w.keys {
		return &machine.VersionsPage{}, nil
	}
	w.listed++
	v := machine.Version{Key: fmt.Sprintf("key%d", last+1), Latest: true}
	return &machine.VersionsPage{Entries: []machine.Version{v}, More: true, Next: v.Key}, nil
}

func (w *world) run(documents ...string) (time.Duration, error) {
	var docs bucket.Docs
	var entries []bucket.Entry[Config]
	for i, doc := range documents {
		entries = append(entries, bucket.Entry[Config]{ID: fmt.Sprint(i), Doc: []byte(doc)})
	}
	docs[bucket.FieldInventory] = bucket.With(entries, "none", nil)
	b, err := bucket.Open(store.Name{Name: "source", Attrs: docs.Encode()})
	require.NoError(w.t, err)
	worker := &Worker{
		List: w.list, Transport: func(*iam.Identity) http.RoundTripper { return w },
		Day: calendar.Real, Logger: slog.New(slog.DiscardHandler), Metrics: NewMetrics(),
	}
	return worker.run(w.t.Context(), b, w)
}

// reports returns the lines of each report that has a checksum, which it verifies.
func (w *world) reports() map[string]string {
	all := map[string]string{}
	for key, sum := range w.files {
		folder, ok := strings.CutSuffix(key, "/manifest.checksum")
		if !ok {
			continue
		}
		doc := w.files[folder+"/manifest.json"]
		require.Equal(w.t, fmt.Sprintf("%x", md5.Sum(doc)), string(sum))
		var m manifest
		require.NoError(w.t, json.Unmarshal(doc, &m))
		var lines strings.Builder
		for _, f := range m.Files {
			require.Len(w.t, w.files[f.Key], f.Size)
			require.Equal(w.t, fmt.Sprintf("%x", md5.Sum(w.files[f.Key])), f.MD5)
			z, err := gzip.NewReader(bytes.NewReader(w.files[f.Key]))
			require.NoError(w.t, err)
			_, err = io.Copy(&lines, z)
			require.NoError(w.t, err)
		}
		all[folder] = lines.String()
	}
	return all
}

func (w *world) lines() (lines string) {
	for i := range w.keys {
		lines += fmt.Sprintf("\"source\",\"key%d\",\"0\"\n", i)
	}
	return lines
}

func TestACrashAtAnyStepLosesAndRepeatsNothing(t *testing.T) {
	doc := document("daily", "reports", "Daily")
	for fuse := 1; ; fuse++ {
		w := newWorld(t, 6)
		w.fuse = fuse
		if _, err := w.run(doc); err == nil {
			require.Greater(t, fuse, 20)
			return
		}
		w.reports()
		w.now = w.now.Add(time.Hour)
		_, err := w.run(doc)
		require.NoError(t, err)
		require.Len(t, w.reports(), 1, "crash %d", fuse)
		for _, lines := range w.reports() {
			require.Equal(t, w.lines(), lines, "crash %d", fuse)
		}
		require.Len(t, w.files, 3+3, "crash %d leaves no file that is in no manifest", fuse)
		require.LessOrEqual(t, w.listed, w.keys+2, "crash %d costs one file", fuse)
	}
}

func TestSchedule(t *testing.T) {
	w := newWorld(t, 0)
	off := strings.Replace(document("off", "reports", "Daily"), "true", "false", 1)
	docs := []string{document("daily", "reports", "Daily"), off, document("weekly", "reports", "Weekly")}
	for range 8 {
		again, err := w.run(docs...)
		require.NoError(t, err)
		w.now = w.now.Add(again - time.Second)
		_, err = w.run(docs...)
		require.NoError(t, err)
		w.now = w.now.Add(time.Second)
	}
	reports := w.reports()
	require.Len(t, reports, 8+2)
	for _, folder := range []string{"daily/2026-12-25T15-04Z", "daily/2026-12-26T00-00Z", "weekly/2026-12-25T15-04Z", "weekly/2027-01-01T00-00Z"} {
		require.Contains(t, reports, "source/"+folder)
	}

	_, err := w.run(strings.Replace(docs[2], "Size", "ETag", 1))
	require.NoError(t, err)
	require.Contains(t, w.reports(), "source/weekly/2027-01-02T00-00Z", "a changed configuration is due at once")
}

func TestARefusalHoldsUpNoOtherReport(t *testing.T) {
	w := newWorld(t, 10)
	again, err := w.run(document("a", "closed", "Daily"), document("b", "reports", "Daily"))
	require.NoError(t, err)
	require.Equal(t, afterRefusal, again)
	require.Equal(t, map[string]string{"source/b/2026-12-25T15-04Z": w.lines()}, w.reports())
	require.Equal(t, 2+10, w.listed, "the refused one ends at its first file")
}

func TestMoreFilesThanATurnHolds(t *testing.T) {
	w := newWorld(t, 2)
	doc := document("daily", "reports", "Daily")
	s := &state{Format: stateFormat, Current: &progress{Config: fingerprint([]byte(doc)), Began: store.TimeOf(w.now)}}
	for b := s.encode(); b != nil; b = s.encode() {
		w.state = b
		s.Current.Files = append(s.Current.Files, make([]file, max(1, (maxState-len(b))/64))...)
	}
	_, err := w.run(doc)
	require.NoError(t, err)
	require.Contains(t, w.files, "source/daily/2026-12-25T15-04Z/manifest.checksum")
}

func TestStoredState(t *testing.T) {
	w := newWorld(t, 3)
	doc := document("daily", "reports", "Daily")
	w.state = fmt.Appendf(nil, `{"format":1,"due":{},"current":{"config":%q,"began":86400000,"files":[],"listed":false,
		"after":"a2V5MQ==","afterVersion":[0,0,0,0,0,0,0,0,0,0,0,0]}}`, fingerprint([]byte(doc)))
	_, err := w.run(doc)
	require.NoError(t, err)
	require.Equal(t, map[string]string{"source/daily/1970-01-02T00-00Z": "\"source\",\"key2\",\"0\"\n"}, w.reports())

	w.state = []byte(`{"format":2}`)
	_, err = w.run(doc)
	require.True(t, store.Is(err, store.KindUnknownFormat), "%v", err)
}

func TestInvalidConfigurations(t *testing.T) {
	for _, c := range []struct {
		old, new string
		want     s3err.Code
	}{
		{"CSV", "ORC", s3err.NotImplemented},
		{"CSV", "JSON", s3err.MalformedXML},
		{"Daily", "Hourly", s3err.MalformedXML},
		{"Current", "Some", s3err.MalformedXML},
		{"<IsEnabled>true</IsEnabled>", "", s3err.MalformedXML},
		{"arn:aws:s3:::", "", s3err.InvalidArgument},
		{"reports", "reports/key", s3err.InvalidArgument},
		{"Size", "Colour", s3err.InvalidArgument},
		{"Size", "Size</Field><Field>Size", s3err.InvalidArgument},
		{"<Format>", "<AccountId>1</AccountId><Format>", s3err.InvalidArgument},
		{"<Format>", "<Prefix>" + strings.Repeat("p", maxPrefix+1) + "</Prefix><Format>", s3err.InvalidArgument},
		{"<Format>", "<Encryption/><Format>", s3err.MalformedXML},
		{"<Format>", "<Encryption><SSE-KMS/></Encryption><Format>", s3err.MalformedXML},
	} {
		_, err := Setting.Parse([]byte(strings.Replace(document("id", "reports", "Daily"), c.old, c.new, 1)))
		require.ErrorIs(t, err, s3err.New(c.want), c.new)
	}
}
