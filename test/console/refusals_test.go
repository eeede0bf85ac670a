package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func TestHiddenLocksAreRespected(t *testing.T) {
	c := start(t, oneNode...)
	require.NoError(t, failure(c.sdk().CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: new("locked"), ObjectLockEnabledForBucket: new(true)})))
	b := place{c.root, "/buckets/locked"}
	narrow := c.root.userWith(t, "narrow", statement("Allow", "*", "s3:*"), statement("Deny", "*", "s3:GetObjectLegalHold", "s3:GetObjectRetention"))
	c.root.act(t, "/new/account", "name", "acme")
	stranger := signIn(t, c.Admin, c.root.newKey(t, "/accounts/acme/keys/new"))
	for folder, request := range map[string]s3.PutObjectInput{
		"held/":     {ObjectLockLegalHoldStatus: "ON"},
		"retained/": {ObjectLockMode: "GOVERNANCE", ObjectLockRetainUntilDate: new(time.Now().Add(time.Hour))},
	} {
		request.Bucket = new("locked")
		request.Key = new(folder + "z")
		put, err := c.sdk().PutObject(t.Context(), &request)
		require.NoError(t, err)
		b.write(t, folder+"a", "free")
		deletion := at(b.path+"/object/delete", "key", *request.Key, "version", *put.VersionId)
		assert.Empty(t, narrow.preview(t, deletion).Command)
		answer := stranger.post(t, deletion, url.Values{"confirm": {"z"}})
		assert.Equal(t, http.StatusForbidden, answer.StatusCode, "another account learns nothing: %s", answer.text())
		for u, reason := range map[*user]string{c.root: "retention or a legal hold", narrow: "a policy hides"} {
			u.refuses(t, "Nothing was changed.*"+reason, b.on("rename", "", folder), "name", "new")
			u.refuses(t, "Nothing was changed.*"+reason, at(b.path+"/folder/delete", "prefix", folder), "versions", "on")
		}
	}
	assert.Equal(t, []string{"held/a", "held/z", "retained/a", "retained/z"}, c.keys(t, "locked"))
	narrow.act(t, b.on("rename", "held/", "a"), "name", "b")
}

func TestRefusedRestoresAndDeletionsHaveNoCommand(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "kept", "versioning", "on")
	restoreOf := func(request s3.PutObjectInput) string {
		request.Bucket = new("kept")
		request.Body = strings.NewReader("old")
		put, err := c.sdk().PutObject(t.Context(), &request)
		require.NoError(t, err)
		b.write(t, *request.Key, "new")
		return at(b.path+"/object/restore", "key", *request.Key, "version", *put.VersionId)
	}
	b.fill(t, "", map[string]string{"d/a": "", "d/z": "", "e/a": ""})
	k := c.root.keyWith(t, "narrow", statement("Deny", "arn:aws:s3:::kept/d/z", "s3:DeleteObject*"),
		statement("Allow", "*", "s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObject*", "s3:List*", "s3:GetBucketVersioning"))
	u := signIn(t, c.Admin, k)
	refused := func(problem, path string, pairs ...string) {
		t.Helper()
		assert.Empty(t, u.preview(t, path, pairs...).Command, path)
		u.refuses(t, "Nothing was changed.*"+problem, path, pairs...)
	}

	refused("s3:GetObjectVersionTagging", restoreOf(s3.PutObjectInput{Key: new("tagged"), Tagging: new("a=b")}))
	refused("archived", restoreOf(s3.PutObjectInput{Key: new("cold"), StorageClass: "GLACIER"}))
	restore := restoreOf(s3.PutObjectInput{Key: new("plain")})
	c.shellFor(k)(t, u.preview(t, restore).Command)
	assert.Equal(t, "old", b.see(t, b.path+"/download?key=plain").body)

	refused("s3:DeleteObject", b.on("delete", "", "d/"))
	refused("s3:DeleteObject", b.on("delete", "d/", "a", "z"))
	refused("s3:DeleteObject", b.path+"/object/delete?key=d/z")
	refused("s3:DeleteObject", b.path+"/folder/delete?prefix=d/")
	refused("s3:DeleteObjectVersion", b.path+"/folder/delete?prefix=d/", "versions", "on")
	for _, path := range []string{b.on("delete", "", "e/"), b.path + "/folder/delete?prefix=e/"} {
		assert.Contains(t, u.preview(t, path).Notes, "do not check first", path)
	}

	require.NoError(t, failure(c.api.UpdateQuota(t.Context(), "root", client.QuotaUpdate{Bytes: new(int64(1))})))
	refused("quota", restore)
}

func TestWhatHasVanishedIsNotMoved(t *testing.T) {
	c := start(t, oneNode...)
	b := c.root.newBucket(t, "plain")
	b.fill(t, "", map[string]string{"b": "2", "to/a": "1", "to/d/a": "3", "to/gone.txt": ""})
	const problem = "Nothing was changed.*gone/? does not exist"
	for _, name := range []string{"gone", "gone/"} {
		b.refuses(t, problem, b.on("rename", "", name), "name", "new")
		for _, action := range []string{"copy", "move"} {
			assert.Empty(t, b.preview(t, b.on(action, "", "b", name), "to", "to").Command)
			b.refuses(t, problem, b.on(action, "", "b", name), "to", "to", "taken", "skip")
		}
	}
	finished := b.submit(t, b.on("move", "", "a", "b", "d/"), "to", "to", "taken", "skip")
	assert.Contains(t, finished.text(), "Moved 1 object. Skipped 2", "an interrupted move can be finished")
}
