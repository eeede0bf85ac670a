package console

import (
	"bytes"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/cairn-storage/cairn/client"
)

func TestActions(t *testing.T) { changeEverything(t, populate(t, start(t))) }

// The command line that each form shows is run in its place. The AWS CLI takes a second or two to start.
func TestCommandsDoWhatTheirFormsDo(t *testing.T) {
	if os.Getenv("TEST_CAIRN_ALL") == "" {
		t.Skip("part of make test-all")
	}
	c := start(t)
	c.root.shell = c.shellFor(rootKey)
	changeEverything(t, populate(t, c))
}

func changeEverything(t *testing.T, w *world) {
	u := w.root
	// changes runs an action, after which a page must have, or lack, a text.
	changes := func(path string, values []string, page, text string, has bool) {
		t.Helper()
		if before := u.get(t, page).text(); strings.Contains(before, text) == has {
			require.Failf(t, "nothing to change", "%q in %s: %s", text, page, before)
		}
		u.act(t, path, values...)
		if after := u.get(t, page).text(); strings.Contains(after, text) != has {
			require.Failf(t, "no change", "%s, %q in %s: %s", path, text, page, after)
		}
	}
	adds := func(page, text, path string, values ...string) { t.Helper(); changes(path, values, page, text, true) }
	removes := func(page, text, path string, values ...string) { t.Helper(); changes(path, values, page, text, false) }

	const settings, notes = "/buckets/photos/settings", "/buckets/photos/object?key=notes.txt"
	require.Contains(t, u.see(t, notes).text(), "trip Alps 2026")
	adds(notes, "first draft", "/buckets/photos/object/restore?"+w.version)
	adds(notes, "was deleted", "/buckets/photos/object/delete?key=notes.txt")
	removes(notes, "was deleted", u.see(t, notes).link(t, "Remove the marker"))
	require.Contains(t, u.see(t, "/buckets/photos/lifecycle/preview?at=365d").text(), "transition STANDARD_IA")
	require.Contains(t, u.see(t, settings).text(), "Lag")
	u.act(t, "/buckets/photos/replication/retry")
	u.act(t, "/buckets/photos/lifecycle/run")
	adds(settings, "Deletes objects after 5 days", "/buckets/photos/lifecycle/new", "id", "it's <b>", "expire", "5", "prefix", "tmp/")
	removes(settings, "old-versions", "/buckets/photos/lifecycle/delete?id=old-versions")
	require.Contains(t, u.see(t, settings).text(), "it's <b> tmp/*")
	removes(settings, "mirror", "/buckets/photos/replication/delete?id=mirror")
	removes(settings, "*.png", "/buckets/photos/events/delete?id=thumbnails")
	adds("/buckets/photos?prefix=copies/", "2025/ sunset.png", "/buckets/photos/selection/copy?item=2025/&item=sunset.png", "to", "copies")
	adds(settings, "Suspended", "/buckets/photos/versioning", "status", "Suspended")
	const move = "/buckets/photos/selection/move?prefix=copies/&item=2025/&item=sunset.png"
	require.Empty(t, u.preview(t, move, "to", "moved").Command, "with versions, only the button can move")
	shell := u.shell
	u.shell = nil
	removes("/buckets/photos?prefix=copies/", "2025/ sunset.png", move, "to", "moved")
	u.shell = shell
	removes("/buckets/photos", "moved/", "/buckets/photos/selection/delete?prefix=moved/&item=2025/&item=sunset.png")
	removes("/buckets/photos", "2025/", "/buckets/photos/folder/delete?prefix=2025/")
	removes("/buckets/photos?versions=on", "2025/", "/buckets/photos/folder/delete?prefix=2025/", "versions", "on")
	removes("/public", "s3:::website", "/buckets/website/policy", "policy", "")
	removes("/buckets", "website", "/buckets/website/delete")
	u.put(t, "photos-copy", "contract", "", "signed")
	const contract = "/buckets/photos-copy/object?key=contract"
	adds(contract, "Governance, until 2099-01-01", "/buckets/photos-copy/object/retention?key=contract", "until", "2099-01-01")
	adds(contract, "Legal hold Yes", "/buckets/photos-copy/object/hold?key=contract", "hold", "on")

	adds(w.volume, "Size 1 TiB", w.volume+"/resize", "size", "1 tb")
	adds("/volumes", "restored", w.snapshot+"/restore", "name", "restored")
	removes(w.volume, "nightly", w.snapshot+"/delete")
	adds("/volumes", "Gone in", w.volume+"/delete")
	removes("/volumes", "Gone in", w.volume+"/undelete")
	removes("/volumes", "backup=daily", "/schedules/delete?name=nightly")

	require.Regexp(t, `shared 781 KiB.*build 586 KiB.*ann 195 KiB 2 10 GiB`, u.see(t, w.filesystem+"/usage").text())
	removes(w.filesystem+"/trash", "old.tex", w.filesystem+"/trash/restore?path=/ann/old.tex")
	u.act(t, "/buckets/home-files/object/delete?key=ann/old.tex")
	removes(w.filesystem+"/trash", "old.tex", w.filesystem+"/trash/empty")
	removes(w.filesystem+"/snapshots", "monday", w.filesystem+"/snapshots/delete?name=monday")
	adds(w.filesystem, "Daily snapshots Yes", w.filesystem+"/settings", "daily", "on", "throughput", "100")
	adds(w.filesystem+"/nfs", "Acts as root", w.filesystem+"/nfs/allow", "network", "127.0.0.1", "root", "on")
	removes(w.filesystem+"/nfs", "Acts as root", w.filesystem+"/nfs/revoke?network=127.0.0.1/32")
	u.act(t, w.filesystem+"/nfs/allow", "network", "127.0.0.1") // the export ended with its last rule
	adds(w.filesystem+"/nfs", "is not exported", w.filesystem+"/nfs/revoke")
	require.NoError(t, w.api.DeleteFilesystemBucket(t.Context(), "home", "home-files"))
	removes("/filesystems", "available", w.filesystem+"/delete")

	allow := func(action string) string {
		return `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "` + action + `", "Resource": "*"}]}`
	}
	for i := range 6 { // more than IAM keeps versions of
		action := fmt.Sprintf("s3:Get%d*", i)
		adds("/policies/policy?"+w.policy, action, "/policies/policy/edit?"+w.policy, "policy", allow(action))
	}
	adds("/access/roles/deploy", "s3.amazonaws.com", "/access/roles/deploy/trust", "policy", `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": {"Service": "s3.amazonaws.com"}, "Action": "sts:AssumeRole"}]}`)
	removes("/access/roles/deploy", "read-website", "/access/roles/deploy/detach?"+w.policy)
	removes("/policies", "read-website", "/policies/policy/delete?"+w.policy)
	removes("/access/roles", "role/deploy", "/access/roles/deploy/delete")
	const mayRead = "/explain?as=ann&action=s3:GetObject&resource=s3://photos-copy/a"
	adds(mayRead, "Allowed", "/access/groups/developers/inline", "name", "all", "policy", allow("s3:*"))
	removes(mayRead, "Allowed", "/access/users/ann/groups/leave?group=developers")
	removes("/access/users/ann", "write-photos", "/access/users/ann/inline/delete?policy=write-photos")
	removes("/access/users/ann", "Active", "/access/users/ann/keys/delete?id="+w.annKey.id)
	removes("/access/groups", "group/developers", "/access/groups/developers/delete")
	u.act(t, w.kmsKey+"/rotate")
	adds("/kms", "PendingDeletion", w.kmsKey+"/delete")
	adds("/kms", "Disabled", w.kmsKey+"/keep")
	removes("/kms", "Disabled", w.kmsKey+"/enable")
	removes("/accounts/acme", w.tenantKey.id, "/accounts/acme/keys/delete?id="+w.tenantKey.id)
	removes("/accounts", w.accountID(t, "acme"), "/accounts/acme/delete")

	if _, err := exec.LookPath("aws"); err == nil { // the example of the empty page works
		w.shellFor(rootKey)(t, all(u.see(t, "/alarms").root, "code")[0].FirstChild.Data)
		require.Contains(t, u.see(t, "/alarms").text(), "Maximum of BucketSizeBytes > 1e+12")
	}
	adds("/operations/metadata?name=photos", "2026/", "/operations/metadata/split", "name", "photos", "key", "2026/")
	u.act(t, "/operations/metadata/move?name=photos&key=2026/", "group", "2")
	u.act(t, "/operations/scrub")
	u.act(t, "/operations/upgrade/finalize")
	u.act(t, "/operations/apply")
}

