package s3api

import (
	"context"
	"crypto/md5"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/client"
	"github.com/cairn-storage/cairn/internal/egress"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/objectapi/targets"
)

// peer is a cluster that may send to targets on this machine, with a clock that can be put forward.
type peer struct {
	*env
	cfg   Config
	ahead atomic.Int64 // nanoseconds
	token string       // that targets send with its key
	role  string       // of alice, which may do everything for replication and batch jobs
}

func newPeer(t testing.TB, change ...func(*Config)) *peer {
	s := &peer{}
	s.env = newEnv(t, func(c *Config) {
		guard, err := egress.New([]string{"127.0.0.1"})
		require.NoError(t, err)
		c.Targets, c.Now = targets.New(c.Store, kms.New(c.Store, [32]byte{7}), guard), s.now
		for _, f := range change {
			f(c)
		}
		s.cfg = *c
	})
	s.mem.SetClock(s.now)
	s.role = s.world().Role("alice", trusting(iam.S3Service, iam.BatchService), iamtest.Inline(iamtest.All))
	return s
}

func (s *peer) now() time.Time { return time.Now().Add(time.Duration(s.ahead.Load())) }

// must sends a request of alice that has to succeed.
func (s *peer) must(method, target, body string, headers ...string) (http.Header, string) {
	s.t.Helper()
	resp, text := s.try(method, target, body, headers...)
	require.Less(s.t, resp.StatusCode, 300, "%s %s: %s", method, target, text)
	return resp.Header, text
}

func (s *peer) try(method, target, body string, headers ...string) (*http.Response, string) {
	req := s.rawRequest(method, target, strings.NewReader(body), headers...)
	sum := md5.Sum([]byte(body))
	req.Header.Set("Content-Md5", b64(sum[:]))
	s.sign(req, s.key, "UNSIGNED-PAYLOAD", s.now())
	return s.send(req)
}

// versioned makes buckets that keep versions, and locks.
func (s *peer) versioned(names ...string) {
	for _, name := range names {
		s.must(put, "/"+name, "", "X-Amz-Bucket-Object-Lock-Enabled", "true")
	}
}

// write returns the path of the version that it makes.
func (s *peer) write(path, body string, headers ...string) string {
	s.t.Helper()
	h, _ := s.must(put, path, body, headers...)
	return path + "?versionId=" + h.Get(versionHeader)
}

// writeParts is write for an object of parts.
func (s *peer) writeParts(path string, parts ...string) string {
	_, doc := s.must(post, path+"?uploads", "", "X-Amz-Meta-Of", "parts")
	upload, list := path+"?uploadId="+element(doc, "UploadId"), ""
	for i, p := range parts {
		h, _ := s.must(put, fmt.Sprint(upload, "&partNumber=", i+1), p)
		list += fmt.Sprintf("<Part><PartNumber>%d</PartNumber><ETag>%s</ETag></Part>", i+1, h.Get("ETag"))
	}
	s.must(post, upload, "<CompleteMultipartUpload>"+list+"</CompleteMultipartUpload>")
	h, _ := s.must(head, path, "")
	return path + "?versionId=" + h.Get(versionHeader)
}

func (s *peer) setTag(version, value string) {
	s.must(put, version+"&tagging", "<Tagging><TagSet><Tag><Key>k</Key><Value>"+value+"</Value></Tag></TagSet></Tagging>")
}

func (s *peer) tag(version string) string {
	_, doc := s.try(get, version+"&tagging", "")
	return element(doc, "Value")
}

// toBucket returns a rule of the second schema that sends everything, markers too.
func toBucket(arn string, more ...string) string {
	return "<Status>Enabled</Status><Filter/><DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication>" +
		"<Destination><Bucket>" + arn + "</Bucket></Destination>" + strings.Join(more, "")
}

func replicationAs(role string, rules ...string) string {
	doc := "<ReplicationConfiguration><Role>" + role + "</Role>"
	for i, r := range rules {
		doc += fmt.Sprintf("<Rule><Priority>%d</Priority>%s</Rule>", i, r)
	}
	return doc + "</ReplicationConfiguration>"
}

