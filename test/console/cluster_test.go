package console

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"image"
	"image/color"
	"image/png"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
	"github.com/cairn-storage/cairn/client"
)

var buildDir string

var binary = sync.OnceValues(func() (string, error) { return testproc.Build(context.Background(), buildDir) })

func TestMain(m *testing.M) {
	buildDir, _ = os.MkdirTemp("", "console-test-")
	code := m.Run()
	os.RemoveAll(buildDir)
	os.Exit(code)
}

var rootKey = key{"AKIAROOTOFTHETEST", "the-secret-of-the-root-account-in-the-test"}

// cluster is a running `cairn dev`.
type cluster struct {
	Admin, S3, Console, Dir string

	binary string
	api    *client.Client
	root   *user
	stop   func()
}

func start(t *testing.T, flags ...string) *cluster {
	return startIn(t, t.TempDir(), flags...)
}

func startIn(t *testing.T, dir string, flags ...string) *cluster {
	path, err := binary()
	require.NoError(t, err)
	const anyPort = "127.0.0.1:0"
	cmd := exec.Command(path, append([]string{"dev", "--json", "--dir", dir, "--s3", anyPort, "--admin", anyPort, "--nbd", anyPort, "--files", anyPort, "--egress-allow", "127.0.0.1"}, flags...)...)
	cmd.Env, cmd.Stderr = []string{"CAIRN_ROOT_ACCESS_KEY=" + rootKey.id, "CAIRN_ROOT_SECRET_KEY=" + rootKey.secret}, os.Stderr
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, testproc.Spawn(cmd))
	c := &cluster{binary: path, stop: sync.OnceFunc(func() {
		require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
		require.NoError(t, cmd.Wait())
	})}
	t.Cleanup(c.stop)
	require.NoError(t, json.NewDecoder(out).Decode(c))
	c.api, err = client.New(client.Config{Address: c.Admin})
	require.NoError(t, err)
	c.root = signIn(t, c.Admin, rootKey)
	return c
}

var oneNode = []string{"--zones", "1", "--nodes", "1"}

// shellFor runs command lines as a user with the key would.
func (c *cluster) shellFor(k key) func(*testing.T, string) {
	return func(t *testing.T, command string) {
		t.Helper()
		// Only the command says where the cluster is. One that does not must fail, and not reach Amazon.
		cmd := exec.Command("bash", "-ec", `aws() { [ "$1 $2" = "--endpoint-url `+c.S3+`" ] && command aws "$@"; }`+"\n"+command)
		cmd.Dir = t.TempDir()
		cmd.Env = []string{
			"PATH=" + filepath.Dir(c.binary) + ":" + os.Getenv("PATH"), "HOME=" + cmd.Dir, "LANG=C.UTF-8", "CAIRN_ADMIN=" + c.Admin, "AWS_EC2_METADATA_DISABLED=true",
			"AWS_ACCESS_KEY_ID=" + k.id, "AWS_SECRET_ACCESS_KEY=" + k.secret,
		}
		out, err := cmd.CombinedOutput()
		require.NoError(t, err, "%s\n%s", command, out)
	}
}

// awkwardKeys must stay text, and stay the same, wherever they appear.
var awkwardKeys = []string{
	`<img src=x onerror="alert(1)">.txt`, `"quoted" & 'single' $(id) ` + "`id`", "line\nbreak\r\x01\x7f", "right\u202etxt.exe",
	"a+b %41?#=;.txt", "..", " ", "-dash", "日本語🙂.txt",
}

// world is a cluster with one of everything.
type world struct {
	*cluster
	tenant, auditor    *user
	tenantKey          key
	volume, snapshot   string // their paths
	filesystem, kmsKey string
	version, policy    string
	annKey             key
}

func sunset() string {
	picture := image.NewRGBA(image.Rect(0, 0, 480, 240))
	for y := range 240 {
		for x := range 480 {
			picture.Set(x, y, color.RGBA{uint8(60 + y*3/4), uint8(90 + y/3), uint8(200 - y/2), 255})
			if y > 110+max(x-300, 300-x)/2 {
				picture.Set(x, y, color.RGBA{30, 50, 60, 255})
			}
		}
	}
	var b bytes.Buffer
	_ = png.Encode(&b, picture)
	return b.String()
}