func TestTenantUsesTheAWSAPIs(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/account", "name", "acme")
	u := signIn(t, c.Admin, c.root.newKey(t, "/accounts/acme/keys/new"))
	require.Equal(t, "/buckets", u.see(t, "/").Request.URL.Path)

	u.act(t, "/new/volume", "name", "<db>", "size", "1", "encrypted", "on")
	volume := u.see(t, "/volumes").link(t, "<db>")
	u.act(t, volume+"/resize", "size", "2")
	u.act(t, volume+"/snapshot", "name", "first")
	u.act(t, volume+"/clone", "name", "clone")
	u.act(t, u.see(t, volume).link(t, "Restore first"), "name", "restored")
	u.act(t, volume+"/delete")
	require.Regexp(t, `clone vol-\w+ available 2 GiB.*restored vol-\w+ available 2 GiB.*deleted volumes first`, u.see(t, "/volumes").text())
	u.act(t, u.see(t, "/volumes").link(t, "Delete first"))

	u.act(t, "/new/filesystem", "name", "shared")
	filesystem := u.see(t, "/filesystems").link(t, "shared")
	require.Contains(t, u.see(t, filesystem).text(), "cairn mount shared /mnt/shared")
	require.Contains(t, c.root.see(t, filesystem).text(), "Only users of the account acme")
	u.act(t, filesystem+"/delete")

	u.act(t, "/new/bucket", "name", "reports")
	u.newKey(t, "/new/user", "name", "ann", "access", "read", "bucket", "reports")
	require.Contains(t, u.see(t, "/explain?as=ann&action=s3:GetObject&resource=s3://reports/a").text(), "Allowed")
	require.Contains(t, u.see(t, "/explain?as=ann&action=s3:PutObject&resource=s3://reports/a").text(), "Denied")
	require.Contains(t, u.see(t, "/public").text(), "None, among 1 bucket.")
	require.Regexp(t, `CreateUser.*cairn-console.*CreateBucket`, u.see(t, "/audit").text())
}

