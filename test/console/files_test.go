package console

import (
	"archive/zip"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// place is the path of a bucket's or a filesystem's browser, as one user sees it.
type place struct {
	*user
	path string
}

func (p place) write(t *testing.T, key, content string) {
	t.Helper()
	r := p.do(t, http.MethodPut, at(p.path+"/upload", "key", key), strings.NewReader(content))
	require.Equal(t, http.StatusOK, r.StatusCode, r.body)
}

func (p place) fill(t *testing.T, folder string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		p.write(t, folder+name, content)
	}
}

// files returns the contents of all files below a folder.
func (p place) files(t *testing.T, folder string) map[string]string {
	t.Helper()
	return unzip(t, p.see(t, at(p.path+"/zip", "prefix", folder)).body)
}

// on returns the URL of an action on entries of a folder.
func (p place) on(action, folder string, names ...string) string {
	pairs := []string{"prefix", folder}
	for _, name := range names {
		pairs = append(pairs, "item", url.QueryEscape(name))
	}
	return at(p.path+"/selection/"+action, pairs...)
}

func unzip(t *testing.T, content string) map[string]string {
	t.Helper()
	archive, err := zip.NewReader(strings.NewReader(content), int64(len(content)))
	require.NoError(t, err)
	files := map[string]string{}
	for _, f := range archive.File {
		r, err := f.Open()
		require.NoError(t, err)
		data, err := io.ReadAll(r)
		require.NoError(t, err)
		if !f.Mode().IsDir() {
			files[f.Name] = string(data)
		}
	}
	return files
}

// refuses submits a form that must fail with a text.
func (u *user) refuses(t *testing.T, problem, path string, pairs ...string) {
	t.Helper()
	p := u.submit(t, path, pairs...)
	if assert.Contains(t, []int{400, 403, 404, 409}, p.StatusCode, "%s: %s", path, p.text()) {
		assert.Regexp(t, problem, textOf(p.find("div", "role", "alert")), path)
	}
}

func (u *user) newFilesystem(t *testing.T, name string, pairs ...string) place {
	u.act(t, "/new/filesystem", append(pairs, "name", name)...)
	return place{u, u.see(t, "/filesystems").link(t, name) + "/files"}
}

// userWith creates a user with the statements of a policy, and signs in.
func (u *user) userWith(t *testing.T, name string, statements ...string) *user {
	return signIn(t, u.base, u.keyWith(t, name, statements...))
}

func (u *user) keyWith(t *testing.T, name string, statements ...string) key {
	k := u.newKey(t, "/new/user", "name", name)
	u.act(t, "/access/users/"+name+"/inline", "name", "own", "policy", `{"Version": "2012-10-17", "Statement": [`+strings.Join(statements, ",")+`]}`)
	return k
}

func statement(effect, resource string, actions ...string) string {
	return fmt.Sprintf(`{"Effect": %q, "Resource": %q, "Action": ["%s"]}`, effect, resource, strings.Join(actions, `","`))
}

func (c *cluster) sdk() *s3.Client { return c.sdkFor(rootKey) }

func (c *cluster) sdkFor(k key) *s3.Client {
	return s3.New(s3.Options{BaseEndpoint: &c.S3, Region: "us-east-1", UsePathStyle: true, Credentials: aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
		return aws.Credentials{AccessKeyID: k.id, SecretAccessKey: k.secret}, nil
	})})
}

