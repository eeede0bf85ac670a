package console

import (
	"fmt"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
)

func (c *cluster) denyIf(t *testing.T, bucket, action, condition string) {
	policy := fmt.Sprintf(`{"Statement": [{"Effect": "Deny", "Principal": "*", "Action": %q, "Resource": "arn:aws:s3:::%s/*", "Condition": %s}]}`, action, bucket, condition)
	require.NoError(t, failure(c.sdk().PutBucketPolicy(t.Context(), &s3.PutBucketPolicyInput{Bucket: &bucket, Policy: &policy})))
}

func TestMovesCheckTheConditionsOfTheirRequests(t *testing.T) {
	c := start(t, oneNode...)
	// newSource returns a bucket in which only d/special has attributes.
	newSource := func(t *testing.T, name string, pairs ...string) place {
		p := c.root.newBucket(t, name, pairs...)
		p.write(t, "d/plain", "1")
		require.NoError(t, failure(c.sdk().PutObject(t.Context(), &s3.PutObjectInput{
			Bucket: &name, Key: new("d/special"), StorageClass: "STANDARD_IA", ServerSideEncryption: "aws:kms",
			Tagging: new("a=1&b=2"), WebsiteRedirectLocation: new("/elsewhere"),
		})))
		return p
	}

	for name, denied := range map[string]struct{ bucket, action, condition, key string }{
		"class":     {"to", "s3:PutObject", `{"StringEquals": {"s3:x-amz-storage-class": "STANDARD_IA"}}`, "special"},
		"kms":       {"to", "s3:PutObject", `{"StringNotEquals": {"s3:x-amz-server-side-encryption": "aws:kms"}}`, "plain"},
		"key":       {"to", "s3:PutObject", `{"Null": {"s3:x-amz-server-side-encryption-aws-kms-key-id": "false"}}`, "special"},
		"redirect":  {"to", "s3:PutObject", `{"Null": {"s3:x-amz-website-redirect-location": "false"}}`, "special"},
		"source":    {"to", "s3:PutObject", `{"StringLike": {"s3:x-amz-copy-source": "*/d/special"}}`, "special"},
		"no-tag":    {"to", "s3:PutObject", `{"Null": {"s3:RequestObjectTag/a": "true"}}`, "plain"},
		"tag-names": {"to", "s3:PutObjectTagging", `{"ForAnyValue:StringEquals": {"s3:RequestObjectTagKeys": "a"}}`, "special"},
		"confirm":   {"to", "s3:GetObject", `{"StringEquals": {"s3:ExistingObjectTag/b": "2"}}`, "special"},
		"delete":    {"from", "s3:DeleteObject", `{"Null": {"s3:if-match": "false"}}`, "(plain|special)"},
	} {
		t.Run(name, func(t *testing.T) {
			from := newSource(t, "from-"+name)
			to := c.root.newBucket(t, "to-"+name)
			c.denyIf(t, denied.bucket+"-"+name, denied.action, denied.condition)
			from.refuses(t, "Nothing was changed.*"+denied.action+".*d/"+denied.key, from.on("move", "", "d/"), "bucket", "to-"+name)
			require.Len(t, from.files(t, ""), 2)
			require.Empty(t, to.files(t, ""))
		})
	}

	t.Run("conditions that the requests meet", func(t *testing.T) {
		for i, condition := range []string{
			`{"Null": {"s3:if-none-match": "true"}}`, `{"Null": {"s3:x-amz-copy-source": "true"}}`, `{"Null": {"s3:x-amz-acl": "false"}}`,
			`{"Null": {"s3:x-amz-content-sha256": "true"}}`, `{"Null": {"s3:signatureAge": "true"}}`,
		} {
			from := newSource(t, fmt.Sprint("from-", i))
			to := c.root.newBucket(t, fmt.Sprint("to-", i))
			c.denyIf(t, fmt.Sprint("to-", i), "s3:PutObject", condition)
			from.act(t, from.on("move", "", "d/"), "bucket", fmt.Sprint("to-", i))
			require.Len(t, to.files(t, ""), 2, condition)
		}
	})
	t.Run("a rename sends no attributes", func(t *testing.T) {
		p := newSource(t, "renamed")
		c.denyIf(t, "renamed", "s3:PutObject", `{"StringEquals": {"s3:x-amz-storage-class": "STANDARD_IA"}}`)
		p.act(t, p.on("rename", "", "d/"), "name", "e")
		require.Len(t, p.files(t, "e/"), 2)
	})
	t.Run("with versions, a rename only copies", func(t *testing.T) {
		p := newSource(t, "versioned", "versioning", "on")
		c.denyIf(t, "versioned", "s3:PutObject", `{"Null": {"s3:x-amz-copy-source": "true"}}`)
		p.act(t, p.on("rename", "", "d/"), "name", "e")
		require.Len(t, p.files(t, "e/"), 2)
	})
}
