package console

import (
	"net/url"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/s3/types"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestSuspendedVersioningLosesNoVersion(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "paused")
	name := new("paused")
	b.fill(t, "", map[string]string{"source": "null", "to/deleted": "null"})
	c.setVersioning(t, "paused", types.BucketVersioningStatusEnabled)
	b.fill(t, "", map[string]string{"source": "1", "deleted": "1", "restored": "1"})
	require.NoError(t, failure(c.sdk().DeleteObject(t.Context(), &s3.DeleteObjectInput{Bucket: name, Key: new("to/deleted")})))
	first, err := c.sdk().HeadObject(t.Context(), &s3.HeadObjectInput{Bucket: name, Key: new("restored")})
	require.NoError(t, err)
	c.setVersioning(t, "paused", types.BucketVersioningStatusSuspended)
	b.fill(t, "", map[string]string{"restored": "only copy", "plain": "null"})

	const refusal = "is suspended, so this would destroy"
	for _, path := range []string{b.on("move", "", "source"), b.on("move", "", "deleted"), b.on("copy", "", "deleted")} {
		require.Empty(t, b.preview(t, path, "to", "to").Command)
		b.refuses(t, refusal, path, "to", "to")
	}
	restore := b.path + "/object/restore?key=restored&version=" + url.QueryEscape(*first.VersionId)
	require.Empty(t, b.preview(t, restore).Command)
	b.refuses(t, refusal, restore)

	b.act(t, b.on("move", "", "plain"), "to", "to")
	b.act(t, b.on("copy", "", "source"), "to", "to")
	c.setVersioning(t, "paused", types.BucketVersioningStatusEnabled)
	b.act(t, restore)

	// A command that was shown while versioning was enabled is pasted later.
	shell := c.shellFor(rootKey)
	commands := []string{b.preview(t, restore).Command, b.preview(t, b.on("copy", "", "deleted"), "to", "to").Command}
	c.setVersioning(t, "paused", types.BucketVersioningStatusSuspended)
	for _, command := range commands {
		shell(t, failing(command))
	}
	c.setVersioning(t, "paused", types.BucketVersioningStatusEnabled)
	for _, command := range commands {
		shell(t, command)
	}
	for key, content := range map[string]string{"restored": "only copy", "to/deleted": "null"} {
		require.Equal(t, content, b.see(t, at(b.path+"/download", "key", key, "version", "null")).body)
	}
}

func (c *cluster) setVersioning(t *testing.T, bucket string, status types.BucketVersioningStatus) {
	request := &s3.PutBucketVersioningInput{Bucket: &bucket, VersioningConfiguration: &types.VersioningConfiguration{Status: status}}
	require.NoError(t, failure(c.sdk().PutBucketVersioning(t.Context(), request)))
}

func TestACommandFromBeforeVersioningLosesNoVersion(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "later")
	b.write(t, "a", "source")
	blind := c.root.userWith(t, "blind", statement("Allow", "*", "s3:*"), statement("Deny", "*", "s3:GetBucketVersioning"))
	assert.Empty(t, blind.preview(t, b.on("copy", "", "a"), "to", "to").Command)

	command := b.preview(t, b.on("copy", "", "a"), "to", "to").Command
	c.shellFor(rootKey)(t, command)
	b.write(t, "to/a", "only copy")
	c.setVersioning(t, "later", "Enabled")
	b.act(t, b.on("delete", "to/", "a"))
	c.setVersioning(t, "later", "Suspended")
	c.shellFor(rootKey)(t, failing(command))
	require.Equal(t, "only copy", b.see(t, at(b.path+"/download", "key", "to/a", "version", "null")).body)
}

func TestDeletionsAndUploadsWarnOfSuspendedVersioning(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "paused", "versioning", "on")
	b.write(t, "a", "1")
	blind := c.root.userWith(t, "blind", statement("Allow", "*", "s3:*"), statement("Deny", "*", "s3:GetBucketVersioning"))
	paths := []string{b.path, b.on("delete", "", "a"), b.path + "/object/delete?key=a", b.path + "/folder/delete"}
	for _, path := range paths {
		assert.NotContains(t, b.see(t, path).text(), "suspended", path)
	}
	assert.Contains(t, blind.see(t, paths[1]).text(), "If versioning is suspended", "the form does not give the setting away")
	c.setVersioning(t, "paused", "Suspended")
	for _, path := range paths {
		assert.Regexp(t, "Versioning is suspended, so .* destroys the version null", b.see(t, path).text(), path)
		assert.Regexp(t, "If versioning is suspended, .* destroys the version null", blind.see(t, path).text(), path)
	}
}
