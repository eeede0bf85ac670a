package s3api

import (
	"bytes"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/migrate"
	"github.com/cairn-storage/cairn/objectapi/migrate/wire"
)

// omissions returns those of the last run as --accept names them.
func (m *migration) omissions() (all []string) {
	for _, f := range m.findings {
		if f.Omission != "" {
			all = append(all, f.Omission+":"+f.Subject())
		}
	}
	slices.Sort(all)
	return all
}

// runBoth checks that a dry run gives the result of the run that follows it.
func (m *migration) runBoth() [3]int64 {
	m.old.t.Helper()
	m.dryRun = true
	promised, omissions := m.run(), m.omissions()
	m.dryRun = false
	require.Equal(m.old.t, promised, m.run())
	require.Equal(m.old.t, omissions, m.omissions())
	return promised
}

func (s *peer) fill(bucket string, keys ...string) {
	s.bucket(bucket)
	for _, key := range keys {
		s.must(put, "/"+bucket+"/"+key, key)
	}
}

func TestMigrationRefusesAnotherSource(t *testing.T) {
	for _, host := range []string{"first", "second"} {
		m := newMigration(t)
		m.options.Host = "first"
		m.old.fill("bkt", "a", "both")
		m.run()
		first := m.new.everything("bkt")

		time.Sleep(2 * time.Millisecond) // creation times have milliseconds
		m.old, m.options.Host = newPeer(t), host
		m.old.fill("bkt", "b", "both")
		require.Equal(t, [3]int64{}, m.runBoth())
		require.Equal(t, []string{"bucket:bkt"}, m.omissions())

		m.options.Rename = map[string]string{"bkt": "bkt-2"}
		require.Equal(t, [3]int64{2, 0, 0}, m.runBoth())
		m.options.Rename = nil
		m.old.must(http.MethodDelete, "/bkt/b", "")
		require.Equal(t, [3]int64{0, 0, 1}, m.runBoth(), "the new name is remembered")
		require.Empty(t, m.findings)
		require.Equal(t, first, m.new.everything("bkt"))
	}
}

// dropMigrationRecords leaves buckets as the runs of release 0.2.0 did.
func (s *peer) dropMigrationRecords(names ...string) {
	for _, name := range names {
		b, err := s.gateway.buckets.Read(s.t.Context(), name)
		require.NoError(s.t, err)
		_, err = s.gateway.buckets.Update(s.t.Context(), b, func(_ *bucket.Bucket, docs *bucket.Docs) error {
			docs[bucket.FieldMigration] = nil
			return nil
		})
		require.NoError(s.t, err)
	}
}

func TestMigrationAdoptsABucketOnlyWithTheSameVersions(t *testing.T) {
	m := newMigration(t)
	m.old.fill("same", "a", "b")
	m.old.fill("differs", "a", "b", "c")
	require.Equal(t, [3]int64{5, 0, 0}, m.run())
	m.new.dropMigrationRecords("same", "differs")
	m.old.must(http.MethodDelete, "/differs/a", "")
	m.old.must(put, "/differs/b", "another")
	m.old.must(put, "/differs/d", "new")
	require.Equal(t, [3]int64{1, 0, 0}, m.runBoth())
	require.Equal(t, []string{"bucket:differs", "conflict:differs/b"}, m.omissions())
	require.Equal(t, "ab", string(m.new.get("differs", "a"))+string(m.new.get("differs", "b")))

	m.old.must(http.MethodDelete, "/same/a", "")
	m.options.Adopt = []string{"differs"}
	require.Equal(t, [3]int64{1, 0, 2}, m.runBoth())
	require.Empty(t, m.findings)
	m.requireSame("same", "differs")
}

func TestMigrationStopsBeforeItRemovesALargeShare(t *testing.T) {
	m := newMigration(t)
	keys := strings.Split("abcdefghijklmnopqrst", "")
	m.old.fill("bkt", keys...)
	m.run()
	for _, key := range keys[:12] {
		m.old.must(http.MethodDelete, "/bkt/"+key, "")
	}
	require.Equal(t, [3]int64{}, m.runBoth())
	require.Equal(t, []string{"deleted:bkt"}, m.omissions())
	m.options = migrate.Config{MaxDelete: 100, NoDelete: true}
	require.Equal(t, [3]int64{}, m.runBoth())
	require.Empty(t, m.omissions())
	m.options.NoDelete = false
	require.Equal(t, [3]int64{0, 0, 12}, m.runBoth())
}

func TestMigrationNeverShortensARetention(t *testing.T) {
	m := newMigration(t)
	m.old.versioned("bkt")
	until := func(d time.Duration) string { return time.Now().Add(d).UTC().Format(time.RFC3339) }
	version := m.old.write("/bkt/k", "data", "X-Amz-Object-Lock-Mode", "GOVERNANCE", "X-Amz-Object-Lock-Retain-Until-Date", until(48*time.Hour))
	m.run()
	before := m.new.everything("bkt")
	m.old.must(put, version+"&retention", "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>"+until(time.Hour)+"</RetainUntilDate></Retention>",
		"X-Amz-Bypass-Governance-Retention", "true")
	require.Equal(t, [3]int64{}, m.runBoth())
	require.Equal(t, []string{"lock:bkt/k"}, m.omissions())
	require.Equal(t, before, m.new.everything("bkt"))
}

