package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// newMigrate returns `cairn migrate --json` from a store into the cluster.
func newMigrate(t *testing.T, c *testproc.Cluster, from caller) *tool {
	m := newTool(t, c, cairnBinary).with("CAIRN_SOURCE_ACCESS_KEY="+from.keys.AccessKeyID, "CAIRN_SOURCE_SECRET_KEY="+from.keys.SecretAccessKey)
	m.args = []string{"migrate", "--json", "--admin", c.Node("a1").Dir, "--from", from.url}
	return m
}

type migrated struct {
	Complete                                     bool
	Copied, Unchanged, Updated, Removed, Changed int
	Findings                                     []struct{ Entity, Bucket, Problem string }
}

func (c *tool) migrate(t *testing.T, args ...string) (m migrated) {
	t.Helper()
	require.NoError(t, json.Unmarshal([]byte(c.run(t, args...)), &m))
	require.True(t, m.Complete)
	return m
}

// history lists what a migration keeps of each version in a bucket.
func (c caller) history(bucket string) (all []string) {
	field := regexp.MustCompile(`<(Key|IsLatest|LastModified|ETag|Size)>(?:&#34;|&quot;|")?(.+?)(?:&#34;|&quot;|")?</`)
	doc := c.s3(http.MethodGet, "/"+bucket+"?versions", "").ok().body
	require.Contains(c.t, doc, "<IsTruncated>false")
	for _, entry := range regexp.MustCompile(`<(Version|DeleteMarker)>.*?</(Version|DeleteMarker)>`).FindAllStringSubmatch(doc, -1) {
		fields := map[string]string{}
		for _, f := range field.FindAllStringSubmatch(strings.ReplaceAll(entry[0], "<ETag></ETag>", ""), -1) {
			fields[f[1]] = f[2]
		}
		if at, err := time.Parse(time.RFC3339, fields["LastModified"]); err == nil {
			fields["LastModified"] = fmt.Sprint(at.UnixMilli())
		}
		if entry[1] == "DeleteMarker" {
			delete(fields, "Size")
		}
		all = append(all, fmt.Sprint(entry[1], fields))
	}
	require.NotEmpty(c.t, all)
	return all
}

const versioningOn = "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"

// testMigrate runs the command against another cluster, whose S3 is as good as any.
func testMigrate(t *testing.T, c *testproc.Cluster) {
	old, root := rootCaller(t, startCluster(t, testproc.Options{Zones: 1, Nodes: 1})), rootCaller(t, c)
	old.s3(http.MethodPut, "/moved", "").ok()
	old.s3(http.MethodPut, "/moved?versioning", versioningOn).ok()
	old.s3(http.MethodPut, "/moved/a//b/../c", "one").ok()
	old.putParts("/moved/parts", strings.Repeat("p", 5<<20), "end")
	old.s3(http.MethodDelete, "/moved/parts", "").ok()
	m := newMigrate(t, c, old)

	notZip := filepath.Join(t.TempDir(), "iam.zip")
	writeFile(t, notZip, 100)
	for _, bad := range []struct {
		tool *tool
		args []string
		code int
		says string
	}{
		{m.with("CAIRN_SOURCE_SECRET_KEY=wrong"), nil, 6, "access key and secret"},
		{m.with("CAIRN_SOURCE_SECRET_KEY="), nil, 2, "--profile"},
		{m, []string{"--iam", notZip}, 2, "mc admin cluster iam export"},
		{m, []string{"moved", "missing"}, 4, "no such bucket"},
		{m, []string{"--accept", "everything"}, 2, "no kind of omission"},
		{m, []string{"--rename", "moved"}, 2, "OLD=NEW"},
		{m, []string{"--account", "nobody"}, 4, "nobody"},
	} {
		_, errw, err := bad.tool.try(t, bad.args...)
		require.EqualError(t, err, fmt.Sprint("exit status ", bad.code), errw)
		require.Contains(t, errw, bad.says)
	}
	require.Equal(t, 3, m.migrate(t, "--dry-run").Copied)
	root.s3(http.MethodGet, "/moved", "").refused("NoSuchBucket")
	require.Equal(t, 3, m.migrate(t).Copied)
	require.Equal(t, old.history("moved"), root.history("moved"))
	require.Equal(t, 3, m.migrate(t, "s3://moved").Unchanged)

	old.s3(http.MethodPut, "/moved?website", "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument></WebsiteConfiguration>").ok()
	out, errw, err := m.try(t)
	require.EqualError(t, err, "exit status 1", errw)
	require.Contains(t, out, `"complete": false`)
	require.Contains(t, out, `"omission":"website"`)
	m.migrate(t, "--accept", "website:moved")
}

