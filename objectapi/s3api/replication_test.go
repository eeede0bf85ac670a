package s3api

import (
	"cmp"
	"crypto/md5"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/kms"
	"github.com/cairn-storage/cairn/objectapi/bucket"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/replication"
	"github.com/cairn-storage/cairn/store"
)

const (
	toDst        = "arn:aws:s3:::dst"
	wantExisting = "<ExistingObjectReplication><Status>Enabled</Status></ExistingObjectReplication>"
	versioningOn = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
)

// RP-1, V-9.
func TestReplicationIsConfiguredOnVersionedBuckets(t *testing.T) {
	s := newPeer(t)
	s.bucket("src")
	refused := func(arn, why string) {
		t.Helper()
		resp, doc := s.try(put, "/src?replication", replicationAs(s.role, toBucket(arn)))
		require.Equal(t, http.StatusBadRequest, resp.StatusCode)
		require.Contains(t, doc, why)
	}
	refused(toDst, "Versioning must be")
	s.must(put, "/src?versioning", versioningOn)
	refused(toDst, "must exist")
	s.bucket("dst")
	refused(toDst, "must have versioning")
	refused("arn:aws:s3:::src", "cannot be the same")
	refused("arn:cairn:s3:::nowhere/dst", "cairn target add")
	_, err := s.alice().GetBucketReplication(t.Context(), &s3.GetBucketReplicationInput{Bucket: aws.String("src")})
	code(t, "ReplicationConfigurationNotFoundError", err)

	s.must(put, "/dst?versioning", versioningOn)
	s.replicate("src", toBucket(toDst))
	got, err := s.alice().GetBucketReplication(t.Context(), &s3.GetBucketReplicationInput{Bucket: aws.String("src")})
	require.NoError(t, err)
	require.Equal(t, toDst, *got.ReplicationConfiguration.Rules[0].Destination.Bucket)
	_, err = s.alice().PutBucketReplication(t.Context(), &s3.PutBucketReplicationInput{Bucket: aws.String("src"), ReplicationConfiguration: got.ReplicationConfiguration})
	require.NoError(t, err, "what is read can be written")

	suspend := strings.Replace(versioningOn, "Enabled", "Suspended", 1)
	resp, _ := s.try(put, "/src?versioning", suspend)
	require.Equal(t, http.StatusConflict, resp.StatusCode)
	s.must(remove, "/src?replication", "")
	s.must(put, "/src?versioning", suspend)
}

// S3-11, RP-2, RP-3, RP-4, RP-5.
func TestReplicasAreTheSameVersions(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst", "third")
	before := s.write("/src/before", "old")
	s.replicate("src", toBucket(toDst))
	s.replicate("dst", toBucket("arn:aws:s3:::third"))
	until := s.now().Add(time.Hour).UTC()
	v := s.write("/src/a%20b%2B/../%C3%A4", string(pattern(100_000)),
		"Content-Type", "text/x", "Cache-Control", "no-cache", "X-Amz-Meta-A", "b  ä", "X-Amz-Tagging", "k=a%20b%2Bc", "X-Amz-Storage-Class", "STANDARD_IA",
		lockModeHeader, "GOVERNANCE", lockUntilHeader, until.Format(time.RFC3339Nano), legalHoldHeader, "ON")
	empty, parts := s.write("/src/empty", ""), s.writeParts("/src/parts", string(pattern(5<<20)), "tail")
	s.must(remove, "/src/empty", "")
	s.drained("src")

	for _, version := range []string{v, empty, parts} {
		want, data := s.must(get, version, "", "X-Amz-Checksum-Mode", "ENABLED")
		got, copied := s.must(get, copyIn("dst", version), "", "X-Amz-Checksum-Mode", "ENABLED")
		require.True(t, data == copied)
		require.Equal(t, "COMPLETED REPLICA", want.Get("X-Amz-Replication-Status")+" "+got.Get("X-Amz-Replication-Status"))
		for _, name := range []string{"X-Amz-Replication-Status", "X-Amz-Request-Id", "X-Amz-Id-2", "Date"} {
			want.Del(name)
			got.Del(name)
		}
		require.Equal(t, want, got)
	}
	s.setTag(v, "later")
	s.must(put, v+"&legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>")
	s.must(put, v+"&retention", "<Retention><Mode>GOVERNANCE</Mode><RetainUntilDate>"+until.Add(time.Hour).Format(time.RFC3339)+"</RetainUntilDate></Retention>")
	s.drained("src")
	require.Empty(t, s.statusOf(before))
	s.must(remove, before, "")
	require.Equal(t, s.history("src"), s.history("dst"))
	require.Equal(t, "later COMPLETED", s.tag(copyIn("dst", v))+" "+s.statusOf(v))

	s.must(remove, parts, "")
	archived := s.write("/src/archived", "x", "X-Amz-Storage-Class", "GLACIER")
	s.drained("src")
	s.drained("dst")
	s.must(head, copyIn("dst", parts), "")
	require.Empty(t, s.statusOf(archived)+s.statusOf(copyIn("dst", archived)))
	require.Empty(t, s.history("third"), "replicas of replicas")
}

