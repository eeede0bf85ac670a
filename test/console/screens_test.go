package console

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/server/console"
)

var (
	screenshots = flag.String("screenshots", "", "directory in which the tests save their screens")
	only        = flag.String("screens", "", "regular expression that selects the screens of TestScreens by name")
)

// visit checks a screen in each look, and saves it if that is asked for.
func (b *browser) visit(name, path string, looks ...look) {
	if !regexp.MustCompile(*only).MatchString(name) {
		return
	}
	b.open(path)
	b.checkIn(name, looks...)
}

// inspect checks the page as it is, and leaves it wide.
func (b *browser) inspect(name string) {
	if *screenshots != "" {
		b.checkIn(name, narrow)
	}
	b.checkIn(name, wide)
}

func (b *browser) checkIn(name string, looks ...look) {
	for _, l := range looks {
		b.look(l)
		b.check(name + ", " + l.name)
		if *screenshots != "" {
			require.NoError(b.t, os.WriteFile(filepath.Join(*screenshots, name+"-"+l.name+".png"), run(b, chromedp.FullScreenshot(100)), 0o644))
		}
	}
}

func TestScreens(t *testing.T) {
	c := start(t)
	b := newBrowser(t, c.Admin)
	b.visit("sign-in", "/", wide, narrow)
	b.open(strings.TrimPrefix(c.Console, c.Admin))
	b.visit("empty-buckets", "/buckets", wide, narrow)
	b.visit("empty-volumes", "/volumes", narrow)

	w := populate(t, c)
	for i, route := range console.Routes() {
		name := strings.Trim(regexp.MustCompile(`[^a-z]+`).ReplaceAllString(strings.Replace(route.Path, "{$}", "overview", 1), "-"), "-")
		looks := []look{wide, narrow}
		if slices.Contains(route.Methods, http.MethodPost) && *screenshots == "" { // all forms have one template
			looks = looks[i%2:][:1]
		}
		if route.Methods[0] == http.MethodGet && !strings.HasSuffix(route.Path, "/download") && !strings.HasSuffix(route.Path, "/zip") {
			b.visit(name, w.example(route.Path), looks...)
		}
	}
	for name, path := range map[string]string{
		"awkward-keys": "/buckets/photos?prefix=awkward/&versions=on", "awkward-key": at("/buckets/photos/object", "key", "awkward/"+awkwardKeys[0]),
		"image": "/buckets/photos/object?key=sunset.png", "public-bucket": "/buckets/website/settings", "role": "/access/roles/deploy", "group": "/access/groups/developers",
		"exposed-settings": "/buckets/home-files/settings", "exposed-delete": "/buckets/home-files/delete",
		"what-if-nothing": "/what-if", "what-if-loss": "/what-if?without=a&without=b&without=disk:5", "drain": "/operations?drain=a1",
	} {
		b.visit(name, path, wide, narrow)
	}
	b.signIn(w.tenantKey)
	b.visit("tenant", "/audit", wide)
	b.expectErrors("status of 403")
	b.visit("denied", "/operations", narrow)
	b.expectErrors("status of 40")
	b.visit("unknown-path", "/bucket", wide, narrow)
}