// minioPolicies are those of the users ann and bob, and of a service account.
var minioPolicies = map[string][]object{
	"home": {
		{"Effect": "Allow", "Action": []string{"s3:GetObject", "s3:PutObject", "s3:DeleteObject"}, "Resource": "arn:aws:s3:::docs/${aws:username}/*"},
		{"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::docs", "Condition": object{"StringLike": object{"s3:prefix": "${aws:username}/*"}}},
	},
	"careful": {{"Effect": "Deny", "Action": []string{"s3:DeleteObject", "s3:PutBucketPolicy"}, "Resource": "arn:aws:s3:::docs/*"}},
	"narrow":  {{"Effect": "Allow", "Action": "s3:*", "Resource": "arn:aws:s3:::site/*"}},
}

func addMinIOUsers(t *testing.T, mc *tool) (archive string) {
	dir := t.TempDir()
	admin := func(words string) { mc.run(t, append([]string{"admin"}, strings.Fields(words)...)...) }
	for name, statements := range minioPolicies {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(document(t, statements...)), 0o644))
		admin("policy create old " + name + " " + filepath.Join(dir, name))
	}
	for _, name := range []string{"ann", "bob", "cyd", "dee", "off"} {
		admin("user add old " + name + " secret-of-" + name)
	}
	for _, words := range []string{
		"policy attach old home --user ann", "policy attach old careful --user bob", "policy attach old writeonly --user cyd", "policy attach old readwrite --user off",
		"group add old staff bob", "policy attach old readwrite --group staff", "group add old former dee", "policy attach old readonly --user dee", "group disable old former",
		"user svcacct add old ann --access-key of-ann --secret-key secret-of-of-ann",
		"user svcacct add old bob --access-key of-bob --secret-key secret-of-of-bob --policy " + filepath.Join(dir, "narrow"),
		"user svcacct add old off --access-key of-off --secret-key secret-of-of-off",
		"user svcacct add old admin --access-key of-admin --secret-key secret-of-of-admin",
		"user disable old off", "cluster iam export old --output " + filepath.Join(dir, "iam.zip"),
	} {
		admin(words)
	}
	return filepath.Join(dir, "iam.zip")
}

// access tries requests with every key, and returns those that were allowed.
func (c caller) access() (allowed []string) {
	for _, name := range []string{"", "ann", "bob", "cyd", "dee", "off", "of-ann", "of-bob", "of-off", "of-admin"} {
		who := c.as(keyOf(name))
		if name == "" {
			who = c.as(aws.Credentials{})
		}
		requests := []string{"PUT /made" + name, "PUT /docs?policy", "GET /docs?policy", "GET /docs?list-type=2&prefix=ann%2F", "GET /docs?versions&prefix=ann%2F"}
		for _, bucket := range []string{"/docs", "/site"} {
			requests = append(requests, "GET "+bucket+"?list-type=2", "GET "+bucket+"?location", "GET "+bucket+"?uploads", "GET "+bucket+"?versioning")
		}
		for _, path := range []string{"/docs/ann/probe", "/docs/bob/probe", "/site/probe"} {
			c.s3(http.MethodPut, path, "data").ok()
			version := c.s3(http.MethodGet, "/"+strings.Replace(path[1:], "/", "?versions&prefix=", 1), "").field("VersionId")
			requests = append(requests, "GET "+path, "GET "+path+"?tagging", "GET "+path+"?versionId="+version, "PUT "+path, "DELETE "+path+"?versionId="+version, "DELETE "+path)
		}
		for _, request := range requests {
			method, path, _ := strings.Cut(request, " ")
			r := who.s3(method, path, map[bool]string{true: "{}"}[request == "PUT /docs?policy"])
			require.True(c.t, r.status != 0 && r.status < 500, "%s: %s", request, r.body)
			if r.status != http.StatusForbidden {
				request, _, _ = strings.Cut(request, "Id=")
				allowed = append(allowed, name+": "+request)
			}
		}
	}
	return allowed
}

// churn writes, overwrites and deletes objects until stop is called.
func (c caller) churn() (stop func()) {
	var done atomic.Bool
	var writer sync.WaitGroup
	writer.Go(func() {
		for i := 0; !done.Load(); i++ {
			method, path, body := http.MethodPut, fmt.Sprintf("/bulk/%04d", i*7%300), fmt.Sprint(i)
			if i%11 < 4 {
				method, body = http.MethodDelete, ""
			}
			if i%20 == 0 && i < 10_000 {
				path = fmt.Sprint("/docs/busy", i%7)
			}
			assert.Equal(c.t, 2, c.s3(method, path, body).status/100)
			time.Sleep(5 * time.Millisecond)
		}
	})
	return sync.OnceFunc(func() {
		done.Store(true)
		writer.Wait()
	})
}