// RP-3: nothing but the write itself has to run for the status.
func TestPendingIsWrittenWithTheChange(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst")
	s.replicate("src", toBucket(toDst))
	done := s.write("/src/done", "x")
	s.drained("src")
	s.gateway.jobs.Close()
	s.setTag(done, "new")
	s.must(put, "/src/copy", "", "X-Amz-Copy-Source", "/dst/done")
	for _, v := range []string{done, "/src/copy", s.write("/src/put", "x"), s.writeParts("/src/parts", "x")} {
		require.Equal(t, "PENDING", s.statusOf(v), v)
	}
}

// RP-5, RP-6.
func TestRulesChooseByFilterAndPriority(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst", "other")
	rule := func(filter, bucket, class string) string {
		return "<Status>Enabled</Status><Filter>" + filter + "</Filter><DeleteMarkerReplication><Status>Disabled</Status></DeleteMarkerReplication>" +
			"<Destination><Bucket>arn:aws:s3:::" + bucket + "</Bucket><StorageClass>" + class + "</StorageClass></Destination>"
	}
	s.replicate("src",
		rule("<Prefix>a</Prefix>", "dst", "STANDARD_IA"),
		rule("<And><Prefix>a/</Prefix><Tag><Key>k</Key><Value>v</Value></Tag></And>", "dst", "GLACIER_IR"),
		rule("<Tag><Key>k</Key><Value>v</Value></Tag>", "other", "STANDARD_IA"),
		strings.Replace(rule("", "other", "GLACIER"), "Enabled", "Disabled", 1))
	class := func(version string) string {
		resp, _ := s.try(head, version, "")
		return resp.Header.Get("X-Amz-Storage-Class")
	}
	for path, want := range map[string]string{
		"/src/a/1 k=v": "GLACIER_IR,STANDARD_IA,COMPLETED", "/src/a/2 k=w": "STANDARD_IA,,COMPLETED",
		"/src/b k=v": ",STANDARD_IA,COMPLETED", "/src/c j=v": ",,",
	} {
		path, tags, _ := strings.Cut(path, " ")
		v := s.write(path, "x", "X-Amz-Tagging", tags)
		s.must(remove, path, "")
		s.drained("src")
		require.Equal(t, want, class(copyIn("dst", path))+","+class(copyIn("other", path))+","+s.statusOf(v), path)
	}

	s.must(put, "/src?replication", "<ReplicationConfiguration><Role>"+s.role+"</Role><Rule><Prefix>a</Prefix><Status>Enabled</Status>"+
		"<Destination><Bucket>"+toDst+"</Bucket></Destination></Rule></ReplicationConfiguration>")
	s.must(remove, "/src/a/1", "")
	s.drained("src")
	resp, _ := s.try(head, "/dst/a/1", "")
	require.Equal(t, "true", resp.Header.Get(markerHeader), "the first schema sends markers")
}

func TestExistingObjectsAreWalkedOnce(t *testing.T) {
	s := newPeer(t)
	s.bucket("src")
	s.versioned("dst")
	s.must(put, "/src/null", "from before versioning")
	s.must(put, "/src?versioning", versioningOn)
	rows := machine.NewClient(s.mem)
	for i := range machine.MaxPage + 10 { // one key on two pages; most of it is not to be sent
		put := &machine.Put{Meta: machine.Meta{Owner: s.aliceID(), StorageClass: "GLACIER"}}
		_, err := rows.Put(t.Context(), s.ns("src"), "many", put)
		require.NoError(t, err)
		if i%500 == 0 {
			s.write("/src/many", fmt.Sprint(i))
		}
	}
	s.write("/src/a", "first")
	s.must(remove, "/src/a", "")
	last := s.write("/src/z", "last")
	s.mem.Split(s.ns("src"), []byte("n"))
	s.replicate("src", toBucket(toDst, wantExisting))
	s.until("the walk", func() bool { return s.report("src")[0].Existing == "queued" })
	s.drained("src")
	require.Len(t, s.history("dst"), 7)
	require.Equal(t, "from before versioning", string(s.get("dst", "null")))
	require.Equal(t, "COMPLETED", s.statusOf(last))

	s.must(remove, copyIn("dst", last), "")
	s.replicate("src", toBucket(toDst, wantExisting, "<ID>renamed</ID>"))
	s.write("/src/next", "x")
	s.drained("src")
	require.Len(t, s.history("dst"), 7, "the same rule walks no second time")
}

