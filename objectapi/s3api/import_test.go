package s3api

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/internal/outbound"
	"github.com/cairn-storage/cairn/internal/s3client"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/migrate"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// migration copies from one gateway to another. Its hooks, if set, change what the source answers
// and which of the cluster's requests fail.
type migration struct {
	old, new *peer
	source   func(*http.Request, *http.Response)
	cluster  func(*http.Request) error
	dryRun   bool
	options  migrate.Config // without the stores
	findings []migrate.Finding
	reads    atomic.Int64 // of objects' bytes
}

func newMigration(t *testing.T) *migration { return &migration{old: newPeer(t), new: newPeer(t)} }

func (s *peer) asRoot() http.RoundTripper {
	who, err := s.cfg.IAM.Authenticate(s.t.Context(), s.key.ID)
	require.NoError(s.t, err)
	return s.gateway.Transport(who)
}

func isObjectRead(r *http.Request) bool {
	q := r.URL.Query()
	q.Del("versionId")
	return r.Method == get && len(q) == 0 && strings.Count(r.URL.Path, "/") > 1
}

func (m *migration) try(ctx context.Context) (*migrate.Progress, error) {
	from, to := m.old.asRoot(), m.new.asRoot()
	var mu sync.Mutex
	m.findings = nil
	m.reads.Store(0)
	o := m.options
	run, err := migrate.Prepare(ctx, migrate.Config{
		Parallel: 4, DryRun: m.dryRun, Host: o.Host, Rename: o.Rename, Adopt: o.Adopt, NoDelete: o.NoDelete, MaxDelete: o.MaxDelete,
		SourceIsCurrent: o.SourceIsCurrent,
		From: s3client.Client{Transport: outbound.Doer(func(r *http.Request) (*http.Response, error) {
			if r.Method != get && r.Method != head {
				m.old.t.Errorf("the source got %s %s", r.Method, r.URL)
			}
			if isObjectRead(r) {
				m.reads.Add(1)
			}
			resp, err := from.RoundTrip(r)
			if err == nil && m.source != nil {
				m.source(r, resp)
			}
			return resp, err
		})},
		To: s3client.Client{Transport: outbound.Doer(func(r *http.Request) (*http.Response, error) {
			if m.cluster != nil {
				if err := m.cluster(r); err != nil {
					return nil, err
				}
			}
			return to.RoundTrip(r)
		})},
		Report: func(f migrate.Finding) {
			mu.Lock()
			defer mu.Unlock()
			m.findings = append(m.findings, f)
		},
	})
	require.NoError(m.old.t, err)
	return &run.Progress, run.Run(ctx)
}

// run returns how many versions were copied, updated and removed.
func (m *migration) run() [3]int64 {
	p, err := m.try(m.old.t.Context())
	require.NoError(m.old.t, err)
	return [3]int64{p.Copied.Load(), p.Updated.Load(), p.Removed.Load()}
}

var listedVersion = regexp.MustCompile(`<(Version|DeleteMarker)><Key>(.*?)</Key><VersionId>(.*?)</VersionId>(<IsLatest>.*?</LastModified>)`)

// everything describes all versions of a bucket, but for their ids.
func (s *peer) everything(bucket string) (all []string) {
	_, doc := s.must(get, "/"+bucket+"?versions&encoding-type=url", "")
	for _, v := range listedVersion.FindAllStringSubmatch(doc, -1) {
		line := fmt.Sprint(v[1], v[2], v[3] == "null", v[4])
		if path := "/" + bucket + "/" + strings.NewReplacer("+", "%20", "%2F", "/").Replace(v[2]) + "?versionId=" + v[3]; v[1] == "Version" {
			h, body := s.must(get, path, "")
			for _, name := range []string{"Date", "X-Amz-Request-Id", "X-Amz-Id-2", versionHeader, "X-Amz-Expiration", "X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"} {
				h.Del(name)
			}
			_, tags := s.must(get, path+"&tagging", "")
			line += fmt.Sprintf("%v %s %d %.20q", h, tags, len(body), body[len(body)/2:])
		}
		all = append(all, line)
	}
	return all
}

