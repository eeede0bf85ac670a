package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"
)

// keys returns all keys of a bucket, with those that only stand for folders.
func (c *cluster) keys(t *testing.T, bucket string) (keys []string) {
	out, err := c.sdk().ListObjectsV2(t.Context(), &s3.ListObjectsV2Input{Bucket: &bucket})
	require.NoError(t, err)
	for _, o := range out.Contents {
		keys = append(keys, *o.Key)
	}
	return keys
}

// failing returns a script that succeeds only if a command fails.
func failing(command string) string { return "if (" + command + "\n); then exit 1; fi" }

func TestCommandsRejectWhatButtonsReject(t *testing.T) {
	c := start(t, oneNode...)
	u := c.root
	shell := c.shellFor(rootKey)

	t.Run("a bucket that exists", func(t *testing.T) {
		command := u.preview(t, "/new/bucket", "name", "twice", "versioning", "on").Command
		u.act(t, "/new/bucket", "name", "twice")
		shell(t, failing(command))
		out, err := c.sdk().GetBucketVersioning(t.Context(), &s3.GetBucketVersioningInput{Bucket: new("twice")})
		require.NoError(t, err)
		require.Empty(t, out.Status)
	})
	t.Run("an alias that exists", func(t *testing.T) {
		u.act(t, "/new/kms-key", "alias", "twice")
		shell(t, failing(u.preview(t, "/new/kms-key", "alias", "twice").Command))
		require.Equal(t, 1, strings.Count(u.see(t, "/kms").text(), "Rotate"), "no key without an alias")
	})
	t.Run("an inline policy that exists", func(t *testing.T) {
		u.keyWith(t, "ann", statement("Allow", "*", "s3:GetBucketCORS"))
		shell(t, failing(u.preview(t, "/access/users/ann/inline", "name", "own").Command))
		require.Contains(t, u.see(t, "/access/users/ann/inline?policy=own").body, "s3:GetBucketCORS")
	})
	t.Run("a move to a name that is taken", func(t *testing.T) {
		b := u.newBucket(t, "taken")
		b.fill(t, "", map[string]string{"a": "1", "b": "2"})
		command := b.preview(t, b.on("move", "", "a", "b"), "to", "to").Command
		b.write(t, "to/b", "3")
		shell(t, failing(command))
		require.Empty(t, b.preview(t, b.on("move", "", "a", "b"), "to", "to").Command)
		require.Equal(t, []string{"a", "b", "to/b"}, c.keys(t, "taken"))
		shell(t, b.preview(t, b.on("move", "", "a", "b"), "to", "to", "taken", "skip").Command)
		require.Equal(t, map[string]string{"b": "2", "to/a": "1", "to/b": "3"}, b.files(t, ""))
	})
	t.Run("a folder onto itself or another", func(t *testing.T) {
		b := u.newBucket(t, "itself")
		b.act(t, b.path+"/folder/new", "name", "empty")
		b.write(t, "other/a", "1")
		require.Empty(t, b.preview(t, b.on("move", "", "empty/")).Command)
		shell(t, failing(b.preview(t, b.on("rename", "", "empty/"), "name", "other").Command))
		require.Equal(t, []string{"empty/", "other/a"}, c.keys(t, "itself"))
	})
}

func TestMoveCommandLosesNoWrite(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "busy")
	shell := c.shellFor(rootKey)
	b.write(t, "a", "old")
	command := b.preview(t, b.on("move", "", "a"), "to", "to").Command
	require.NotContains(t, command, "\n", "nothing can come between the steps of one request")
	b.write(t, "a", "new")
	b.act(t, b.path+"/object/tags?key=a", "tags", "added = later")
	shell(t, command)
	require.Equal(t, map[string]string{"to/a": "new"}, b.files(t, ""))
	require.Contains(t, b.see(t, b.path+"/object?key=to/a").text(), "added later")

	b.fill(t, "", map[string]string{"a?versionId=null": "other", "b": "1"})
	require.Empty(t, b.preview(t, b.on("copy", "", "a?versionId=null"), "to", "to").Command)
	shell(t, b.preview(t, b.on("move", "", "a?versionId=null"), "to", "to").Command)
	command = b.preview(t, b.on("move", "", "b"), "to", "to").Command
	b.write(t, "to/b", "2")
	shell(t, failing(command))
	require.Equal(t, map[string]string{"to/a": "new", "to/a?versionId=null": "other", "b": "1", "to/b": "2"}, b.files(t, ""))

	versioned := c.root.newBucket(t, "versioned", "versioning", "on")
	versioned.write(t, "a", "1")
	require.Empty(t, b.preview(t, b.on("move", "", "b"), "bucket", "versioned").Command)
	require.Empty(t, versioned.preview(t, versioned.on("rename", "", "a"), "name", "b").Command)
}

func TestCommandsOnFolders(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "plain")
	b.act(t, b.path+"/folder/new", "name", "dir/empty")
	const name = "it's $(a) b+%41"
	request := &s3.PutObjectInput{Bucket: new("plain"), Key: new("dir/" + name), StorageClass: "STANDARD_IA", ServerSideEncryption: "aws:kms", Tagging: new("t=1")}
	require.NoError(t, failure(c.sdk().PutObject(t.Context(), request)))

	c.shellFor(rootKey)(t, b.preview(t, b.on("rename", "", "dir/"), "name", "new").Command)
	require.Equal(t, []string{"new/empty/", "new/" + name}, c.keys(t, "plain"))
	head, err := c.sdk().HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: new("plain"), Key: new("new/" + name)})
	require.NoError(t, err)
	require.EqualValues(t, "STANDARD_IA", head.StorageClass)
	require.EqualValues(t, "aws:kms", head.ServerSideEncryption)
	require.EqualValues(t, 1, *head.TagCount)

	b.act(t, b.path+"/folder/new", "name", "merged/new/empty")
	c.shellFor(rootKey)(t, b.preview(t, b.on("move", "", "new/"), "to", "merged").Command)
	require.Equal(t, []string{"merged/new/empty/", "merged/new/" + name}, c.keys(t, "plain"))

	for i := range 101 {
		b.write(t, fmt.Sprint("large/", i), "")
	}
	require.Empty(t, b.preview(t, b.on("copy", "", "large/"), "to", "copy").Command)
}