// replicationRole creates a role for replication in the user's account, and returns its ARN.
func (u *user) replicationRole(t *testing.T, accountID string) string {
	const trust = `{"Statement": {"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "s3.amazonaws.com"}}}`
	u.act(t, "/new/role", "name", "replication", "policy", trust)
	u.act(t, "/access/roles/replication/attach", "arn", "arn:aws:iam::aws:policy/AmazonS3FullAccess")
	return "arn:aws:iam::" + accountID + ":role/replication"
}

// populate makes everything through the console's own forms.
func populate(t *testing.T, c *cluster) *world {
	w, u := &world{cluster: c}, c.root
	hook := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	t.Cleanup(hook.Close)
	_, err := c.api.CreateTarget(t.Context(), "", client.CreateTargetRequest{Name: "thumbnails", Kind: "webhook", URL: hook.URL})
	require.NoError(t, err)

	u.act(t, "/new/bucket", "name", "photos", "versioning", "on")
	u.act(t, "/new/bucket", "name", "photos-copy", "lock", "on")
	u.act(t, "/new/bucket", "name", "website")
	u.act(t, "/buckets/photos/lifecycle/new", "id", "old-versions", "old", "30", "move", "90")
	u.act(t, "/buckets/photos/replication/new", "id", "mirror", "destination", "photos-copy", "prefix", "2026/", "role", u.replicationRole(t, c.accountID(t, "root")))
	u.act(t, "/buckets/photos/events/new", "id", "thumbnails", "target", "thumbnails", "suffix", ".png")
	u.act(t, "/buckets/website/public-access", "policy", "", "restrict", "")
	u.act(t, "/buckets/website/policy", "policy", `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::website/*"}]}`)
	u.act(t, "/buckets/photos/folder/new", "name", "inbox")
	for i, name := range []string{"2025/summer/lake.raw", "2026/alps/ridge.raw", "2026/alps/summit.raw", "catalog.db"} {
		u.put(t, "photos", name, "", strings.Repeat("\x00\x01", (3+2*i)<<19))
	}
	u.put(t, "photos", "sunset.png", "image/png", sunset())
	u.put(t, "photos", "notes.txt", "text/plain", "first draft\n")
	u.put(t, "photos", "notes.txt", "text/plain", "Trip to the Alps\n\n<script>alert(1)</script>\n")
	for _, name := range awkwardKeys {
		u.put(t, "photos", "awkward/"+name, "text/html", "content of "+name)
	}
	u.act(t, at("/buckets/photos/object/tags", "key", "notes.txt"), "tags", "trip = Alps 2026\r\nstate=draft")
	w.version = strings.SplitN(u.see(t, at("/buckets/photos/object", "key", "notes.txt")).link(t, "Restore"), "?", 2)[1]

	u.act(t, "/new/volume", "name", "postgres", "size", "100", "tag", "backup=yes")
	w.volume = u.see(t, "/volumes").link(t, "postgres")
	u.act(t, w.volume+"/snapshot", "name", "nightly")
	u.act(t, w.volume+"/snapshot", "name", "before-upgrade")
	u.act(t, w.volume+"/clone", "name", "staging")
	u.act(t, "/new/schedule", "name", "nightly", "tag", "backup=daily")
	w.snapshot = strings.TrimSuffix(u.see(t, w.volume).link(t, "Restore nightly"), "/restore")

	u.act(t, "/new/filesystem", "name", "home")
	w.filesystem = u.see(t, "/filesystems").link(t, "home")
	u.act(t, w.filesystem+"/settings", "trash", "7")
	_, err = c.api.CreateFilesystemBucket(t.Context(), "home", client.CreateFilesystemBucketRequest{Bucket: "home-files", Path: "/"})
	require.NoError(t, err)
	for i, name := range []string{"ann/thesis.tex", "ann/old.tex", "build/cache/objects", "shared/<b>plan.txt"} {
		u.put(t, "home-files", name, "", strings.Repeat("x", (i+1)*200_000))
	}
	u.act(t, at("/buckets/home-files/object/delete", "key", "ann/old.tex"))
	u.act(t, at(w.filesystem+"/limit", "path", "/ann"), "bytes", "10 GiB")
	u.act(t, w.filesystem+"/snapshots/new", "name", "monday")

	w.annKey = u.newKey(t, "/new/user", "name", "ann", "access", "write", "bucket", "photos")
	u.act(t, "/new/group", "name", "developers")
	u.act(t, "/access/users/ann/groups/join", "group", "developers")
	u.act(t, "/new/role", "name", "deploy")
	u.act(t, "/new/policy", "name", "read-website", "policy", `{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::website/*"}]}`)
	w.policy = strings.SplitN(u.see(t, "/policies").link(t, "read-website"), "?", 2)[1]
	u.act(t, "/access/roles/deploy/attach", "arn", fmt.Sprintf("arn:aws:iam::%s:policy/read-website", c.accountID(t, "root")))
	u.act(t, "/new/kms-key", "alias", "backups")
	w.kmsKey = strings.TrimSuffix(u.see(t, "/kms").link(t, "Rotate backups"), "/rotate")
	w.auditor = signIn(t, c.Admin, u.newKey(t, "/new/user", "name", "auditor", "access", "ReadOnlyAccess"))
	u.act(t, "/access/users/auditor/attach", "arn", "arn:aws:iam::aws:policy/CairnReadOnlyAccess")

	u.act(t, "/new/account", "name", "acme")
	u.act(t, "/accounts/acme/quota", "bytes", "10 GiB", "volumes", "5")
	w.tenantKey = u.newKey(t, "/accounts/acme/keys/new")
	w.tenant = signIn(t, c.Admin, w.tenantKey)
	return w
}