// A MinIO under load is migrated with two interruptions, and once more after its clients have stopped.
func TestMigrateFromMinIO(t *testing.T) {
	needTools(t)
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1})
	old, root := startMinIO(t, c), rootCaller(t, c)
	mc, file := newMC(t, c, map[string]caller{"old": old, "new": root}), filepath.Join(t.TempDir(), "file")
	writeFile(t, file, 70<<20)
	for _, words := range []string{
		"mb --with-lock old/docs", "mb old/site old/bulk", "anonymous set download old/site", "tag set old/docs team=a", "encrypt set sse-s3 old/site",
		"cp --tags a=b --attr Who=me FILE old/docs/large", "retention set compliance 1d old/docs/large", "legalhold set old/docs/large",
		"cp --enc-kms old/docs=key FILE old/docs/kms", "cp --disable-multipart FILE old/site/whole", "ilm rule add --noncurrent-expire-days 3 old/docs",
	} {
		mc.run(t, strings.Fields(strings.Replace(words, "FILE", file, 1))...)
	}
	for _, body := range []string{"first", "second", "third"} {
		old.s3(http.MethodPut, "/docs/versions", body).ok()
		old.s3(http.MethodDelete, "/docs/versions", "").ok()
	}
	for i := range 900 {
		old.s3(http.MethodPut, fmt.Sprintf("/bulk/%04d", i), string(random(byte(i), 20_000))).ok()
	}
	m := newMigrate(t, c, old)
	archive := addMinIOUsers(t, mc)
	out, _, err := m.try(t, "--dry-run")
	require.EqualError(t, err, "exit status 1")
	require.Contains(t, out, "MinIO has users")
	m.args = append(m.args, "--iam", archive, "--accept", "iam:admin")

	stop := old.churn()
	defer stop()
	for i, signal := range []os.Signal{os.Interrupt, os.Kill} {
		key := fmt.Sprintf("%04d", 400+300*i)
		cmd := exec.Command(m.path, slices.Concat(m.args, []string{"--parallel", "2"})...)
		cmd.Env = m.env
		require.NoError(t, cmd.Start())
		require.Eventually(t, func() bool { return root.s3(http.MethodHead, "/bulk/"+key, "").status == http.StatusOK }, 5*time.Minute, 10*time.Millisecond)
		require.NoError(t, cmd.Process.Signal(signal))
		require.Error(t, cmd.Wait())
	}
	resumed := m.migrate(t, "--accept", "changed")
	require.Greater(t, resumed.Unchanged, 300)
	stop()
	t.Logf("resumed: %+v\nfinal: %+v", resumed, m.migrate(t))
	again := m.migrate(t)
	require.Zero(t, again.Copied+again.Updated+again.Removed+again.Changed)

	require.Empty(t, mc.run(t, "diff", "old", "new"))
	for _, bucket := range []string{"docs", "site", "bulk"} {
		require.Equal(t, old.history(bucket), root.history(bucket))
	}
	for _, path := range []string{"/docs/large", "/docs/kms", "/site/whole"} {
		require.True(t, old.s3(http.MethodGet, path, "").ok().body == root.s3(http.MethodGet, path, "").ok().body, path)
	}
	for path, field := range map[string]string{
		"/docs/large?retention": "Mode", "/docs/large?legal-hold": "Status", "/docs/large?tagging": "Value", "/docs?tagging": "Value",
		"/docs?lifecycle": "NoncurrentDays", "/docs?object-lock": "ObjectLockEnabled", "/site?encryption": "SSEAlgorithm",
	} {
		require.Equal(t, old.s3(http.MethodGet, path, "").field(field), root.s3(http.MethodGet, path, "").field(field), path)
	}
	require.Contains(t, mc.run(t, "stat", "new/docs/large"), "X-Amz-Meta-Who")
	want := old.access()
	require.Greater(t, len(want), 80)
	require.Equal(t, want, root.access())

	// A second source is incomplete until the users of the first are denied its buckets.
	two := startMinIO(t, c)
	two.s3(http.MethodPut, "/private", "").ok()
	two.send("s3", http.MethodPut, "/private/k", "v", "X-Amz-Storage-Class", "REDUCED_REDUNDANCY").ok()
	second := newMigrate(t, c, two)
	out, _, err = second.try(t)
	require.EqualError(t, err, "exit status 1")
	require.Contains(t, out, "users may reach")
	require.Contains(t, out, "REDUCED_REDUNDANCY")
	m.migrate(t, "site")
	second.migrate(t)
	denied := func() bool {
		return root.as(keyOf("bob")).s3(http.MethodGet, "/private/k", "").status == http.StatusForbidden
	}
	require.Eventually(t, denied, time.Minute, 100*time.Millisecond)

	// An older archive does not bring a disabled user back.
	newer := filepath.Join(t.TempDir(), "newer.zip")
	mc.run(t, "admin", "user", "disable", "old", "bob")
	mc.run(t, "admin", "cluster", "iam", "export", "old", "--output", newer)
	m.migrate(t, "--iam", newer, "bulk")
	out, _, err = m.try(t, "bulk")
	require.EqualError(t, err, "exit status 1")
	require.Contains(t, out, `"omission":"restored"`)
	require.Equal(t, http.StatusForbidden, root.as(keyOf("bob")).s3(http.MethodGet, "/bulk", "").status)
}