func (m *migration) requireSame(buckets ...string) {
	m.old.t.Helper()
	for _, b := range buckets {
		require.NotEmpty(m.old.t, m.old.everything(b))
		require.Equal(m.old.t, m.old.everything(b), m.new.everything(b))
	}
}

func (s *peer) setVersioning(bucket, status string) {
	s.must(put, "/"+bucket+"?versioning", "<VersioningConfiguration><Status>"+status+"</Status></VersioningConfiguration>")
}

var smallestPart = strings.Repeat("p", machine.MinPart)

func TestMigrationCopiesVersionsAndThenOnlyChanges(t *testing.T) {
	m := newMigration(t)
	s := m.old
	s.versioned("locked")
	until := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	first := s.write("/locked/a%20b%2B//../%C3%A9", "one", "X-Amz-Tagging", "k=v%20w", "X-Amz-Meta-Who", "me", "Content-Encoding", "identity", "Cache-Control", "no-store")
	s.must(http.MethodDelete, "/locked/a%20b%2B//../%C3%A9", "")
	held := s.write("/locked/held", "", "X-Amz-Object-Lock-Legal-Hold", "ON", "X-Amz-Object-Lock-Mode", "GOVERNANCE", "X-Amz-Object-Lock-Retain-Until-Date", until)
	s.writeParts("/locked/parts", smallestPart+"longer", smallestPart, "end")
	s.write("/locked/kms", "secret", "X-Amz-Server-Side-Encryption", "aws:kms")
	s.must(put, "/locked?object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>")
	s.bucket("plain")
	s.must(put, "/plain/changes", "old")
	s.must(put, "/plain/goes", "old")
	s.must(put, "/plain/log", "abc")
	s.must(put, "/plain/log", "def", "X-Amz-Write-Offset-Bytes", "3")
	s.bucket("mixed")
	s.must(put, "/mixed/k", "null")
	s.setVersioning("mixed", "Enabled")
	for i := range 20 { // some within one millisecond
		s.write("/mixed/k", fmt.Sprint(i))
	}
	for _, p := range []*peer{m.old, m.new} {
		p.ahead.Store(int64(time.Minute))
	}

	m.dryRun = true
	require.Equal(t, [3]int64{29, 0, 0}, m.run())
	_, doc := m.new.must(get, "/", "")
	require.NotContains(t, doc, "<Name>")
	m.dryRun = false
	require.Equal(t, [3]int64{29, 0, 0}, m.run())
	require.Len(t, m.findings, 1)
	require.Contains(t, m.findings[0].Problem, "KMS")
	m.requireSame("locked", "mixed")
	require.Equal(t, "abcdef", string(m.new.get("plain", "log")))
	require.Equal(t, [3]int64{}, m.run())
	require.Zero(t, m.reads.Load())

	s.setTag(first, "new")
	s.must(put, held+"&legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>")
	s.must(http.MethodDelete, held, "", "X-Amz-Bypass-Governance-Retention", "true")
	s.must(put, "/plain/changes", "new")
	s.must(http.MethodDelete, "/plain/goes", "")
	s.must(http.MethodDelete, "/plain/log", "")
	s.setVersioning("mixed", "Suspended")
	s.must(http.MethodDelete, "/mixed/k", "")
	require.Equal(t, [3]int64{2, 1, 2}, m.run())
	require.Equal(t, []string{"lock:locked/held"}, m.omissions())
	h, _ := m.new.must(head, "/locked/held", "")
	held = "/locked/held?versionId=" + h.Get(versionHeader)
	m.new.must(put, held+"&legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>")
	m.new.must(http.MethodDelete, held, "", "X-Amz-Bypass-Governance-Retention", "true")
	require.Equal(t, [3]int64{}, m.run())
	require.Empty(t, m.findings)
	m.requireSame("locked", "plain", "mixed")
}