func (c *cluster) accountID(t *testing.T, name string) string {
	accounts, err := c.api.ListAccounts(t.Context())
	require.NoError(t, err)
	for _, a := range accounts {
		if a.Name == name {
			return a.AccountID
		}
	}
	require.Fail(t, "no account "+name)
	return ""
}

// example returns a URL of a route that names what the root account has.
func (w *world) example(pattern string) string {
	path := strings.NewReplacer(
		"{$}", "", "{node}", "a1", "{point}", "20300101-000000-000", "{bucket}", "photos", "/volumes/{volume}", w.volume, "/snapshots/{snapshot}", w.snapshot, "/filesystems/{fs}", w.filesystem,
		"/kms/{key}", w.kmsKey, "{change}", "delete", "{account}", "acme", "roles/{name}", "roles/deploy", "{kind}", "users", "{name}", "ann",
	).Replace(pattern)
	for _, e := range [][2]string{
		{"/files/selection/restore", "prefix=.snapshots/monday/&item=build/"}, {"/files/selection/", "item=build/"}, {"/files/folder/", "prefix=ann/"},
		{"/files/file", "key=build/cache/objects"}, {"/files/download", "key=build/cache/objects"}, {"/selection/", "item=notes.txt"}, {"{bucket}/zip", "item=2025/"}, {"/zip", "item=build/"},
		{"{point}/restore", "kind=bucket&name=photos"},
		{"/what-if", "without=b"}, {"/object/restore", w.version}, {"/object", "key=notes.txt"}, {"/download", "key=notes.txt"}, {"/upload", "key=new.txt"},
		{"/folder/", "prefix=2026/"}, {"/lifecycle/delete", "id=old-versions"}, {"/lifecycle/preview", "at=365d"}, {"/replication/delete", "id=mirror"}, {"/events/delete", "id=thumbnails"},
		{"/schedules/", "name=nightly"}, {"{fs}/snapshots/delete", "name=monday"}, {"/trash/restore", "path=/ann/old.tex"}, {"/policies/policy", w.policy},
		{"/detach", "arn=arn:aws:iam::aws:policy/ReadOnlyAccess"}, {"/inline", "policy=write-photos"}, {"/groups/leave", "group=developers"},
		{"{name}/keys/", "id=" + w.annKey.id}, {"{account}/keys/delete", "id=" + w.tenantKey.id}, {"/metadata/move", "name=photos"},
		{"/explain", "as=ann&action=s3:GetObject&resource=s3://photos-copy/cat.jpg"},
	} {
		if strings.Contains(pattern, e[0]) {
			return path + "?" + e[1]
		}
	}
	return path
}
