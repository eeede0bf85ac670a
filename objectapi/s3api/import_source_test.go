package s3api

import (
	"bytes"
	"fmt"
	"net/http"
	"path"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

func replaceResponse(resp *http.Response, status int, doc string) {
	resp.StatusCode, resp.ContentLength = status, int64(len(doc))
	replaceBody(resp, func([]byte) []byte { return []byte(doc) })
}

// fakeMinIO adds MinIO's admin API to the source of a migration.
type fakeMinIO struct {
	started  time.Time
	offline  atomic.Bool // a drive is
	resource string      // of the key's policy
}

func (m *migration) fromMinIO() *fakeMinIO {
	f := &fakeMinIO{started: time.Now().Add(-24 * time.Hour), resource: "*"}
	m.source = f.respond
	return f
}

var listedOwner = regexp.MustCompile(`<Owner>.*?</Owner>`)

func (f *fakeMinIO) respond(r *http.Request, resp *http.Response) {
	switch path.Base(r.URL.Path) {
	case "/":
		resp.ContentLength = -1
		replaceBody(resp, func(doc []byte) []byte {
			return listedOwner.ReplaceAll(doc, []byte("<Owner><DisplayName>minio</DisplayName></Owner>"))
		})
	case "info":
		state := map[bool]string{false: "ok", true: "offline"}[f.offline.Load()]
		replaceResponse(resp, 200, fmt.Sprintf(`{"servers":[{"state":"online","uptime":%.0f,"drives":[{"state":%q}]}]}`, time.Since(f.started).Seconds(), state))
	case "accountinfo":
		replaceResponse(resp, 200, `{"Policy":{"Statement":[{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::`+f.resource+`"]}]}}`)
	}
}

const (
	migratedTags = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>"
	migratedHold = "<LegalHold><Status>%s</Status></LegalHold>"
)

func TestMigrationOnlyAddsAfterMinIOHasRestarted(t *testing.T) {
	m := newMigration(t)
	server := m.fromMinIO()
	m.old.fill("bkt", "a", "b", "c")
	m.old.fill("set", "a")
	m.old.must(put, "/set?tagging", migratedTags)
	m.old.versioned("locked")
	held := m.old.write("/locked/k", "data", "X-Amz-Object-Lock-Legal-Hold", "ON")
	m.run()
	m.old.must(http.MethodDelete, "/bkt/a", "")
	require.Equal(t, [3]int64{0, 0, 1}, m.runBoth())

	server.started = time.Now().Add(-time.Hour)
	m.run()
	require.Empty(t, m.findings, "a restart alone is no omission")
	m.old.must(http.MethodDelete, "/bkt/b", "")
	m.old.must(put, "/bkt/written-since", "data")
	m.old.must(http.MethodDelete, "/set?tagging", "")
	m.old.must(put, held+"&legal-hold", fmt.Sprintf(migratedHold, "OFF"))
	for _, copied := range []int64{1, 0} {
		require.Equal(t, [3]int64{copied, 0, 0}, m.runBoth())
		require.Equal(t, []string{"bucket:set", "restored:bkt", "restored:locked/k", "restored:set"}, m.omissions())
		m.new.must(get, "/set?tagging", "")
	}

	m.options.SourceIsCurrent = true
	require.Equal(t, [3]int64{0, 1, 1}, m.runBoth())
	m.options.SourceIsCurrent = false
	m.old.must(http.MethodDelete, "/bkt/c", "")
	require.Equal(t, [3]int64{0, 0, 1}, m.runBoth())
	require.Empty(t, m.findings)
}

func TestMigrationFindsSignsOfARestore(t *testing.T) {
	for omission, restore := range map[string]func(*http.Request, *http.Response){
		"restored:plain/k": func(r *http.Request, resp *http.Response) {
			if r.URL.Path == "/plain" {
				replaceBody(resp, func(doc []byte) []byte {
					return regexp.MustCompile(`<LastModified>\d+-\d+-\d+`).ReplaceAll(doc, []byte("<LastModified>2001-01-01"))
				})
			}
		},
		"lock:locked/k": func(r *http.Request, resp *http.Response) {
			if r.URL.Query().Has("legal-hold") {
				replaceResponse(resp, 404, "<Error><Code>NoSuchObjectLockConfiguration</Code></Error>")
			}
		},
	} {
		m := newMigration(t)
		m.old.fill("bkt", "a", "newer")
		m.old.fill("plain", "k")
		m.old.versioned("locked")
		m.old.write("/locked/k", "data", "X-Amz-Object-Lock-Legal-Hold", "ON")
		m.run()
		m.old.must(http.MethodDelete, "/bkt/newer", "")
		m.source = restore
		require.Equal(t, [3]int64{}, m.runBoth())
		require.ElementsMatch(t, []string{omission, "restored:bkt"}, m.omissions())
		m.source = nil
		require.Equal(t, [3]int64{}, m.runBoth(), "the doubt outlasts its sign")
	}
}

func TestMigrationRemovesNothingAfterADriveFailsDuringTheRun(t *testing.T) {
	m := newMigration(t)
	server := m.fromMinIO()
	m.old.fill("bkt", "a", "b")
	m.run()
	m.old.must(http.MethodDelete, "/bkt/a", "")
	m.source = func(r *http.Request, resp *http.Response) {
		if r.URL.Query().Has("list-type") {
			server.offline.Store(true)
		}
		server.respond(r, resp)
	}
	for range 2 {
		require.Equal(t, [3]int64{}, m.run())
		require.Equal(t, []string{"restored:bkt", "source:drives"}, m.omissions())
	}
}

func TestMigrationWithANarrowKeyIsIncomplete(t *testing.T) {
	m := newMigration(t)
	server := m.fromMinIO()
	m.old.bucket("bkt")
	m.old.must(put, "/bkt/k", "data", "X-Amz-Tagging", "a=b")
	m.run()
	server.resource = "bkt"
	m.source = func(r *http.Request, resp *http.Response) {
		server.respond(r, resp)
		switch q := r.URL.Query(); {
		case q.Has("metadata"):
			replaceBody(resp, func(doc []byte) []byte {
				return bytes.ReplaceAll(doc, []byte("</Key>"), []byte("</Key><UserMetadata/>"))
			})
		case q.Has("tagging") && r.URL.Path == "/bkt/k", strings.HasSuffix(r.URL.Path, "quota"):
			replaceResponse(resp, 403, "<Error><Code>AccessDenied</Code></Error>")
		}
	}
	require.Equal(t, [3]int64{}, m.runBoth())
	require.Equal(t, []string{"quota:bkt", "source:key", "tagging:bkt"}, m.omissions())
	m.requireSame("bkt")
}

func TestMigrationKeepsWhatTheSourceIsSilentAbout(t *testing.T) {
	m := newMigration(t)
	m.old.fill("bkt", "a", "b", "c")
	m.old.must(put, "/bkt?tagging", migratedTags)
	m.run()
	m.source = func(r *http.Request, resp *http.Response) {
		if r.URL.Query().Has("list-type") {
			replaceResponse(resp, 200, "<ListBucketResult/>")
		} else if r.URL.Query().Has("tagging") {
			replaceResponse(resp, 404, "no such page")
		}
	}
	require.Equal(t, [3]int64{}, m.runBoth())
	require.Equal(t, []string{"deleted:bkt", "tagging:bkt"}, m.omissions())
	m.options.MaxDelete = 100
	require.Equal(t, [3]int64{}, m.runBoth())
	require.Equal(t, []string{"changed:bkt", "tagging:bkt"}, m.omissions())
	m.new.must(get, "/bkt?tagging", "")
}

// before runs step once, when the migration is about to send a PUT for a path.
func (m *migration) before(path string, step func()) {
	step = sync.OnceFunc(step)
	m.cluster = func(r *http.Request) error {
		if r.Method == put && r.URL.Path == path {
			step()
		}
		return nil
	}
}

func TestMigrationsFromTwoSourcesAtOnce(t *testing.T) {
	for _, path := range []string{"/aaa", "/bkt"} {
		m := newMigration(t)
		m.old.fill("aaa")
		m.old.fill("bkt", "first")
		other := &migration{old: newPeer(t), new: m.new}
		other.options.Host = "other"
		other.old.fill("bkt", "second")
		m.before(path, func() { other.run() })
		_, err := m.try(t.Context())
		if path == "/bkt" {
			require.ErrorContains(t, err, "another run")
		} else {
			require.Equal(t, []string{"bucket:bkt"}, m.omissions())
		}
		other.requireSame("bkt")
	}
}

func TestMigrationCannotUndoALaterRun(t *testing.T) {
	m := newMigration(t)
	m.old.fill("bkt", "k")
	later := &migration{old: m.old, new: m.new}
	m.before("/bkt/k", func() {
		m.old.must(put, "/bkt/k", "newer")
		later.run()
	})
	_, err := m.try(t.Context())
	require.ErrorContains(t, err, "another run")
	require.Empty(t, later.findings)
	m.requireSame("bkt")
}

func TestMigrationUploadInFlightCannotUndoALaterRun(t *testing.T) {
	m := newMigration(t)
	m.old.fill("bkt", "k")
	m.before("/bkt/k", func() {
		m.old.must(put, "/bkt/k", "newer")
		(&migration{old: m.old, new: m.new}).run()
	})
	intercept := m.cluster
	m.cluster = func(r *http.Request) error {
		r.Header.Del(wire.RunHeader) // as for an upload that was admitted before the later claim
		return intercept(r)
	}
	_, err := m.try(t.Context())
	require.ErrorContains(t, err, "another run")
	require.Equal(t, []string{"conflict:bkt/k"}, m.omissions())
	m.requireSame("bkt")
}

func TestMigrationReportsClientsOfAVersionedBucket(t *testing.T) {
	m := newMigration(t)
	m.old.versioned("bkt")
	m.old.write("/bkt/written", "theirs")
	m.old.write("/bkt/deleted", "theirs")
	tagged := m.old.write("/bkt/tagged", "theirs")
	m.run()
	m.new.ahead.Store(int64(time.Minute))
	m.new.write("/bkt/written", "ours")
	m.new.must(http.MethodDelete, "/bkt/deleted", "")
	m.new.must(put, "/bkt/tagged?tagging", migratedTags)
	m.old.ahead.Store(int64(2 * time.Minute))
	m.old.write("/bkt/written", "theirs again")
	m.old.must(put, tagged+"&legal-hold", fmt.Sprintf(migratedHold, "ON"))
	require.Equal(t, [3]int64{}, m.runBoth())
	require.Equal(t, []string{"conflict:bkt/deleted", "conflict:bkt/written", "lock:bkt/tagged"}, m.omissions())
	require.Equal(t, "ours", string(m.new.get("bkt", "written")))
}