func TestSelectionsLoseNothing(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/bucket", "name", "plain")
	c.root.act(t, "/new/bucket", "name", "versioned", "lock", "on")
	c.root.newFilesystem(t, "behind")
	require.NoError(t, failure(c.api.CreateFilesystemBucket(t.Context(), "behind", client.CreateFilesystemBucketRequest{Bucket: "exposed", Path: "/"})))
	plain := place{c.root, "/buckets/plain"}
	versioned := place{c.root, "/buckets/versioned"}
	for name, p := range map[string]place{"plain": plain, "versioned": versioned, "filesystem": c.root.newFilesystem(t, "home", "encrypted", "on")} {
		t.Run(name, func(t *testing.T) {
			files := map[string]string{"a": "1", "ab": "2", "z": "3", "d/z": "4", "d/d/d/x": "5", "e/y": "6"}
			p.act(t, at(p.path+"/folder/new", "prefix", "t/"), "name", "d")
			p.fill(t, "t/", files)
			p.refuses(t, "Nothing was changed.*already exists", p.on("move", "t/", "a", "z"), "to", "t/d")
			p.refuses(t, "already exists", p.on("copy", "t/", "a", "z"), "to", "/t/d/")
			p.refuses(t, "already exists", p.on("rename", "t/", "a"), "name", "z")
			p.refuses(t, "already exists", p.on("rename", "t/", "d/"), "name", "e")
			p.refuses(t, "already exists", at(p.path+"/folder/new", "prefix", "t/"), "name", "e")
			p.refuses(t, "itself", p.on("move", "t/", "a"))
			p.refuses(t, "itself", p.on("copy", "t/", "d/"), "to", "t/d/below")
			p.refuses(t, "itself|already exists", p.on("move", "t/d/", "d/"), "to", "t")
			p.refuses(t, "from the top", p.on("move", "t/", "a"), "to", "../up")
			for _, names := range [][]string{nil, {""}, {"d/z"}} {
				require.Equal(t, http.StatusBadRequest, p.post(t, p.on("delete", "t/", names...), url.Values{"confirm": {"delete"}}).StatusCode)
			}
			require.Equal(t, files, p.files(t, "t/"))

			p.act(t, p.on("rename", "t/", "d/"), "name", "new")
			p.act(t, p.on("delete", "t/", "a", "e/"))
			require.Equal(t, map[string]string{"ab": "2", "z": "3", "new/z": "4", "new/d/d/x": "5"}, p.files(t, "t/"))
			require.NotContains(t, p.see(t, at(p.path, "prefix", "t/")).text(), " d/")

			names := slices.DeleteFunc(slices.Clone(awkwardKeys), func(name string) bool { return name == ".." })
			for _, name := range names {
				p.write(t, "awkward/"+name, name)
			}
			before := p.files(t, "awkward/")
			require.Len(t, before, len(names))
			require.Contains(t, p.post(t, p.on("move", "awkward/"), p.see(t, p.on("move", "awkward/", names...)).values("to", "moved")).text(), "Moved 8")
			require.Equal(t, before, p.files(t, "moved/"))
		})
	}
	t.Run("skip and replace", func(t *testing.T) {
		plain.fill(t, "s/", map[string]string{"both": "new", "one": "1"})
		versioned.write(t, "s/both", "old")
		plain.act(t, plain.path+"/object/tags?key=s/one", "tags", "colour = red")
		plain.refuses(t, "choose one", plain.on("move", "", "s/"), "bucket", "versioned", "taken", "replace")
		plain.refuses(t, "Nothing was changed.*does not exist", plain.on("move", "", "s/"), "bucket", "missing")
		require.Contains(t, plain.submit(t, plain.on("move", "", "s/"), "bucket", "versioned", "taken", "skip").text(), "Moved 1 object. Skipped 1")
		require.Equal(t, map[string]string{"both": "new"}, plain.files(t, "s/"))
		require.Equal(t, map[string]string{"both": "old", "one": "1"}, versioned.files(t, "s/"))
		require.Contains(t, versioned.see(t, versioned.path+"/object?key=s/one").text(), "colour red")
		plain.act(t, plain.on("copy", "", "s/"), "bucket", "s3://versioned", "taken", "replace")
		require.Equal(t, "new", versioned.files(t, "s/")["both"])
	})
	t.Run("one protected object stops all", func(t *testing.T) {
		files := map[string]string{"a": "1", "z": "2"}
		versioned.fill(t, "p/", files)
		versioned.act(t, versioned.path+"/object/hold?key=p/z", "hold", "on")
		versioned.refuses(t, "Nothing was changed.*legal hold", versioned.path+"/folder/delete?prefix=p/", "versions", "on")
		versioned.refuses(t, "Nothing was changed.*legal hold", versioned.on("rename", "", "p/"), "name", "q")
		versioned.refuses(t, "Nothing was changed.*filesystem", versioned.on("copy", "", "s/"), "bucket", "exposed")
		versioned.act(t, versioned.path+"/policy", "policy", `{"Statement": [{"Effect": "Deny", "Principal": "*", "Action": "s3:DeleteObject", "Resource": "arn:aws:s3:::versioned/p/z"}]}`)
		versioned.refuses(t, "Nothing was changed.*Why was this denied", versioned.on("delete", "", "p/"))
		versioned.refuses(t, "Nothing was changed", versioned.on("move", "", "p/"), "to", "elsewhere")
		require.Equal(t, files, versioned.files(t, "p/"))
	})
	t.Run("an exposed directory copies, but does not move", func(t *testing.T) {
		p := place{c.root, "/buckets/exposed"}
		p.fill(t, "t/", map[string]string{"a": "1", "d/b": "2"})
		p.refuses(t, "owner, mode and links", p.on("rename", "t/", "a"), "name", "c")
		p.act(t, p.on("copy", "t/", "a"), "to", "t/d")
		p.refuses(t, "already exists", p.on("copy", "t/", "a"), "to", "t/d")
		p.act(t, p.on("delete", "t/", "a"))
		require.Equal(t, map[string]string{"d/a": "1", "d/b": "2"}, p.files(t, "t/"))
	})
	t.Run("a zip breaks off visibly", func(t *testing.T) {
		plain.fill(t, "zip/", map[string]string{"a": strings.Repeat("x", 64<<20), "b": "gone"}) // more than sockets buffer
		resp, err := plain.http.Get(c.Admin + plain.path + "/zip?prefix=zip/")
		require.NoError(t, err)
		defer resp.Body.Close()
		plain.act(t, plain.on("delete", "zip/", "b"))
		content, err := io.ReadAll(resp.Body)
		require.Error(t, err)
		require.Error(t, failure(zip.NewReader(bytes.NewReader(content), int64(len(content)))))
	})
}

