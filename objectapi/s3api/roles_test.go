package s3api

import (
	"context"
	"encoding/json"
	"maps"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/audit"
	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/iamtest"
	"github.com/cairn-storage/cairn/objectapi/batch"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/objectapi/targets"
	"github.com/cairn-storage/cairn/store"
)

// hideRole removes a role, and returns the function that creates it again.
func (e *env) hideRole(arn string) (create func()) {
	account, _, name, _ := iam.SplitARN(arn)
	n, err := e.mem.ReadName(e.t.Context(), store.NameRole, iam.RowName(account, name))
	require.NoError(e.t, err)
	e.removeRole(arn)
	return func() {
		_, err := e.mem.CreateName(e.t.Context(), store.Name{Kind: n.Kind, Name: n.Name, Owner: n.Owner, Attrs: n.Attrs})
		require.NoError(e.t, err)
	}
}

func TestAStoredReplicationWaitsForItsRole(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst")
	s.replicate("src", toBucket("arn:aws:s3:::dst"))
	s.world().Permit(s.role, iamtest.Inline())
	create := s.hideRole(s.role)
	b, err := s.gateway.buckets.Read(t.Context(), "src")
	require.NoError(t, err)
	_, err = s.gateway.buckets.Update(t.Context(), b, func(now *bucket.Bucket, docs *bucket.Docs) error {
		docs[bucket.FieldReplication] = []byte(strings.Replace(string(now.Doc(bucket.FieldReplication)), ` assumes="true"`, "", 1)) // as 0.3.0 stored it
		return nil
	})
	require.NoError(t, err)

	version := s.write("/src/k", "data")
	work := store.Work{Kind: "bucket-replication", Resource: "bucket src, destination 1"}
	waitsFor := func(reason string) {
		s.until(reason, func() bool {
			s.ahead.Add(int64(time.Second))
			return strings.Contains(s.report("src")[0].RetryError, reason)
		})
		require.Equal(t, "PENDING", s.statusOf(version))
		require.Empty(t, s.history("dst"))
		require.ErrorContains(t, s.mem.Tracker.(*lastErrors).of(work), reason)
	}
	waitsFor("create the role")
	create()
	waitsFor("until the role allows it")
	s.world().Permit(s.role, iamtest.Inline(iamtest.All))
	s.ahead.Add(int64(2 * time.Minute))
	s.drained("src")
	require.Equal(t, "COMPLETED", s.statusOf(version))
	require.NoError(t, s.mem.Tracker.(*lastErrors).of(work))
}

// lastErrors is a [store.Retries] that keeps the last error of each work.
type lastErrors struct{ sync.Map }

func (l *lastErrors) Failed(w store.Work, _ time.Time, err error) { l.Store(w, err) }
func (l *lastErrors) Clear(w store.Work)                          { l.Delete(w) }

func (l *lastErrors) of(w store.Work) error {
	last, _ := l.Load(w)
	err, _ := last.(error)
	return err
}

func TestAStoredBatchJobWaitsForItsRole(t *testing.T) {
	s := newBatchPeer(t)
	s.write("/src/k", "x")
	id := s.create(tagWith("v"), s.manifest("src,k,"))
	create := s.hideRole(s.role)
	n, err := s.mem.ReadName(t.Context(), store.NameBatchJob, s.aliceID()+"/"+id)
	require.NoError(t, err)
	var j batch.Job
	require.NoError(t, json.Unmarshal(n.Attrs, &j))
	j.Format, j.Assumes = 1, false // as 0.3.0 stored it
	n.Attrs, err = json.Marshal(j)
	require.NoError(t, err)
	_, err = s.mem.UpdateName(t.Context(), n)
	require.NoError(t, err)

	require.ErrorContains(t, s.workUntil(t.Context()), s.role)
	require.Equal(t, "Preparing 0 0 0", s.state(id))
	require.Contains(t, s.call(get, "jobs/"+id, ""), "waits until its role exists")

	create()
	s.ahead.Add(int64(time.Minute))
	s.work()
	require.Equal(t, "Complete 1 1 0", s.state(id))
	require.NotContains(t, s.call(get, "jobs/"+id, ""), "waits")
}