func TestMigrationKeepsWhatClientsWrote(t *testing.T) {
	m := newMigration(t)
	m.old.bucket("bkt")
	m.old.bucket("taken")
	m.new.bucket("taken")
	m.new.must(put, "/taken/private", "ours")
	for _, key := range []string{"/bkt/overwritten", "/bkt/tagged", "/bkt/untouched", "/taken/theirs"} {
		m.old.must(put, key, "theirs")
	}
	require.Equal(t, [3]int64{3, 0, 0}, m.run())
	require.Len(t, m.findings, 1)
	require.True(t, m.findings[0].Failed && m.findings[0].Bucket == "taken")

	m.new.must(put, "/bkt/new", "ours")
	m.new.must(put, "/bkt/overwritten", "ours")
	m.new.setTag("/bkt/tagged?versionId=null", "ours")
	m.old.must(put, "/bkt/overwritten", "theirs again")
	m.old.must(http.MethodDelete, "/bkt/tagged", "")
	m.old.must(put, "/bkt/raced", "theirs")
	m.cluster = func(r *http.Request) error {
		if r.URL.Path == "/bkt/raced" {
			m.new.must(put, "/bkt/raced", "ours")
		}
		return nil
	}
	m.run()
	require.Equal(t, []string{"bucket:taken", "conflict:bkt/overwritten", "conflict:bkt/raced"}, m.omissions())
	for _, key := range []string{"new", "overwritten", "raced"} {
		require.Equal(t, "ours", string(m.new.get("bkt", key)))
	}
	require.Equal(t, "ours", m.new.tag("/bkt/tagged?versionId=null"))
}

func replaceBody(resp *http.Response, change func([]byte) []byte) {
	b, _ := io.ReadAll(resp.Body)
	resp.Body.Close()
	resp.Body = io.NopCloser(bytes.NewReader(change(b)))
}

func TestMigrationNeverStoresBytesDamagedOnTheWay(t *testing.T) {
	m := newMigration(t)
	m.old.bucket("bkt")
	m.old.must(put, "/bkt/plain", "data")
	m.old.must(put, "/bkt/kms", "data", "X-Amz-Server-Side-Encryption", "aws:kms")
	m.old.must(put, "/bkt/cut", "data")
	m.old.writeParts("/bkt/parts", "data")
	var damaged sync.Map
	m.source = func(r *http.Request, resp *http.Response) {
		if !isObjectRead(r) {
			return
		}
		if _, again := damaged.LoadOrStore(r.URL.Path, true); !again {
			replaceBody(resp, func([]byte) []byte {
				return []byte(map[bool]string{true: "da", false: "dama"}[r.URL.Path == "/bkt/cut"])
			})
		}
	}
	require.Equal(t, [3]int64{4, 0, 0}, m.run())
	m.requireSame("bkt")
	require.Len(t, m.findings, 1, "only the note about KMS")
}

func TestMigrationReportsAnObjectThatDiffersFromItsETag(t *testing.T) {
	m := newMigration(t)
	m.old.bucket("bkt")
	m.old.must(put, "/bkt/plain", "data")
	m.old.writeParts("/bkt/parts", "data")
	m.source = func(r *http.Request, resp *http.Response) {
		if isObjectRead(r) {
			replaceBody(resp, bytes.ToUpper)
		}
	}
	require.Equal(t, [3]int64{2, 0, 0}, m.run())
	require.Len(t, m.findings, 2)
	require.Contains(t, m.findings[0].Problem, "may be damaged")
	require.Equal(t, [3]int64{}, m.run())
}

func TestMigrationResumesALargeObject(t *testing.T) {
	m := newMigration(t)
	m.old.bucket("bkt")
	m.old.writeParts("/bkt/resumed", smallestPart, "end")
	m.old.writeParts("/bkt/replaced", "old")
	ctx, interrupt := context.WithCancel(t.Context())
	var completions atomic.Int64
	m.cluster = func(r *http.Request) error {
		if r.Method != post || !r.URL.Query().Has("uploadId") {
			return nil
		}
		if completions.Add(1) == 2 {
			interrupt()
		}
		<-ctx.Done()
		return errors.New("killed")
	}
	_, err := m.try(ctx)
	require.ErrorIs(t, err, context.Canceled)

	m.cluster = nil
	m.old.writeParts("/bkt/replaced", "new")
	require.Equal(t, [3]int64{2, 0, 0}, m.run())
	require.EqualValues(t, 1, m.reads.Load())
	m.requireSame("bkt")
	_, uploads := m.new.must(get, "/bkt?uploads", "")
	require.NotContains(t, uploads, "<Upload>")
}