func TestMigrationKeepsSettingsThatUsersMade(t *testing.T) {
	m := newMigration(t)
	tags := func(value string) string {
		return "<Tagging><TagSet><Tag><Key>a</Key><Value>" + value + "</Value></Tag></TagSet></Tagging>"
	}
	m.old.fill("bkt", "k")
	m.old.must(put, "/bkt?tagging", tags("first"))
	m.run()
	m.old.must(put, "/bkt?tagging", tags("second"))
	m.new.must(put, "/bkt?cors", "<CORSConfiguration><CORSRule><AllowedMethod>GET</AllowedMethod><AllowedOrigin>*</AllowedOrigin></CORSRule></CORSConfiguration>")
	m.runBoth()
	require.Empty(t, m.findings)
	m.new.must(get, "/bkt?cors", "")
	_, doc := m.new.must(get, "/bkt?tagging", "")
	require.Contains(t, doc, "second")

	m.new.must(put, "/bkt?tagging", tags("ours"))
	m.runBoth()
	require.Equal(t, []string{"tagging:bkt"}, m.omissions())
	_, doc = m.new.must(get, "/bkt?tagging", "")
	require.Contains(t, doc, "ours")
}

func TestMigrationIsLockedOutOnlyByAPolicyThatItDidNotCopy(t *testing.T) {
	const denial = `{"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:PutObject","Resource":"arn:aws:s3:::bkt/*","Condition":{"Null":{"s3:x-amz-acl":"true"}}}]}`
	m := newMigration(t)
	m.old.fill("bkt", "first")
	m.old.must(put, "/bkt?policy", denial)
	m.run()
	m.old.must(put, "/bkt/second", "data", "X-Amz-Acl", "bucket-owner-full-control")
	require.Equal(t, [3]int64{1, 0, 0}, m.run())
	require.Empty(t, m.findings)

	_, copied := m.new.must(get, "/bkt?policy", "")
	resp, _ := m.new.try(put, "/bkt/client", "data", wire.PolicyHeader, wire.Digest([]byte(copied)))
	require.Equal(t, http.StatusForbidden, resp.StatusCode)

	m.new.must(put, "/bkt?policy", strings.Replace(denial, `"Effect"`, `"Sid":"ours","Effect"`, 1))
	m.old.must(put, "/bkt/third", "data", "X-Amz-Acl", "bucket-owner-full-control")
	m.run()
	require.Equal(t, []string{"object:bkt/third", "policy:bkt"}, m.omissions())
}

func TestMigrationNamesWhatDoesNotWork(t *testing.T) {
	m := newMigration(t)
	m.old.fill("withdrawn")
	m.old.fill("bkt", "fine", "ledger")
	m.run()
	m.old.must(http.MethodDelete, "/withdrawn", "")
	m.old.must(put, "/bkt/ledger", "again")
	m.old.must(put, "/bkt/tagged", "data", "X-Amz-Tagging", "good=1&odd=2")
	m.old.must(put, "/bkt?tagging", "<Tagging><TagSet><Tag><Key>good</Key><Value>1</Value></Tag><Tag><Key>odd</Key><Value>2</Value></Tag></TagSet></Tagging>")
	const rule = "<Rule><ID>%s</ID><Filter/><Status>Enabled</Status><Expiration><Days>%d</Days></Expiration></Rule>"
	m.old.must(put, "/bkt?lifecycle", "<LifecycleConfiguration>"+fmt.Sprintf(rule, "good", 9)+fmt.Sprintf(rule, "bad", 77)+"</LifecycleConfiguration>")
	m.source = func(r *http.Request, resp *http.Response) {
		if r.URL.Path == "/bkt/ledger" {
			resp.Header.Set("ETag", `"another"`)
		}
		replaceBody(resp, func(doc []byte) []byte {
			return bytes.ReplaceAll(bytes.ReplaceAll(doc, []byte(">odd<"), []byte(">o,d<")), []byte(">77<"), []byte(">-1<"))
		})
	}
	m.runBoth()
	require.Equal(t, []string{"changed:bkt/ledger", "deleted:withdrawn", "lifecycle:bkt", "tagging:bkt", "tagging:bkt/tagged"}, m.omissions())
	for _, path := range []string{"/bkt?tagging", "/bkt?lifecycle", "/bkt/tagged?tagging"} {
		_, doc := m.new.must(get, path, "")
		require.Contains(t, doc, ">good<")
	}
	left := slices.DeleteFunc(m.findings, migrate.Accept{"tagging:bkt", "changed:bkt/ledger", "lifecycle", "deleted:other"}.Covers)
	require.Len(t, left, 1)
	require.Equal(t, "withdrawn", left[0].Bucket)
}

func TestMigrationRepeatsDocumentsThatBreakOff(t *testing.T) {
	m := newMigration(t)
	m.old.versioned("bkt")
	m.old.write("/bkt/k", "one")
	m.old.write("/bkt/k", "two")
	var cut sync.Map
	m.source = func(r *http.Request, resp *http.Response) {
		if q := r.URL.Query(); r.URL.Path != "/" && !q.Has("versioning") && !q.Has("versions") {
			return
		}
		if _, again := cut.LoadOrStore(r.URL.String(), true); !again {
			resp.ContentLength = -1
			replaceBody(resp, func(doc []byte) []byte { return doc[:bytes.LastIndexByte(doc, '<')] })
		}
	}
	require.Equal(t, [3]int64{2, 0, 0}, m.run())
	m.requireSame("bkt")
}
