package console

import (
	"encoding/base64"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/account/iam"
	"github.com/cairn-storage/cairn/account/iam/policy"
	"github.com/cairn-storage/cairn/objectapi/machine"
	"github.com/cairn-storage/cairn/objectapi/s3api"
	"github.com/cairn-storage/cairn/objectapi/sse"
	"github.com/cairn-storage/cairn/server/console/backend"
	"github.com/cairn-storage/cairn/store/memstore"
)

// race is a console on a real gateway with the buckets "here" and "there". Another client can act
// just before one of its requests.
type race struct {
	*visit
	t         *testing.T
	iam       *iam.Service
	before    string // a method and a path
	meanwhile func()
}

func newRace(t *testing.T) *race {
	mem := memstore.New(machine.New())
	x := &race{t: t, iam: iam.New(mem, [32]byte{1})}
	require.NoError(t, failure(x.iam.CreateAccount(t.Context(), "ann")))
	key, err := x.iam.CreateKey(t.Context(), "ann")
	require.NoError(t, err)
	keys := sse.New(mem, [32]byte{1})
	gateway, err := s3api.New(s3api.Config{Store: mem, IAM: x.iam, Keys: keys, Registerer: prometheus.NewRegistry(), Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	t.Cleanup(func() { gateway.Close() })
	c := &Console{}
	c.UseInspector(backend.NewInspector(mem, x.iam, nil, keys))
	c.awsAPIs.Open(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method+" "+r.URL.Path == x.before {
			x.before = ""
			x.meanwhile()
		}
		gateway.ServeHTTP(w, r)
	}))
	t.Cleanup(c.awsAPIs.Close)
	r := httptest.NewRequest(http.MethodPost, "/", nil)
	r.SetPathValue("bucket", "here")
	caller := backend.NewCaller(nil, &c.awsAPIs, r, "us-east-1", aws.Credentials{AccessKeyID: key.ID, SecretAccessKey: key.Secret})
	x.visit = &visit{Caller: caller, console: c, r: r, ctx: t.Context(), who: &iam.Identity{}}
	for _, bucket := range []string{"here", "there"} {
		require.NoError(t, failure(x.S3.CreateBucket(x.ctx, &s3.CreateBucketInput{Bucket: &bucket})))
	}
	return x
}

func (x *race) put(bucket, content string) (version string) {
	out, err := x.S3.PutObject(x.ctx, &s3.PutObjectInput{Bucket: &bucket, Key: new("k"), Body: strings.NewReader(content)})
	require.NoError(x.t, err)
	return aws.ToString(out.VersionId)
}

func (x *race) versioning(bucket string, status types.BucketVersioningStatus) {
	request := &s3.PutBucketVersioningInput{Bucket: &bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: status}}
	require.NoError(x.t, failure(x.S3.PutBucketVersioning(x.ctx, request)))
}

func (x *race) null(bucket string) string {
	out, err := x.S3.GetObject(x.ctx, &s3.GetObjectInput{Bucket: &bucket, Key: new("k"), VersionId: new("null")})
	require.NoError(x.t, err)
	defer out.Body.Close()
	content, err := io.ReadAll(out.Body)
	require.NoError(x.t, err)
	return string(content)
}

// restore and relocate run an action whose check has passed.
func (x *race) restore(version string) error {
	x.r.URL.RawQuery = "key=k&version=" + version
	a, err := restoreVersion(x.visit)
	require.NoError(x.t, err)
	return a.plan(nil).run()
}

func (x *race) relocate(move bool, taken string) error {
	return (&relocation{visit: x.visit, bucket: "there", move: move, taken: taken}).change(entry{key: "k"})
}

func TestChangesAfterTheCheckLoseNoVersion(t *testing.T) {
	const refusal = "is suspended, so this would destroy"
	// hideNull leaves a version null below the current one, whose ID it returns.
	hideNull := func(x *race, bucket string) string {
		x.put(bucket, "only copy")
		x.versioning(bucket, "Enabled")
		x.meanwhile = func() { x.versioning(bucket, "Suspended") }
		return x.put(bucket, "newer")
	}
	t.Run("a write before a restore", func(t *testing.T) {
		x := newRace(t)
		x.versioning("here", "Enabled")
		version := x.put("here", "old")
		x.versioning("here", "Suspended")
		x.before = "PUT /here/k"
		x.meanwhile = func() { x.put("here", "only copy") }
		require.ErrorContains(t, x.restore(version), refusal)
		require.Equal(t, "only copy", x.null("here"))
	})
	t.Run("a suspension before a restore", func(t *testing.T) {
		x := newRace(t)
		version := hideNull(x, "here")
		x.before = "PUT /here/k"
		require.ErrorContains(t, x.restore(version), refusal)
		require.NoError(t, x.restore("null"), "it replaces only itself")
		require.Equal(t, "only copy", x.null("here"))
	})
	t.Run("a suspension before a copy", func(t *testing.T) {
		x := newRace(t)
		x.put("here", "source")
		hideNull(x, "there")
		x.before = "PUT /there/k"
		require.ErrorContains(t, x.relocate(false, "replace"), refusal)
		require.Equal(t, "only copy", x.null("there"))
		x.put("there", "current")
		require.NoError(t, x.relocate(false, "replace"))
		require.Equal(t, "source", x.null("there"))
	})
	t.Run("a suspension before the deletion of a move", func(t *testing.T) {
		x := newRace(t)
		hideNull(x, "here")
		x.before = "DELETE /here/k"
		require.ErrorContains(t, x.relocate(true, "stop"), refusal)
		require.Equal(t, "only copy", x.null("here"))
	})
}