func TestDailyWork(t *testing.T) {
	c := start(t)
	b := newBrowser(t, c.Admin)
	b.signIn(rootKey)
	b.follow("Buckets")
	b.follow("Create a bucket")
	b.fill("name", "photos")
	b.fill("versioning", " ")
	b.awaitText("aws --endpoint-url " + c.S3 + " --region us-east-1 s3api put-bucket-versioning --bucket photos")
	b.follow("Create a bucket")
	b.awaitText("Created the bucket photos.")
	b.await(`"ready" in document.getElementById("upload").dataset`)

	dir := t.TempDir()
	write := func(name string, content []byte) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
		require.NoError(t, os.WriteFile(path, content, 0o644))
		return path
	}
	download := func(key string) string { return c.root.see(t, at("/buckets/photos/download", "key", key)).body }

	t.Log("drop a folder")
	names := []string{"trip/notes.txt", "trip/day 1/empty", "trip/day 1/" + awkwardKeys[0], "trip/day 1/" + awkwardKeys[2], "trip/" + awkwardKeys[4]}
	content := func(name string) string { return strings.Replace(name, names[1], "", 1) }
	for _, name := range names {
		write(name, []byte(content(name)))
	}
	for _, kind := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
		data := &input.DragData{Items: []*input.DragDataItem{}, Files: []string{filepath.Join(dir, "trip")}, DragOperationsMask: 1}
		_, err := chromedp.Call(b.ctx, input.DispatchDragEvent, input.DispatchDragEventParams{Type: kind, X: 600, Y: 400, Data: data})
		require.NoError(t, err)
	}
	b.awaitText("Uploaded 5 of 5 files.")
	b.await(control("trip/"))
	for _, name := range names {
		require.Equal(t, content(name), download(name))
	}

	t.Log("cancel a large file, then upload it")
	large := make([]byte, 100<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(large)
	film := []string{write("film.bin", large)}
	evaluate[bool](b, `new MutationObserver((_, o) => document.querySelector("progress").value > 0.2 && document.querySelector("progress").value < 1 &&
		(o.disconnect(), document.getElementById("transfer-cancel").click())).observe(document.querySelector("progress"), {attributes: true}), true`)
	run(b, chromedp.SetUploadFiles("#files", film))
	b.awaitText("Cancelled after 0 of 1 file.")
	usage, err := c.api.BucketUsage(t.Context(), "photos", "")
	require.NoError(t, err)
	require.Zero(t, usage.Classes[0].Uploads, "the parts are gone")
	run(b, chromedp.SetUploadFiles("#files", film))
	b.awaitText("Uploaded 1 of 1 file.")
	b.check("the uploader")
	require.Equal(t, sha256.Sum256(large), sha256.Sum256([]byte(download("film.bin"))))

	t.Log("restore a version, and share it")
	c.root.put(t, "photos", "trip/notes.txt", "", "overwritten")
	b.follow("trip/")
	b.follow("notes.txt")
	b.awaitText("overwritten")
	b.follow("Restore")
	b.follow("Restore the version")
	require.NotContains(t, b.text(), "overwritten")
	b.follow("Share")
	b.follow("Create the link")
	b.check("a shared link")
	require.Equal(t, "trip/notes.txt", newUser("").see(t, evaluate[string](b, `document.querySelector(".command code").textContent`)).body)

	t.Log("snapshot a volume")
	b.follow("Volumes")
	b.follow("Create a volume")
	b.fill("name", "db")
	b.follow("Create a volume")
	b.follow("Take a snapshot")
	b.fill("name", "first")
	b.follow("Take a snapshot")
	b.await(control("Restore first"))

	t.Log("the policy editor validates")
	b.open("/new/policy")
	b.fill("policy", `{"Statement": 1}`)
	b.await(`document.getElementById("invalid").innerText.startsWith("Policy: ")`)
	b.check("an invalid policy")

	t.Log("create a user who sees one bucket")
	c.root.act(t, "/new/bucket", "name", "payroll")
	b.follow("Access")
	b.follow("Create a user")
	b.fill("name", "ann")
	b.fill("access", "Read o")
	b.fill("bucket", "photos")
	b.follow("Create a user")
	b.check("a new key")
	code := func(id string) string {
		return evaluate[string](b, fmt.Sprintf(`document.querySelector("#%s code").textContent`, id))
	}
	ann := key{code("key-id"), code("key-secret")}
	b.follow("Done")
	require.NotContains(t, b.text(), ann.secret)
	b.follow("Sign out")
	b.signIn(ann)
	require.NotRegexp(t, "payroll|Overview|Operations", b.text())
	b.follow("photos")
	b.awaitText("film.bin")
	require.NotContains(t, b.text(), "Upload")
	const writer = "arn:aws:iam::aws:policy/AdministratorAccess"
	allow := func(action string) { c.root.act(t, at("/access/users/ann/"+action, "arn", writer), "arn", writer) }
	allow("attach")
	b.open("/buckets/photos")
	allow("detach")
	b.expectErrors("status of 403")
	b.await(`"ready" in document.getElementById("upload").dataset`)
	run(b, chromedp.SetUploadFiles("#files", []string{filepath.Join(dir, names[0])}))
	b.awaitText("not authorized to perform: s3:PutObject")
	b.open("/buckets/payroll")
	b.await(control("Why was this denied?"))
}

func TestKillAZoneAndWatchItHeal(t *testing.T) {
	c := start(t)
	c.root.act(t, "/new/bucket", "name", "bucket")
	b := newBrowser(t, c.Admin)
	b.signIn(rootKey)
	b.follow("What if")
	verdict := func(word string) {
		t.Helper()
		b.await(`document.querySelector("#verdict strong").innerText === ` + literal(word))
	}
	verdict("Healthy")
	b.press("b")
	verdict("It would survive")
	require.Equal(t, "b", evaluate[string](b, "document.activeElement.dataset.part"), "the focus stays")
	b.press("c")
	verdict("Data would be unavailable")
	b.press("c")
	verdict("It would survive")

	b.follow("Kill for real")
	b.follow("Kill b1, b2")
	verdict("Degraded")
	content := strings.Repeat("written while the zone is down ", 100_000)
	require.Eventually(t, func() bool { // as a client would, it retries while leaders are elected
		return c.root.do(t, http.MethodPut, "/buckets/bucket/upload?key=key", strings.NewReader(content)).StatusCode == http.StatusOK
	}, stepTime, time.Second)
	b.follow("Overview")
	b.await(`document.querySelector(".zone.bad")?.innerText.includes("Zone b")`)
	b.awaitText("Missing shards")
	b.await(`document.querySelector("#verdict").innerText.includes("Zone b is down.")`)
	b.await(`document.querySelector(".zone.bad")?.innerText.includes("no report")`)
	require.NotContains(t, b.text(), "Survives the loss", "only the headline says what a failure would do")
	require.Contains(t, c.root.see(t, "/operations/repair").text(), "Unknown Unknown Unknown", "a disk that is down has no figures")
	b.visit("degraded", "/", narrow, wide)
	b.visit("degraded-buckets", "/buckets", narrow, wide)
	if *screenshots != "" {
		const pages = "/what-if /nodes/a1 /nodes/b1 /buckets/bucket /volumes /filesystems /usage /audit /operations " +
			"/operations/repair /operations/jobs /operations/metadata /operations/upgrade /operations/backups"
		for path := range strings.FieldsSeq(pages) {
			b.visit("degraded"+strings.ReplaceAll(path, "/", "-"), path, narrow, wide)
		}
	}

	b.follow("What if")
	b.follow("Start stopped nodes")
	b.follow("Start b1, b2")
	verdict("Healthy") // the page updates itself
	b.await(`!document.body.innerText.includes("Missing shards")`)
	require.Equal(t, content, c.root.see(t, "/buckets/bucket/download?key=key").body)
}

func TestACommandAppearsOnceItCanWork(t *testing.T) {
	c := start(t, oneNode...)
	photos := c.root.newBucket(t, "photos")
	photos.write(t, "a", "1")
	b := newBrowser(t, c.Admin)
	b.signIn(rootKey)
	b.open(photos.on("move", "", "a"))
	require.NotContains(t, b.text(), "From the command line")
	b.fill("to", "old")
	b.awaitText("rename-object --bucket photos --key old/a")
	b.awaitText("With your access key in")
}