// RP-2.
func TestEncryptedObjectsAreReplicatedIfTheyCanBeRead(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst", "other")
	k, err := kms.New(s.mem, [32]byte{7}).Create(t.Context(), kms.Spec{Alias: "alias/replicas"})
	require.NoError(t, err)
	withKMS := strings.Replace(toBucket(toDst), "</Bucket>", "</Bucket><EncryptionConfiguration><ReplicaKmsKeyID>"+k.ID+"</ReplicaKmsKeyID></EncryptionConfiguration>", 1) +
		"<SourceSelectionCriteria><SseKmsEncryptedObjects><Status>Enabled</Status></SseKmsEncryptedObjects></SourceSelectionCriteria>"
	s.replicate("src", withKMS, toBucket("arn:aws:s3:::other"))
	v := s.write("/src/kms", "secret", "X-Amz-Server-Side-Encryption", "aws:kms")
	key := pattern(32)
	sum := md5.Sum(key)
	own := []string{
		"X-Amz-Server-Side-Encryption-Customer-Algorithm", "AES256",
		"X-Amz-Server-Side-Encryption-Customer-Key", b64(key), "X-Amz-Server-Side-Encryption-Customer-Key-Md5", b64(sum[:]),
	}
	customer := s.write("/src/customer", "secret", own...)
	s.drained("src")
	h, data := s.must(get, copyIn("dst", v), "")
	require.Equal(t, "secret", data)
	require.Contains(t, h.Get("X-Amz-Server-Side-Encryption-Aws-Kms-Key-Id"), k.ID)
	require.Empty(t, s.history("other"))
	h, _ = s.must(head, customer, "", own...)
	require.Equal(t, "FAILED", h.Get("X-Amz-Replication-Status"))
}

func allowing(bucket, account string, actions ...string) string {
	return `{"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":"` + iam.RootARN(account) + `"},"Action":["` +
		strings.Join(actions, `","`) + `"],"Resource":["arn:aws:s3:::` + bucket + `","arn:aws:s3:::` + bucket + `/*"]}}`
}

func originAt(t time.Time) string {
	return fmt.Sprintf("%016x00000007 %d 0 0 0 0", store.TimeOf(t), store.TimeOf(t))
}

func TestOnlyWhoMayReplicateSetsIdsAndTimes(t *testing.T) {
	s := newPeer(t)
	s.versioned("dst")
	bob, v := s.user("bob"), s.write("/dst/k", "alice's")
	asBob := func(method, target, origin string, headers ...string) string {
		req := s.rawRequest(method, target, nil, append(headers, replication.OriginHeader, origin)...)
		s.sign(req, bob, "UNSIGNED-PAYLOAD", time.Now())
		resp, doc := s.send(req)
		return cmp.Or(element(doc, "Code"), http.StatusText(resp.StatusCode))
	}
	old := originAt(s.now().Add(-time.Hour))
	s.must(put, "/dst?policy", allowing("dst", s.account(bob), "s3:Put*", "s3:Delete*", "s3:Get*"))
	for _, request := range []string{"PUT /dst/k", "DELETE /dst/k", "POST /dst/k?uploads", "POST /dst/k?uploadId=1"} {
		method, target, _ := strings.Cut(request, " ")
		require.Equal(t, "AccessDenied", asBob(method, target, old), request)
	}
	for _, sub := range []string{"tagging", "acl", "retention", "legal-hold"} {
		require.Equal(t, "AccessDenied", asBob(put, "/dst/k?"+sub+"&versionId="+old[:24], old), sub)
	}
	forged := s.write("/dst/forged", "", "X-Amz-Replication-Status", "REPLICA")
	require.Empty(t, s.statusOf(forged))

	s.must(put, "/dst?policy", allowing("dst", s.account(bob), "s3:ReplicateObject", "s3:ReplicateDelete"))
	require.Equal(t, "AccessDenied", asBob(put, "/dst/k", old, "X-Amz-Tagging", "a=b"))
	require.Equal(t, "InvalidRequest", asBob(remove, v, old), "no version goes for good")
	require.Equal(t, "InvalidRequest", asBob(put, "/dst/k", old, "X-Amz-Copy-Source", "/dst/forged"))
	require.Equal(t, "RequestTimeTooSkewed", asBob(put, "/dst/k", originAt(s.now().Add(time.Hour))))
	require.Equal(t, "RequestTimeTooSkewed", asBob(remove, "/dst/k", strings.Repeat("f", 24)+" 0 0 0 0 0"))
	for _, bad := range []string{"", "null 0 0 0 0 0", old + " 1", old[:24] + " -1 0 0 0 0"} {
		require.Equal(t, "InvalidArgument", asBob(put, "/dst/k", bad), bad)
	}
	require.Equal(t, "OK", asBob(put, "/dst/k", old))
	require.Equal(t, "PreconditionFailed", asBob(put, "/dst/k", old))
	require.Equal(t, "alice's", string(s.get("dst", "k")), "an older replica goes below the current version")

	require.Equal(t, "OK", asBob(put, "/dst/k", originAt(s.now().Add(10*time.Minute))))
	s.write("/dst/k", "later here")
	require.Equal(t, "later here", string(s.get("dst", "k")))
	s.bucket("unversioned")
	resp, _ := s.try(put, "/unversioned/k", "", replication.OriginHeader, old)
	require.Equal(t, http.StatusConflict, resp.StatusCode)

	presigned, err := s3.NewPresignClient(s.alice()).PresignPutObject(t.Context(), &s3.PutObjectInput{Bucket: aws.String("dst"), Key: aws.String("p")})
	require.NoError(t, err)
	resp, _ = s.send(s.rawRequest(put, strings.TrimPrefix(presigned.URL, s.server.URL), nil, replication.OriginHeader, old))
	require.Equal(t, http.StatusForbidden, resp.StatusCode, "the owner has signed an ordinary write")
}