func TestMoveKeepsAChangedSource(t *testing.T) {
	for name, change := range map[string]func(*race) error{
		"tags": func(x *race) error {
			tags := &types.Tagging{TagSet: []types.Tag{{Key: new("a"), Value: new("b")}}}
			return failure(x.S3.PutObjectTagging(x.ctx, &s3.PutObjectTaggingInput{Bucket: new("here"), Key: new("k"), Tagging: tags}))
		},
		"metadata": func(x *race) error {
			return failure(x.S3.CopyObject(x.ctx, &s3.CopyObjectInput{
				Bucket: new("here"), Key: new("k"), CopySource: new("here/k"), MetadataDirective: "REPLACE", Metadata: map[string]string{"a": "b"},
			}))
		},
	} {
		for before, problem := range map[string]string{"PUT /there/k": "changed while it was copied", "DELETE /here/k": "changed after it was copied"} {
			t.Run(name+" before "+before, func(t *testing.T) {
				x := newRace(t)
				x.put("here", "content")
				x.before = before
				x.meanwhile = func() { require.NoError(t, change(x)) }
				require.ErrorContains(t, x.relocate(true, "stop"), problem)
				require.Equal(t, "content", x.null("here"))
			})
		}
	}
}

func TestACopyInPartsNeedsToDecrypt(t *testing.T) {
	x := newRace(t)
	rule := types.ServerSideEncryptionRule{ApplyServerSideEncryptionByDefault: &types.ServerSideEncryptionByDefault{SSEAlgorithm: "aws:kms"}}
	config := &types.ServerSideEncryptionConfiguration{Rules: []types.ServerSideEncryptionRule{rule}}
	require.NoError(t, failure(x.S3.PutBucketEncryption(x.ctx, &s3.PutBucketEncryptionInput{Bucket: new("there"), ServerSideEncryptionConfiguration: config})))
	there, err := x.inspect("there")
	require.NoError(t, err)
	denial, err := policy.Parse(policy.OfIdentity, []byte(`{"Statement": [{"Effect": "Deny", "Action": "kms:Decrypt", "Resource": "*"}]}`))
	require.NoError(t, err)
	x.who.CanonicalID = there.Owner
	x.who.Principal = &iam.Principal{Policies: []iam.Source{{Policy: denial}}}
	from := object{x.visit, "here", "k", ""}
	to := object{x.visit, "there", "k", ""}
	require.NoError(t, from.checkEncryptable(to, &s3.HeadObjectOutput{ContentLength: aws.Int64(maxCopy)}))
	require.ErrorContains(t, from.checkEncryptable(to, &s3.HeadObjectOutput{ContentLength: aws.Int64(maxCopy + 1)}), "kms:Decrypt")
}

func TestACopyInPartsKeepsTheEncryptionContext(t *testing.T) {
	x := newRace(t)
	from := object{x.visit, "here", "k", ""}
	to := object{x.visit, "there", "k", ""}
	kmsContext := base64.StdEncoding.EncodeToString([]byte(`{"dept":"hr"}`))
	request := &s3.PutObjectInput{Bucket: &from.bucket, Key: &from.key, Body: strings.NewReader("1"), ServerSideEncryption: "aws:kms", SSEKMSEncryptionContext: &kmsContext}
	require.NoError(t, failure(x.S3.PutObject(x.ctx, request)))
	head, err := from.head()
	require.NoError(t, err)
	require.NoError(t, failure(from.copyInParts(x.ctx, to, head, nil)))
	head, err = to.head()
	require.NoError(t, err)
	kept, err := to.encryptionContext(head)
	require.NoError(t, err)
	require.Equal(t, kmsContext, kept)

	x.put("there", "newer")
	require.ErrorContains(t, failure(to.encryptionContext(head)), "replaced")
}

func TestMoveNoticesAHoldSinceTheCheck(t *testing.T) {
	for _, before := range []string{"HEAD /here/k", "PUT /there/k"} {
		x := newRace(t)
		x.versioning("here", "Enabled")
		lock := &s3.PutObjectLockConfigurationInput{Bucket: new("here"), ObjectLockConfiguration: &types.ObjectLockConfiguration{ObjectLockEnabled: "Enabled"}}
		require.NoError(t, failure(x.S3.PutObjectLockConfiguration(x.ctx, lock)))
		x.put("here", "content")
		x.before = before
		x.meanwhile = func() {
			hold := &s3.PutObjectLegalHoldInput{Bucket: new("here"), Key: new("k"), LegalHold: &types.ObjectLockLegalHold{Status: "ON"}}
			require.NoError(t, failure(x.S3.PutObjectLegalHold(x.ctx, hold)))
		}
		r := &relocation{visit: x.visit, bucket: "there", move: true, taken: "stop"}
		require.NoError(t, r.inspectBuckets())
		require.Error(t, r.change(entry{key: "k"}), before)
		require.NoError(t, failure(x.objectOf(entry{key: "k"}).head()), before)
	}
}