func TestGetObjectVersionReplicatesObjectsWithoutAKMSKey(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst")
	role := s.world().Role("alice", trusting(iam.S3Service), iamtest.Inline(
		may("s3:ListBucket s3:GetObjectVersion s3:Replicate* kms:*", "*"),
		iamtest.Policy("Deny", "s3:GetObjectVersionForReplication", "arn:aws:s3:::src/denied"),
		iamtest.Policy("Deny", "s3:GetObjectVersion", "arn:aws:s3:::src/unreadable")))
	rule := strings.Replace(toBucket("arn:aws:s3:::dst"), "</Destination>",
		"<EncryptionConfiguration><ReplicaKmsKeyID>alias/aws/s3</ReplicaKmsKeyID></EncryptionConfiguration></Destination>"+
			"<SourceSelectionCriteria><SseKmsEncryptedObjects><Status>Enabled</Status></SseKmsEncryptedObjects></SourceSelectionCriteria>", 1)
	s.must(put, "/src?replication", replicationAs(role, rule))
	const encryption = "X-Amz-Server-Side-Encryption"
	want := map[string]string{
		s.write("/src/plain", "x"):                        "COMPLETED",
		s.write("/src/sse-s3", "x", encryption, "AES256"): "COMPLETED",
		s.write("/src/kms", "x", encryption, "aws:kms"):   "FAILED",
		s.write("/src/denied", "x"):                       "FAILED",
		s.write("/src/unreadable", "x"):                   "FAILED",
	}
	s.drained("src")
	for version, status := range want {
		require.Equal(t, status, s.statusOf(version), version)
	}
	s.must(remove, "/src/plain", "")
	s.drained("src")
	require.Len(t, s.history("dst"), 3)
}

// callers records who has made each call on an object.
type callers struct {
	mu   sync.Mutex
	seen map[string]string
}

func (*callers) Watches(string) bool { return true }

func (c *callers) Record(_ context.Context, call *audit.Call) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, r := range call.Records("r", time.Now()) {
		for _, resource := range r.Resources {
			c.seen[r.Name+" "+resource.ARN] = r.Caller.ARN
		}
	}
}

func TestTheAuditNamesTheRoleOfBackgroundWork(t *testing.T) {
	calls := &callers{seen: map[string]string{}}
	s := &batchPeer{peer: newPeer(t, func(c *Config) { c.Store, c.Audit = manualBatch{c.Store}, calls })}
	s.versioned("src", "dst", "jobs")
	s.replicate("src", toBucket("arn:aws:s3:::dst"))
	s.write("/src/k", "x")
	s.drained("src")
	id := s.create(tagWith("v"), s.manifest("src,k,"))
	s.work()
	session := strings.NewReplacer(":iam:", ":sts:", ":role/", ":assumed-role/").Replace(s.role)
	want := map[string]string{
		"GetObject arn:aws:s3:::src/k":        session + "/s3-replication",
		"PutObject arn:aws:s3:::dst/k":        session + "/s3-replication",
		"PutObjectTagging arn:aws:s3:::src/k": session + "/s3-batch-operations_" + id,
	}
	calls.mu.Lock()
	seen := maps.Clone(calls.seen)
	calls.mu.Unlock()
	require.Subset(t, seen, want)
}

func TestATargetDoesNotBorrowTheSecretOfAnother(t *testing.T) {
	s, far := newPeer(t), newPeer(t)
	s.connect("right", far, nil)
	right, err := s.cfg.Targets.Open(t.Context(), s.aliceID(), "right")
	require.NoError(t, err)
	secrets := map[string]string{targets.AccessKey: far.key.ID, targets.SecretKey: "not-the-secret"}
	_, err = s.cfg.Targets.Add(t.Context(), s.aliceID(), targets.Spec{Name: "wrong", Kind: targets.S3, URL: right.URL().String(), Secrets: secrets}, false)
	require.NoError(t, err)
	wrong, err := s.cfg.Targets.Open(t.Context(), s.aliceID(), "wrong")
	require.NoError(t, err)
	require.NoError(t, replication.Probe(t.Context(), right))
	require.ErrorContains(t, replication.Probe(t.Context(), wrong), "SignatureDoesNotMatch")
	require.NoError(t, replication.Probe(t.Context(), right))
}
