package console

import (
	"crypto/md5"
	"encoding/base64"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

func (u *user) newBucket(t *testing.T, name string, pairs ...string) place {
	u.act(t, "/new/bucket", append(pairs, "name", name)...)
	return place{u, "/buckets/" + name}
}

func TestExposedDirectories(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/account", "name", "acme")
	acme := c.root.newKey(t, "/accounts/acme/keys/new")
	u := signIn(t, c.Admin, acme)
	home := u.newFilesystem(t, "home")
	require.NoError(t, failure(c.api.CreateFilesystemBucket(t.Context(), "home", client.CreateFilesystemBucketRequest{Bucket: "exposed", Path: "/"})))
	exposed := place{u, "/buckets/exposed"}
	plain := u.newBucket(t, "plain")
	files := map[string]string{"file": "1", "d/a": "2"}
	exposed.fill(t, "", files)
	plain.fill(t, "", map[string]string{"m/a": "", "m/f": "", "m/f/g": "", "a": "", "d": "", "file/x": ""})

	t.Run("no dead ends", func(t *testing.T) {
		one := u.userWith(t, "one", statement("Allow", "arn:aws:s3:::exposed", "*"), statement("Allow", "arn:aws:s3:::exposed/*", "*"))
		require.Equal(t, "Buckets", textOf(one.see(t, "/").find("nav", "aria-label", "Main")))
		require.NotRegexp(t, "Versioning|Usage|Rename|Tags|Empty the bucket|filesystem home", crawl(t, one, c.S3))
		require.NotRegexp(t, "Legal hold|Add to a group", crawl(t, u, c.S3))
	})
	t.Run("a name is a file or a folder", func(t *testing.T) {
		for _, name := range []string{"m/", "d", "file/"} {
			plain.refuses(t, "Nothing was changed.*a folder", plain.on("move", "", "a", name), "bucket", "exposed")
		}
	})
	t.Run("what a directory cannot take has no command", func(t *testing.T) {
		for name, request := range map[string]s3.PutObjectInput{
			"tags": {Tagging: new("a=b")}, "class": {StorageClass: "STANDARD_IA"}, "kms": {ServerSideEncryption: "aws:kms"},
			"redirect": {WebsiteRedirectLocation: new("/a")}, "metadata": {Metadata: map[string]string{strings.Repeat("n", 250): "v"}},
			".snapshots": {}, "nul\x00": {}, strings.Repeat("long", 64): {}, "empty//name": {}, "file/x": {}, "d": {},
		} {
			request.Bucket = new("plain")
			request.Key = &name
			require.NoError(t, failure(c.sdkFor(acme).PutObject(t.Context(), &request)))
			path := plain.on("copy", "", "a", strings.SplitAfter(name, "/")[0])
			assert.Empty(t, plain.preview(t, path, "bucket", "exposed", "taken", "skip").Command, name)
			plain.refuses(t, "Nothing was changed.*cannot take", path, "bucket", "exposed", "taken", "skip")
		}
		require.Equal(t, files, exposed.files(t, ""))
		c.shellFor(acme)(t, plain.preview(t, plain.on("copy", "", "a"), "bucket", "exposed").Command)
		exposed.act(t, exposed.on("move", "", "a"), "bucket", "plain", "to", "back")
		require.Equal(t, files, exposed.files(t, ""))
	})
	t.Run("a user who cannot read the size does not move files", func(t *testing.T) {
		barred := u.userWith(t, "barred", statement("Allow", "*", "s3:*"), statement("Deny", "*", "cairn:*"))
		barred.refuses(t, "owner, mode and links", exposed.on("move", "", "file"), "to", "d")
	})
	t.Run("quotas of directories", func(t *testing.T) {
		c.root.act(t, strings.TrimSuffix(home.path, "files")+"limit?path=/d", "bytes", "1 MiB")
		for _, p := range []place{plain, home} {
			p.fill(t, "large/", map[string]string{"x": strings.Repeat("x", 600<<10), "y": strings.Repeat("y", 600<<10)})
			p.refuses(t, "Nothing was changed.*quota", p.on("copy", "large/", "x", "y"), "bucket", "exposed", "to", "d/new")
			p.act(t, p.on("delete", "", "large/"))
		}
	})
	t.Run("forms say what stays behind", func(t *testing.T) {
		for _, action := range []string{"copy", "move", "delete"} {
			assert.Contains(t, u.see(t, exposed.on(action, "", "d/")).text(), "Symbolic links, FIFOs")
			assert.NotContains(t, u.see(t, plain.on(action, "", "m/")).text(), "Symbolic links")
		}
	})
	t.Run("deletions say what happens to the files", func(t *testing.T) {
		for _, path := range []string{"/folder/delete", "/object/delete?key=file", "/selection/delete?item=file"} {
			require.Contains(t, u.see(t, exposed.path+path).text(), "deletes files of the filesystem home")
		}
		require.Contains(t, u.see(t, exposed.path+"/delete").text(), "All its files stay")
		u.act(t, exposed.path+"/delete")
		require.Equal(t, files, home.files(t, ""))
	})
}

func TestObstaclesAreFoundFirst(t *testing.T) {
	c := start(t, oneNode...)
	plain := c.root.newBucket(t, "plain")
	versioned := c.root.newBucket(t, "versioned", "versioning", "on")
	limited := c.root.userWith(t, "limited", statement("Allow", "*", "s3:GetObject", "s3:PutObject", "s3:DeleteObject", "s3:ListBucket"))

	t.Run("hidden tags", func(t *testing.T) {
		for _, p := range []place{plain, versioned} {
			p.fill(t, "t/", map[string]string{"a": "1", "b": "2"})
			p.act(t, p.path+"/object/tags?key=t/b", "tags", "a = b")
		}
		limited.refuses(t, "Nothing was changed.*GetObjectTagging.*t/b", versioned.on("rename", "", "t/"), "name", "u")
		limited.act(t, plain.on("rename", "", "t/"), "name", "u")
	})
	t.Run("an interrupted rename", func(t *testing.T) {
		plain.fill(t, "", map[string]string{"new/a": "1", "old/b": "2"})
		plain.refuses(t, "open old/, select all, move it to new/", plain.on("rename", "", "old/"), "name", "new")
	})
	t.Run("an object under a customer's key", func(t *testing.T) {
		secret := make([]byte, 32)
		sum := md5.Sum(secret)
		require.NoError(t, failure(c.sdk().PutObject(t.Context(), &s3.PutObjectInput{
			Bucket: new("plain"), Key: new("z/secret"), SSECustomerAlgorithm: new("AES256"),
			SSECustomerKey: new(base64.StdEncoding.EncodeToString(secret)), SSECustomerKeyMD5: new(base64.StdEncoding.EncodeToString(sum[:])),
		})))
		require.Contains(t, plain.get(t, plain.path+"/zip").text(), "z/secret cannot be read")
	})
	t.Run("the account's quota", func(t *testing.T) {
		other := c.root.newBucket(t, "other")
		for i := range 4 {
			plain.write(t, fmt.Sprint("q/", i), strings.Repeat("x", 1000))
		}
		require.NoError(t, failure(c.api.UpdateQuota(t.Context(), "root", client.QuotaUpdate{Bytes: new(int64(7000))})))
		limited.refuses(t, "Nothing was changed.*quota", plain.on("copy", "", "q/"), "bucket", "other")
		require.Empty(t, other.files(t, ""))
		limited.act(t, plain.on("rename", "", "q/"), "name", "r")
	})
}

func TestCommandsKeepWhatButtonsKeep(t *testing.T) {
	c := start(t, oneNode...)
	shell := c.shellFor(rootKey)
	plain := c.root.newBucket(t, "plain")
	require.NoError(t, failure(c.sdk().PutObject(t.Context(), &s3.PutObjectInput{Bucket: new("plain"), Key: new("d/a"), StorageClass: "STANDARD_IA", ServerSideEncryption: "aws:kms"})))
	shell(t, plain.preview(t, plain.on("rename", "d/", "a"), "name", "b").Command)
	require.Regexp(t, "STANDARD_IA.*arn:aws:kms", plain.see(t, plain.path+"/object?key=d/b").text())
	require.Equal(t, map[string]string{"d/b": ""}, plain.files(t, ""))
	shell(t, plain.preview(t, plain.on("copy", "", "d/"), "to", "e").Command)
	require.Regexp(t, "STANDARD_IA.*arn:aws:kms", plain.see(t, plain.path+"/object?key=e/d/b").text())
	require.Regexp(t, `\(umask 077; cairn offsite kit > kit.json --admin [0-9a-f]{8}=`+c.Admin+`\)`, plain.see(t, "/operations/backups").text())

	home := c.root.newFilesystem(t, "home")
	filesystem := strings.TrimSuffix(home.path, "/files")
	require.Contains(t, home.see(t, filesystem).text(), "Trash Off")
	home.act(t, filesystem+"/settings", "trash", "3")
	home.fill(t, "", map[string]string{"a": "1", "b": "2"})
	home.act(t, filesystem+"/snapshots/new", "name", "monday")
	home.act(t, home.on("delete", "", "b"))
	shell(t, "set +e\n"+home.preview(t, home.on("restore", ".snapshots/monday/", "a", "b")).Command)
	trash := home.see(t, filesystem+"/trash").text()
	require.Contains(t, trash, "for 3 days")
	require.NotContains(t, trash, ".clone-")
	home.refuses(t, "Enter another path", filesystem+"/trash/restore?path=/b")
	home.act(t, filesystem+"/trash/restore?path=/b", "to", "c")
	require.Equal(t, map[string]string{"a": "1", "b": "2", "c": "2"}, home.files(t, ""))
}

func TestEachRowOfTheTrashRestoresItself(t *testing.T) {
	c := start(t, oneNode...)
	home := c.root.newFilesystem(t, "home")
	filesystem := strings.TrimSuffix(home.path, "/files")
	home.act(t, filesystem+"/settings", "trash", "3")
	const latin1 = "caf\xe9"
	var links []string
	for _, content := range []string{"first", "second", "third"} {
		home.write(t, latin1, content)
		home.act(t, home.on("delete", "", latin1))
		links = append(links, home.see(t, filesystem+"/trash").link(t, "Restore"))
	}
	home.act(t, links[0])
	c.shellFor(rootKey)(t, home.preview(t, links[1], "to", "pasted").Command)
	home.refuses(t, "lists what can be restored", links[0], "to", "again")
	require.Equal(t, map[string]string{latin1: "first", "pasted": "second"}, home.files(t, ""))
}

func TestARestoreCountsWhatTheTrashStillShows(t *testing.T) {
	c := start(t, oneNode...)
	home := c.root.newFilesystem(t, "home")
	filesystem := strings.TrimSuffix(home.path, "/files")
	home.act(t, filesystem+"/settings", "trash", "3")
	home.fill(t, "", map[string]string{"a": "1", "d/earlier": "2"})
	home.act(t, home.on("delete", "d/", "earlier"))
	home.act(t, home.on("copy", "", "a"), "to", "d")
	home.act(t, home.on("delete", "", "d/"))
	require.Contains(t, home.submit(t, filesystem+"/trash/restore?path=/d").text(), "The trash still has 1 other name ")
}

func TestMovesCheckTheQuotasThatTheyEnter(t *testing.T) {
	c := start(t, oneNode...)
	home := c.root.newFilesystem(t, "home")
	large := strings.Repeat("x", 600<<10)
	home.fill(t, "", map[string]string{"a": large, "b/c": large, "q/small": "1"})
	home.act(t, strings.TrimSuffix(home.path, "/files")+"/limit?path=/q", "bytes", "1 MiB")
	home.refuses(t, "Nothing was changed.*quota", home.on("move", "", "a", "b/"), "to", "q/new")
	home.act(t, home.on("move", "", "b/"), "to", "q/new")
	home.act(t, home.on("move", "q/new/", "b/"), "to", "q")
	require.Contains(t, home.files(t, ""), "q/b/c")

	require.NoError(t, c.api.UpdateFileLimits(t.Context(), "home", client.FileLimitsUpdate{Path: "/q/new", MaxInodes: new(uint64(1))}))
	home.refuses(t, "Nothing was changed.*quota", home.on("move", "q/", "small"), "to", "q/new/deeper")
	home.act(t, home.on("move", "q/", "small"), "to", "q/new")
}

func TestVideosCanSeek(t *testing.T) {
	c := start(t, oneNode...)
	for _, p := range []place{c.root.newBucket(t, "films"), c.root.newFilesystem(t, "films")} {
		p.write(t, "film.webm", "0123456789")
		video := p.see(t, p.see(t, p.path).link(t, "film.webm")).find("video", "controls")
		require.NotNil(t, video)
		source, _ := attribute(video, "src")
		part := p.do(t, http.MethodGet, source, nil, "Range", "bytes=7-")
		require.Equal(t, http.StatusPartialContent, part.StatusCode)
		require.Equal(t, []string{"video/webm", "bytes 7-9/10", "789"}, []string{part.Header.Get("Content-Type"), part.Header.Get("Content-Range"), part.body})
	}
}

func TestPreviewsThatFailSaySo(t *testing.T) {
	c := start(t, oneNode...)
	p := c.root.newBucket(t, "films")
	b := newBrowser(t, c.Admin)
	b.signIn(rootKey)
	for name, message := range map[string]string{"a.mp4": "cannot play", "a.mp3": "cannot play", "a.png": "cannot show"} {
		p.write(t, name, "not what its name says")
		b.open(at(p.path+"/object", "key", name))
		b.awaitText(message)
	}
}