func TestOwnersRoutesKeepTheOperatorsLimits(t *testing.T) {
	c := start(t, oneNode...)
	home := strings.TrimSuffix(c.root.newFilesystem(t, "home").path, "/files")
	barred := place{user: c.root.userWith(t, "barred", statement("Allow", "*", "*"), statement("Deny", "*", "cairn:Administer"))}
	barred.refuses(t, "cairn:Administer", home+"/snapshots/new", "name", "monday")
	host := place{user: c.root.userWith(t, "host", statement("Allow", "*", "elasticfilesystem:Describe*", "elasticfilesystem:Client*"))}
	host.refuses(t, "UpdateFileSystem", home+"/trash/empty")

	c.root.act(t, "/new/account", "name", "acme")
	tenant := signIn(t, c.Admin, c.root.newKey(t, "/accounts/acme/keys/new")).newFilesystem(t, "theirs")
	require.NoError(t, failure(c.api.UpdateQuota(t.Context(), "acme", client.QuotaUpdate{FileBytes: new(int64(1 << 30))})))
	tenant.refuses(t, "quota", strings.TrimSuffix(tenant.path, "files")+"snapshots/new", "name", "monday")
}

func TestFilesFollowThePolicies(t *testing.T) {
	c := start(t, append([]string{"--trusted-proxies", "127.0.0.1"}, oneNode...)...)
	c.root.act(t, "/new/account", "name", "acme")
	owner := signIn(t, c.Admin, c.root.newKey(t, "/accounts/acme/keys/new")).newFilesystem(t, "home")
	filesystem := strings.TrimSuffix(owner.path, "/files")
	files := map[string]string{"d/a": "0123456789"}
	owner.fill(t, "", files)
	owner.act(t, filesystem+"/snapshots/new", "name", "monday")
	require.Equal(t, "345", owner.do(t, http.MethodGet, owner.path+"/download?key=d/a", nil, "Range", "bytes=3-5").body)

	const efs = "elasticfilesystem:"
	for name, action := range map[string]string{"reader": "ClientRootAccess", "nobody": "ClientWrite"} {
		p := place{owner.userWith(t, name, statement("Allow", "*", efs+"Describe*", efs+"ClientMount", efs+action)), owner.path}
		require.Equal(t, files, p.files(t, ""))
		require.NotRegexp(t, "Upload|Delete|Rename", p.see(t, p.path+"?prefix=d/").text())
		p.refuses(t, "Nothing was changed", p.on("delete", "", "d/"))
		p.refuses(t, "Nothing was changed", p.on("rename", "d/", "a"), "name", "b")
		p.refuses(t, "Nothing was changed", p.on("restore", ".snapshots/monday/", "d/"), "where", "beside")
		p.refuses(t, "not authorized", filesystem+"/snapshots/delete?name=monday")
		for _, key := range []string{"d/a", "d/new"} {
			require.Equal(t, http.StatusForbidden, p.do(t, http.MethodPut, p.path+"/upload?key="+key, strings.NewReader("x")).StatusCode)
		}
	}
	k := owner.keyWith(t, "office", `{"Effect": "Allow", "Action": "*", "Resource": "*", "Condition": {"IpAddress": {"aws:SourceIp": "10.0.0.0/8"}}}`)
	for from, want := range map[viaProxy]string{"10.1.1.1": "0123456789", "192.0.2.7": "not authorized"} {
		office := newUser(c.Admin)
		office.http.Transport = from
		office.post(t, "/login", url.Values{"key": {k.id}, "secret": {k.secret}})
		require.Contains(t, office.get(t, owner.path+"/download?key=d/a").body, want)
	}
	barred := owner.userWith(t, "barred", statement("Allow", "*", "*"), statement("Deny", "*", "cairn:*"))
	require.Contains(t, barred.see(t, filesystem).text(), "Hidden by a policy")
	require.Equal(t, http.StatusForbidden, barred.get(t, filesystem+"/trash").StatusCode)

	for _, key := range []string{"", "d", "d/", "../a", "d/a/b", ".snapshots", ".snapshots/monday/new"} {
		require.Contains(t, []int{400, 403}, owner.do(t, http.MethodPut, at(owner.path+"/upload", "key", key), strings.NewReader("x")).StatusCode, key)
	}
	var begun struct{ Upload string }
	require.NoError(t, json.Unmarshal([]byte(owner.post(t, owner.path+"/upload?key=d/a", nil).body), &begun))
	upload := owner.path + "/upload?key=d/a&upload=" + begun.Upload
	require.Contains(t, owner.do(t, http.MethodPut, upload+"&offset=5", strings.NewReader("x")).body, "is missing")
	require.Contains(t, owner.post(t, upload+"&size=6", nil).body, "is missing")
	require.Equal(t, http.StatusOK, owner.do(t, http.MethodDelete, upload, nil).StatusCode)
	require.Equal(t, files, owner.files(t, ""))

	c.root.act(t, filesystem+"/limit?path=/d", "bytes", "1 MiB")
	require.Contains(t, owner.do(t, http.MethodPut, owner.path+"/upload?key=d/a", strings.NewReader(strings.Repeat("x", 4<<20))).body, "quota")
	require.Equal(t, files, owner.files(t, ""))
	owner.act(t, filesystem+"/delete") // no session is left
}
