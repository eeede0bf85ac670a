package s3api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/store"
)

func trusting(services ...string) string {
	return `{"Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":["` + strings.Join(services, `","`) + `"]}}}`
}

// readsSource is the source's part of the policy in AWS's guide, for the keys below open/.
var readsSource = []string{
	may("s3:GetReplicationConfiguration s3:ListBucket", "arn:aws:s3:::src"),
	may("s3:GetObjectVersionForReplication s3:GetObjectVersionAcl s3:GetObjectVersionTagging", "arn:aws:s3:::src/open/*"),
}

func TestOnlyWhoMayPassARoleSetsWorkersGoing(t *testing.T) {
	s := newBatchPeer(t)
	s.versioned("dst")
	w, rule, manifest := s.world(), toBucket("arn:aws:s3:::dst"), s.manifest("src,k,")
	for service, start := range map[string]func(a actor, role string) (*http.Response, string){
		iam.S3Service: func(a actor, role string) (*http.Response, string) {
			return a.do("PUT /src?replication", replicationAs(role, rule))
		},
		iam.BatchService: func(a actor, role string) (*http.Response, string) {
			return a.do("POST "+controlPrefix+"jobs", strings.Replace(s.request(untag, manifest), s.role, role, 1), accountHeader, s.account(s.key))
		},
	} {
		answers := func(want string, a actor, role string) {
			t.Helper()
			_, doc := start(a, role)
			require.Equal(t, want, element(doc, "Code"), "%s, %s: %s", service, role, doc)
		}
		role, other := w.Role("alice", trusting(service), iamtest.Inline()), w.Role("alice", trusting(service), iamtest.Inline())
		passer := s.member("alice", may("s3:*", "*"), may("iam:PassRole", role, `"StringEquals":{"iam:PassedToService":"`+service+`"}`))
		admin := s.member("alice", iamtest.All, iamtest.Policy("Deny", "iam:PassRole", other))
		answers("", passer, role)
		answers("AccessDenied", passer, other)
		answers("AccessDenied", passer, role+"-absent")
		answers("AccessDenied", s.member("alice", may("s3:*", "*")), role)
		answers("AccessDenied", admin, strings.Replace(other, "/nAROA", "/naroa", 1))
		answers("AccessDenied", admin, w.Role("alice", "", iamtest.Inline())) // which does not trust the service
		answers("InvalidRequest", admin, role+"-absent")
		answers("InvalidRequest", admin, w.Role("bob", trusting(service), iamtest.Inline()))
		for _, absent := range []string{role + "-absent", "arn:r", "arn:aws:iam::000000000000:role/r", iam.RootARN(s.account(s.key))} {
			answers("InvalidRequest", s.actor(s.key), absent)
		}
	}
	s.must(put, "/src?policy", strings.ReplaceAll(policyOf(allow("bob", "*", "*")), "bkt", "src"))
	s.as(w.Root("bob")).cannot("PUT /src?replication", replicationAs(s.role, rule))
}

// RP-1.
func TestReplicationHasTheRightsOfItsRole(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst")
	writes := may("s3:ReplicateObject s3:ReplicateDelete s3:ReplicateTags", "arn:aws:s3:::dst/*")
	role := s.world().Role("alice", trusting(iam.S3Service), iamtest.Inline(append(readsSource, writes)...))
	doc := strings.Replace(replicationAs(role, toBucket("arn:aws:s3:::dst")), "<ReplicationConfiguration>", `<ReplicationConfiguration assumes="false">`, 1)
	s.member("alice", iamtest.All).can("PUT /src?replication", doc)

	open, parts := s.write("/src/open/k", "data", "X-Amz-Tagging", "k=1"), s.writeParts("/src/open/parts", "one")
	secret, empty := s.write("/src/secret", "data"), s.write("/src/empty", "", "X-Amz-Meta-Secret", "1")
	s.drained("src")
	s.setTag(open, "2")
	s.must(remove, "/src/open/k", "")
	s.drained("src")
	require.Equal(t, "COMPLETED COMPLETED FAILED FAILED", strings.Join([]string{s.statusOf(open), s.statusOf(parts), s.statusOf(secret), s.statusOf(empty)}, " "))
	require.Equal(t, "2", s.tag(copyIn("dst", open)))
	require.Len(t, s.history("dst"), 3)

	s.world().Permit(role, iamtest.Inline(readsSource...))
	late := s.write("/src/open/late", "data")
	s.drained("src")
	require.Equal(t, "FAILED", s.statusOf(late))
}

func TestARoleNeedsARightToTheBucketOfATarget(t *testing.T) {
	s, far := newPeer(t), newPeer(t)
	s.versioned("src")
	far.versioned("dst")
	session := far.as(far.world().Session(far.world().Role("alice", "", iamtest.Inline(iamtest.All)), iam.Session{}))
	far.key, far.token = session.key, session.token
	s.connect("far", far, nil)
	role := s.world().Role("alice", trusting(iam.S3Service), iamtest.Inline(append(readsSource, may("s3:ReplicateObject", "arn:cairn:s3:::far/dst/open/a*"))...))
	s.must(put, "/src?replication", replicationAs(role, toBucket("arn:cairn:s3:::far/dst")))
	a, b := s.write("/src/open/a", "data"), s.write("/src/open/b", "data")
	s.drained("src")
	require.Equal(t, "COMPLETED FAILED", s.statusOf(a)+" "+s.statusOf(b))
	require.Len(t, far.history("dst"), 1)
}

func TestBatchTasksHaveTheRightsOfTheRole(t *testing.T) {
	s := newBatchPeer(t)
	s.write("/src/open", "x")
	s.write("/src/secret", "x")
	role := s.world().Role("alice", trusting(iam.BatchService), iamtest.Inline(may("s3:GetObject", "arn:aws:s3:::jobs/*"), may("s3:PutObjectTagging", "arn:aws:s3:::src/open")))
	create := func() string {
		doc := strings.Replace(s.request(tagWith("v"), s.manifest("src,open,\nsrc,secret,")), s.role, role, 1)
		return element(s.member("alice", iamtest.All).can("POST "+controlPrefix+"jobs", doc, accountHeader, s.account(s.key)), "JobId")
	}
	id := create()
	s.work()
	require.Equal(t, "Complete 2 1 1", s.state(id))
	require.Equal(t, "v", s.tag("/src/open?")+s.tag("/src/secret?"))

	id = create()
	s.removeRole(role)
	s.work()
	require.Equal(t, "Failed 0 0 0 AccessDenied", s.state(id))
}

func (e *env) removeRole(arn string) {
	account, _, name, _ := iam.SplitARN(arn)
	n, err := e.mem.ReadName(e.t.Context(), store.NameRole, iam.RowName(account, name))
	require.NoError(e.t, err)
	require.NoError(e.t, e.mem.DeleteName(e.t.Context(), n.Kind, n.Name, n.Gen))
}