var listedObject = regexp.MustCompile(`<Contents>.*?</Contents>`)

func TestMigrationDoesNotTrustTheListing(t *testing.T) {
	m := newMigration(t)
	m.old.bucket("bkt")
	for _, key := range []string{"a", "b", "c", "d"} {
		m.old.must(put, "/bkt/"+key, key)
	}
	m.run()
	m.source = func(r *http.Request, resp *http.Response) {
		if r.URL.Query().Has("list-type") {
			replaceBody(resp, func(doc []byte) []byte {
				entries := listedObject.FindAll(doc, -1)[1:]
				slices.Reverse(entries)
				return slices.Concat([]byte("<ListBucketResult>"), slices.Concat(entries...), []byte("</ListBucketResult>"))
			})
		}
	}
	require.Equal(t, [3]int64{}, m.run())
	require.Len(t, m.findings, 1)
	require.Contains(t, m.findings[0].Problem, "serves 1 versions")
	m.requireSame("bkt")
}

func TestMigrationRemovesTheMarkerOfAnEarlyExpiry(t *testing.T) {
	m := newMigration(t)
	m.old.versioned("bkt")
	m.old.write("/bkt/k", "old")
	m.run()
	m.old.write("/bkt/k", "new")
	m.new.ahead.Store(int64(time.Minute))
	b, err := m.new.gateway.buckets.Read(t.Context(), "bkt")
	require.NoError(t, err)
	rows, err := m.new.gateway.rowsOf(b, machine.Cause{})
	require.NoError(t, err)
	_, err = rows.Delete(t.Context(), b.NS(), "k", machine.Removal{Expiry: true})
	require.NoError(t, err)
	require.Equal(t, [3]int64{1, 0, 1}, m.run())
	m.requireSame("bkt")
}

func TestMigrationCopiesAndRemovesSettings(t *testing.T) {
	m := newMigration(t)
	m.old.bucket("bkt")
	m.old.must(put, "/bkt/k", "data")
	m.old.must(http.MethodDelete, "/bkt?publicAccessBlock", "")
	settings := map[string]string{
		"tagging":   "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>",
		"cors":      "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>",
		"lifecycle": "<LifecycleConfiguration><Rule><ID>r</ID><Filter/><Status>Enabled</Status><Expiration><Days>9</Days></Expiration></Rule></LifecycleConfiguration>",
		"policy":    `{"Version":"2012-10-17","Statement":[{"Effect":"Allow","Principal":"*","Action":["s3:GetObject"],"Resource":["arn:aws:s3:::bkt/*"]}]}`,
	}
	for name, doc := range settings {
		m.old.must(put, "/bkt?"+name, doc)
	}
	anonymous := func() int {
		resp, _ := m.new.send(m.new.rawRequest(get, "/bkt/k", nil))
		return resp.StatusCode
	}
	m.run()
	require.Empty(t, m.findings)
	require.Equal(t, http.StatusOK, anonymous())
	for name := range settings {
		_, want := m.old.must(get, "/bkt?"+name, "")
		_, got := m.new.must(get, "/bkt?"+name, "")
		require.Equal(t, want, got)
		m.old.must(http.MethodDelete, "/bkt?"+name, "")
	}
	m.run()
	require.Equal(t, http.StatusForbidden, anonymous())
	for name := range settings {
		resp, _ := m.new.try(get, "/bkt?"+name, "")
		require.Equal(t, http.StatusNotFound, resp.StatusCode, name)
	}
}

func TestClientsCannotImport(t *testing.T) {
	s := newPeer(t)
	s.bucket("bkt")
	resp, _ := s.try(put, "/bkt/k", "data", wire.ImportHeader, wire.Format(machine.Import{Source: "null", Null: true, Version: machine.VersionID{5: 1}}))
	require.Equal(t, http.StatusForbidden, resp.StatusCode)
}