func TestAwkwardKeys(t *testing.T) {
	c := start(t, oneNode...)
	u := c.root
	u.act(t, "/new/bucket", "name", "bucket", "versioning", "on")
	for _, name := range awkwardKeys {
		key := name + "//" + name
		u.put(t, "bucket", key, "", "old")
		u.put(t, "bucket", key, "", "new")
		// Only links lead there, as for a person.
		p := u.see(t, "/buckets/bucket")
		for range 3 {
			href, _ := attribute(all(p.find("span", "class", "entry"), "a")[0], "href")
			p = u.see(t, href)
			require.Len(t, all(p.root, "img"), 1, "only the logo")
			require.NotRegexp(t, "[\x01\x7f\u202e]", p.body)
		}
		u.act(t, p.link(t, "Restore"))
		require.Equal(t, "old", u.see(t, p.link(t, "Download")).body, "%q", key)

		address := textOf(u.submit(t, p.link(t, "Share")).find("code"))
		require.Equal(t, "old", newUser("").see(t, address).body, "%q", key)

		// The command line names exactly this key.
		command := u.preview(t, p.link(t, "Delete")).Command
		c.shellFor(rootKey)(t, fmt.Sprintf(`aws() { local last="${*: -1}"; printf %%s "${last#--key=}" | od -An -v -tx1 | tr -d ' \n' | grep -qx %x; }; %s`, key, command))

		u.act(t, "/buckets/bucket/folder/delete", "versions", "on")
		require.Contains(t, u.see(t, "/buckets/bucket?versions=on").text(), "Nothing is here yet")
	}
}

func TestBadInputLosesNothing(t *testing.T) {
	u := start(t, oneNode...).root
	u.act(t, "/new/bucket", "name", "bucket")
	u.put(t, "bucket", "key", "", "content")
	for _, c := range []struct{ path, field, value, problem string }{
		{"/new/bucket", "name", "Capital", "not valid"},
		{"/new/bucket", "name", "bucket/key", "slash"},
		{"/new/bucket", "name", "  ", "Name: this is required"},
		{"/new/volume", "size", "1.5 GiB", "whole GiB"},
		{"/new/volume", "size", "huge", "Size: "},
		{"/buckets/bucket/policy", "policy", `{"Statement": [{"Efect": "Allow"}]}`, "Efect"},
		{"/buckets/bucket/object/share?key=key", "life", "8d", "from 1s to 7d"},
		{"/buckets/bucket/object/share?key=key", "endpoint", "javascript:alert(1)", "such as https://"},
		{"/buckets/bucket/object/delete?key=key", "confirm", "yes", "To confirm, type key"},
		{"/buckets/bucket/delete", "confirm", "bucket", "not empty"},
	} {
		p := u.submit(t, c.path, c.field, c.value)
		require.Contains(t, []int{http.StatusBadRequest, http.StatusConflict}, p.StatusCode, c.path)
		require.Contains(t, textOf(p.find("div", "role", "alert")), c.problem)
		if c.field != "confirm" {
			require.Equal(t, c.value, p.values().Get(c.field), "the form keeps it")
		}
	}
	require.Contains(t, u.preview(t, "/new/policy", "policy", "{").Problem, "Policy: ")
	u.preview(t, "/buckets/bucket/object/delete?key=key")
	require.Equal(t, "content", u.see(t, "/buckets/bucket/download?key=key").body)
	for _, path := range []string{"/buckets/missing", "/buckets/bucket/object", "/volumes/missing", "/filesystems/missing", "/nodes/missing", "/access/cats", "/access/users/missing", "/buckets/bucket/download?key=missing"} {
		require.Contains(t, []int{http.StatusBadRequest, http.StatusNotFound}, u.get(t, path).StatusCode, path)
	}
}