func (s *peer) replicate(bucket string, rules ...string) {
	s.t.Helper()
	s.must(put, "/"+bucket+"?replication", replicationAs(s.role, rules...))
}

// connect registers another peer as a target. Its requests pass through, which may be nil.
func (s *peer) connect(name string, to *peer, through func(http.ResponseWriter, *http.Request, http.Handler)) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if through == nil {
			to.gateway.ServeHTTP(w, r)
			return
		}
		through(w, r, to.gateway)
	}))
	s.t.Cleanup(func() {
		s.gateway.jobs.Close()
		server.Close()
	})
	secrets := map[string]string{targets.AccessKey: to.key.ID, targets.SecretKey: to.key.Secret}
	if to.token != "" {
		secrets[targets.SessionToken] = to.token
	}
	_, err := s.cfg.Targets.Add(s.t.Context(), s.aliceID(), targets.Spec{Name: name, Kind: targets.S3, URL: server.URL, Secrets: secrets}, false)
	require.NoError(s.t, err)
}

func (s *peer) aliceID() string {
	who, err := s.iam.Authenticate(s.t.Context(), s.key.ID)
	require.NoError(s.t, err)
	return who.CanonicalID
}

// asPlainStore hides that a gateway is a Cairn, and refuses what only that could take.
func asPlainStore(w http.ResponseWriter, r *http.Request, g http.Handler) {
	switch {
	case r.Header.Get(replication.OriginHeader) != "":
		w.WriteHeader(http.StatusBadRequest)
	case r.URL.Query().Has("versioning"):
		fmt.Fprint(w, "<VersioningConfiguration/>")
	default:
		g.ServeHTTP(w, r)
	}
}

// until waits for what background work brings about.
func (s *peer) until(what string, done func() bool) {
	s.t.Helper()
	for deadline := time.Now().Add(time.Minute); !done(); time.Sleep(3 * time.Millisecond) {
		require.False(s.t, time.Now().After(deadline), "waiting for %s", what)
	}
}

func (s *peer) statusOf(version string) string {
	resp, _ := s.try(head, version, "")
	return resp.Header.Get("X-Amz-Replication-Status")
}

// queues returns how many rows of a bucket wait to be dispatched, and how many to be sent.
func (s *peer) queues(bucket string) (changes int, shipments int64) {
	rows := machine.NewClient(s.mem)
	outbox, _, err := rows.Outbox(context.Background(), s.ns(bucket), machine.Replication, nil, machine.MaxPage)
	require.NoError(s.t, err)
	for from := (&machine.Position{}); from != nil; {
		b, err := rows.Backlog(context.Background(), s.ns(bucket), machine.BacklogQuery{From: *from})
		require.NoError(s.t, err)
		for _, l := range b.Lags {
			shipments += l.Operations
		}
		from = b.Next
	}
	return len(outbox), shipments
}

// drained waits until a bucket has nothing to replicate.
func (s *peer) drained(bucket string) {
	s.t.Helper()
	s.until("the queues of "+bucket, func() bool {
		changes, shipments := s.queues(bucket)
		return changes == 0 && shipments == 0
	})
}

// history returns what a listing says of a bucket's versions, but for its name and their owners.
func (s *peer) history(bucket string) (all []string) {
	page, err := machine.NewClient(s.mem).ListVersions(s.t.Context(), s.ns(bucket), machine.ListVersions{List: machine.List{Max: machine.MaxPage}})
	require.NoError(s.t, err)
	for _, v := range page.Entries {
		all = append(all, fmt.Sprint(v.Key, " ", v.Version, " ", v.Modified, v.Latest, v.Marker, " ", v.ETag(), v.Tags, v.User, v.Hold, v.Retention))
	}
	return all
}

func (s *peer) report(bucket string) []client.ReplicationDestination {
	b, err := s.gateway.buckets.Read(s.t.Context(), bucket)
	require.NoError(s.t, err)
	status, err := replication.StatusOf(s.t.Context(), s.gateway.objects, b, s.now())
	require.NoError(s.t, err)
	return status.Destinations
}

// copyIn returns the path of a version of the bucket src in another bucket.
func copyIn(bucket, version string) string {
	return strings.Replace(version, "/src/", "/"+bucket+"/", 1)
}
