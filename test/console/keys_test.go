package console

import (
	"encoding/base64"
	"regexp"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCopiesCheckTheKeysThatTheyNeed(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/kms-key", "alias", "vault")
	key := regexp.MustCompile(`/kms/[0-9a-f-]{36}/`).FindString(c.root.see(t, "/kms").body)
	vault := c.root.newBucket(t, "vault")
	rule := types.ServerSideEncryptionRule{ApplyServerSideEncryptionByDefault: &types.ServerSideEncryptionByDefault{SSEAlgorithm: "aws:kms", KMSMasterKeyID: new("alias/vault")}}
	require.NoError(t, failure(c.sdk().PutBucketEncryption(t.Context(), &s3.PutBucketEncryptionInput{
		Bucket: new("vault"), ServerSideEncryptionConfiguration: &types.ServerSideEncryptionConfiguration{Rules: []types.ServerSideEncryptionRule{rule}},
	})))
	put := func(bucket, key string, encryption types.ServerSideEncryption) {
		require.NoError(t, failure(c.sdk().PutObject(t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: &key, ServerSideEncryption: encryption})))
	}
	// In each folder, one object does not need the key, so an action that is not checked does a part.
	plain := c.root.newBucket(t, "plain")
	put("plain", "d/own-key", "aws:kms")
	put("plain", "d/plain", "")
	put("vault", "keyed/a", "AES256")
	put("vault", "keyed/b", "")
	put("vault", "marked/", "AES256")
	put("vault", "marked/a", "AES256")
	refuses := func(t *testing.T, u *user, problem, path string, pairs ...string) {
		t.Helper()
		before := append(c.keys(t, "plain"), c.keys(t, "vault")...)
		assert.Empty(t, u.preview(t, path, pairs...).Command)
		u.refuses(t, "Nothing was changed.*"+problem, path, pairs...)
		require.Equal(t, before, append(c.keys(t, "plain"), c.keys(t, "vault")...))
	}

	t.Run("denied", func(t *testing.T) {
		reader := c.root.userWith(t, "reader", statement("Allow", "*", "s3:*", "kms:Decrypt"))
		refuses(t, reader, "kms:GenerateDataKey", plain.on("move", "", "d/"), "bucket", "vault")
		refuses(t, reader, "kms:GenerateDataKey", vault.on("rename", "", "keyed/"), "name", "new")
		refuses(t, reader, "kms:GenerateDataKey", vault.on("rename", "", "marked/"), "name", "new")
	})
	t.Run("allowed for some objects", func(t *testing.T) {
		writer := c.root.userWith(t, "writer", statement("Allow", "*", "s3:*"), `{"Effect": "Allow", "Action": "kms:GenerateDataKey", "Resource": "*",
			"Condition": {"StringLike": {"kms:EncryptionContext:aws:s3:arn": "arn:aws:s3:::vault/in/*", "kms:ViaService": "s3.*"}}}`)
		refuses(t, writer, "kms:GenerateDataKey", plain.on("copy", "", "d/"), "bucket", "vault", "to", "out")
		writer.act(t, plain.on("copy", "", "d/"), "bucket", "vault", "to", "in")
	})
	for _, change := range []string{"disable", "delete"} {
		t.Run(change, func(t *testing.T) {
			c.root.act(t, key+change)
			refuses(t, c.root, "KMS key", plain.on("copy", "", "d/"), "bucket", "vault", "to", change)
		})
	}
}

func TestCopiesKeepTheEncryptionContext(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "staff", "versioning", "on")
	c.root.newBucket(t, "other")
	denial := func(action string) string {
		return `{"Effect": "Deny", "Action": "` + action + `", "Resource": "*", "Condition": {"StringEquals": {"kms:EncryptionContext:dept": "hr"}}}`
	}
	all := statement("Allow", "*", "s3:*", "kms:*")
	outsider := c.sdkFor(c.root.keyWith(t, "outsider", all, denial("kms:Decrypt")))
	reader := c.root.userWith(t, "reader", all, denial("kms:GenerateDataKey"))
	kmsContext := base64.StdEncoding.EncodeToString([]byte(`{"dept":"hr"}`))
	put, err := c.sdk().PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("staff"), Key: new("a"), ServerSideEncryption: "aws:kms", SSEKMSEncryptionContext: &kmsContext})
	require.NoError(t, err)

	for _, action := range []struct {
		path, bucket, key string
		pairs             []string
	}{
		{b.on("copy", "", "a"), "staff", "to/a", []string{"to", "to"}},
		{b.on("rename", "", "a"), "staff", "b", []string{"name", "b"}},
		{b.on("move", "", "b"), "other", "b", []string{"bucket", "other"}},
		{at(b.path+"/object/restore", "key", "a", "version", *put.VersionId), "staff", "a", nil},
	} {
		assert.Empty(t, b.preview(t, action.path, action.pairs...).Command, action.path)
		reader.refuses(t, "Nothing was changed.*kms:GenerateDataKey", action.path, action.pairs...)
		b.act(t, action.path, action.pairs...)
		request := &s3.GetObjectInput{Bucket: &action.bucket, Key: &action.key}
		assert.ErrorContains(t, failure(outsider.GetObject(t.Context(), request)), "kms:Decrypt", action.path)
	}
}

func TestCopiesKeepTheFormOfEncryption(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "staff", "versioning", "on")
	shell := c.shellFor(rootKey)
	head := func(key string) *s3.HeadObjectOutput {
		out, err := c.sdk().HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: new("staff"), Key: &key})
		require.NoError(t, err, key)
		return out
	}
	require.NoError(t, failure(c.sdk().PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("staff"), Key: new("a"), ServerSideEncryption: "aws:kms", BucketKeyEnabled: new(true)})))
	b.act(t, b.on("rename", "", "a"), "name", "b")
	shell(t, b.preview(t, b.on("copy", "", "b"), "to", "pasted").Command)
	assert.Equal(t, new(true), head("b").BucketKeyEnabled)
	assert.Equal(t, new(true), head("pasted/b").BucketKeyEnabled)

	require.NoError(t, failure(c.sdk().PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("staff"), Key: new("plain"), ServerSideEncryption: "AES256"})))
	strict := c.root.userWith(t, "strict", statement("Allow", "*", "s3:*"),
		`{"Effect": "Deny", "Action": "s3:PutObject", "Resource": "*", "Condition": {"StringNotEquals": {"s3:x-amz-server-side-encryption": "AES256"}}}`)
	strict.act(t, b.on("copy", "", "plain"), "to", "strict")
	assert.EqualValues(t, "AES256", head("strict/plain").ServerSideEncryption)

	old := b.preview(t, b.on("copy", "", "plain"), "to", "late").Command
	require.NoError(t, failure(c.sdk().UpdateObjectEncryption(t.Context(), &s3.UpdateObjectEncryptionInput{
		Bucket: new("staff"), Key: new("plain"), ObjectEncryption: &types.ObjectEncryptionMemberSSEKMS{Value: types.SSEKMSEncryption{KMSKeyArn: head("b").SSEKMSKeyId}},
	})))
	shell(t, "{ "+old+"\n} 2>&1 | grep 'another KMS key'")
	assert.NotContains(t, c.keys(t, "staff"), "late/plain")
}