// RP-3: all destinations are needed for COMPLETED.
func TestRefusedVersionIsFailedUntilItIsSentAgain(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "other")
	bob := &peer{env: new(env)}
	bob.t, bob.server, bob.key = t, s.server, s.user("bob")
	bob.versioned("dst")
	bob.must(put, "/dst?policy", allowing("dst", s.account(s.key), "s3:GetBucketVersioning"))
	s.replicate("src", toBucket(toDst), toBucket("arn:aws:s3:::other"))
	v := s.write("/src/k", "x")
	s.drained("src")
	require.Equal(t, "FAILED REPLICA", s.statusOf(v)+" "+s.statusOf(copyIn("other", v)))
	s.until("the report", func() bool { return strings.Contains(s.report("src")[0].LastFailure, "AccessDenied") })

	bob.must(put, "/dst?policy", allowing("dst", s.account(s.key), "s3:GetBucketVersioning", "s3:ReplicateObject"))
	s.must(post, v+"&replication", "")
	s.drained("src")
	require.Equal(t, "COMPLETED REPLICA", s.statusOf(v)+" "+bob.statusOf(copyIn("dst", v)))
	require.Len(t, s.history("other"), 1)
}

func TestMetadataThatNoHeaderCanCarryFailsAtOnce(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst")
	_, err := machine.NewClient(s.mem).Put(t.Context(), s.ns("src"), "k", &machine.Put{Meta: machine.Meta{Owner: s.aliceID(), User: []machine.Pair{{Name: "a b"}}}})
	require.NoError(t, err)
	s.replicate("src", toBucket(toDst, wantExisting))
	s.until("the refusal", func() bool { return s.statusOf("/src/k") == "FAILED" })
}

func TestGrantsAreReplicatedWithinTheCluster(t *testing.T) {
	s := newPeer(t)
	s.versioned("src", "dst", "enforced")
	for _, b := range []string{"/src", "/dst"} {
		s.must(put, b+"?ownershipControls", "<OwnershipControls><Rule><ObjectOwnership>ObjectWriter</ObjectOwnership></Rule></OwnershipControls>")
	}
	bob, err := s.iam.Authenticate(t.Context(), s.user("bob").ID)
	require.NoError(t, err)
	s.replicate("src", toBucket(toDst), toBucket("arn:aws:s3:::enforced"))
	v := s.write("/src/k", "x", "X-Amz-Grant-Read", "id="+bob.CanonicalID)
	grants := func() string {
		s.drained("src")
		_, doc := s.must(get, copyIn("dst", v)+"&acl", "")
		return doc
	}
	require.Contains(t, grants(), bob.CanonicalID)
	s.must(put, v+"&acl", "", "X-Amz-Acl", "private")
	require.NotContains(t, grants(), bob.CanonicalID)
	require.Equal(t, "COMPLETED", s.statusOf(v))
}

// RP-9.
func TestDeletedConfigurationLeavesNothingPending(t *testing.T) {
	s, far := newPeer(t), newPeer(t)
	s.versioned("src", "dst")
	s.connect("far", far, nil) // which has no such bucket
	s.replicate("src", toBucket(toDst), toBucket("arn:cairn:s3:::far/dst"))
	v := s.write("/src/k", "x")
	s.until("the replica", func() bool { return s.statusOf(copyIn("dst", v)) == "REPLICA" })
	s.must(remove, "/src?replication", "")
	after := s.write("/src/k", "y")
	s.until("the job's end", func() bool {
		b, err := s.gateway.buckets.Read(t.Context(), "src")
		return err == nil && !b.Has(bucket.FieldUnreplicated)
	})
	require.Equal(t, "FAILED", s.statusOf(v)+s.statusOf(after))
	require.Len(t, s.history("dst"), 1)
}