func TestLongListsAndLongWork(t *testing.T) {
	u := start(t, oneNode...).root
	u.act(t, "/new/bucket", "name", "bucket")
	var puts errgroup.Group
	puts.SetLimit(32)
	for i := range 1010 {
		puts.Go(func() error { u.put(t, "bucket", fmt.Sprintf("logs/%04d", i), "", ""); return nil })
	}
	require.NoError(t, puts.Wait())
	for _, versions := range []string{"", "&versions=on"} {
		second := u.see(t, u.see(t, "/buckets/bucket?prefix=logs/"+versions).link(t, "Next page"))
		require.Equal(t, "0100", textOf(second.find("span", "class", "entry")))
	}
	require.Len(t, all(u.see(t, "/buckets/bucket?folder=logs%252F&search=100").root, "span", "class", "entry"), 10)

	const path = "/buckets/bucket/folder/delete?prefix=logs/"
	p := u.submit(t, path)
	require.NotNil(t, p.find("form", "data-continue"))
	require.Contains(t, p.text(), "Deleted 1,000 objects so far")
	require.Regexp(t, "Deleted everything.*Nothing is here yet", u.post(t, path, p.values()).text())
}

func TestTransfers(t *testing.T) {
	c := start(t, oneNode...)
	u := c.root
	u.act(t, "/new/bucket", "name", "bucket")
	content := strings.Repeat("0123456789", 4<<20)
	u.put(t, "bucket", "large", "", content)
	const path = "/buckets/bucket/download?key=large"

	part := u.do(t, http.MethodGet, path, nil, "Range", "bytes=3-5")
	require.Equal(t, []any{http.StatusPartialContent, "345"}, []any{part.StatusCode, part.body})
	require.Equal(t, "345", u.do(t, http.MethodGet, path, nil, "Range", "bytes=3-5", "If-Range", part.Header.Get("ETag")).body)
	require.Len(t, u.do(t, http.MethodGet, path, nil, "Range", "bytes=3-5", "If-Range", `"of another object"`).body, len(content))

	// An upload that breaks off stores nothing.
	r, err := http.NewRequest(http.MethodPut, c.Admin+"/buckets/bucket/upload?key=broken", io.LimitReader(strings.NewReader(content), 1<<20))
	require.NoError(t, err)
	r.ContentLength = 2 << 20
	_, err = u.http.Do(r)
	require.Error(t, err)
	require.Equal(t, http.StatusNotFound, u.get(t, "/buckets/bucket/download?key=broken").StatusCode)

	// The reason for a refusal reaches a browser that is still sending.
	_, err = c.api.UpdateQuota(t.Context(), "root", client.QuotaUpdate{Bytes: new(int64(1))})
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		return strings.Contains(u.do(t, http.MethodPut, "/buckets/bucket/upload?key=more", strings.NewReader(content[:16<<20])).body, "quota")
	}, time.Minute, 100*time.Millisecond)

	// A download that nobody reads does not keep the node from stopping, and does not pass for whole.
	resp, err := u.http.Get(c.Admin + path)
	require.NoError(t, err)
	defer resp.Body.Close()
	began := time.Now()
	c.stop()
	require.Less(t, time.Since(began), 25*time.Second)
	_, err = io.Copy(io.Discard, resp.Body)
	require.Error(t, err)
}

func TestTraceCommand(t *testing.T) {
	c := start(t, oneNode...)
	c.root.act(t, "/new/bucket", "name", "bucket")
	var out bytes.Buffer
	trace := exec.Command(c.binary, "trace", "--admin", c.Admin, "--errors", "--match", "bucket/", "--count", "2")
	trace.Stdout = &out
	require.NoError(t, trace.Start())
	ended := make(chan error, 1)
	go func() { ended <- trace.Wait() }()
	for i := 0; len(ended) == 0; i++ {
		require.Less(t, i, 1000, "the trace shows nothing")
		c.root.put(t, "bucket", "stored", "", "")
		c.root.get(t, fmt.Sprint("/buckets/bucket/download?key=%1B", i))
		time.Sleep(50 * time.Millisecond)
	}
	require.NoError(t, <-ended)
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	require.Len(t, lines, 2)
	require.Regexp(t, `dev 404 .* root s3:GetObject "bucket/\\x1b\d+" "NoSuchKey"$`, lines[0])
	require.NotEqual(t, lines[0], lines[1])
}
