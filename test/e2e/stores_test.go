package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// Cairn as a client of other stores: migration, replication, exports and backups.
func TestOtherStores(t *testing.T) {
	needTools(t)
	for name, start := range map[string]func(*testing.T, *testproc.Cluster) caller{"minio": startMinIO, "seaweedfs": startSeaweedFS} {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1, Settings: []string{"egress_allow: [127.0.0.1]"}})
			other := start(t, c)
			t.Run("migrate", func(t *testing.T) { testMigrateFrom(t, c, other, name == "minio") })
			t.Run("replicate", func(t *testing.T) { testReplicateTo(t, c, other) })
			t.Run("export", func(t *testing.T) { testExportTo(t, c, other) })
		})
	}
}

func testMigrateFrom(t *testing.T, c *testproc.Cluster, other caller, notesCORS bool) {
	other.t = t
	root, m := rootCaller(t, c), newMigrate(t, c, other)
	other.s3(http.MethodPut, "/versions", "").ok()
	other.s3(http.MethodPut, "/versions?versioning", versioningOn).ok()
	other.s3(http.MethodPut, "/plain", "").ok()
	keys := []string{"a.b", "a/b", "a0", "gone"} // a store that lists by directory puts a/b first
	for _, bucket := range []string{"/versions/", "/plain/"} {
		for _, key := range append(keys, keys...) {
			other.send("s3", http.MethodPut, bucket+key, key, "X-Amz-Tagging", "k=v").ok()
		}
		other.putParts(bucket+"parts", strings.Repeat("p", 6<<20), strings.Repeat("q", 5<<20), "end")
	}
	first := m.migrate(t)
	if notesCORS {
		require.Len(t, first.Findings, 1)
		require.Equal(t, "CORS", first.Findings[0].Entity)
		first.Findings = first.Findings[1:]
	}
	require.Equal(t, migrated{Complete: true, Copied: 14, Findings: []struct{ Entity, Bucket, Problem string }{}}, first)
	other.s3(http.MethodDelete, "/versions/gone", "").ok()
	other.s3(http.MethodDelete, "/plain/gone", "").ok()
	again := m.migrate(t)
	require.Equal(t, []int{1, 1, 13}, []int{again.Copied, again.Removed, again.Unchanged})
	require.ElementsMatch(t, other.history("versions"), root.history("versions"))
	for _, path := range []string{"/versions/parts", "/plain/parts", "/plain/a/b"} {
		require.True(t, other.s3(http.MethodGet, path, "").ok().body == root.s3(http.MethodGet, path, "").ok().body, path)
	}
	require.Equal(t, "v", root.s3(http.MethodGet, "/plain/a.b?tagging", "").field("Value"))
}

func testReplicateTo(t *testing.T, c *testproc.Cluster, other caller) {
	other.t = t
	root := rootCaller(t, c)
	other.send("s3", http.MethodPut, "/replica", "", "X-Amz-Bucket-Object-Lock-Enabled", "true").ok()
	root.send("s3", http.MethodPut, "/primary", "", "X-Amz-Bucket-Object-Lock-Enabled", "true").ok()
	secrets := filepath.Join(t.TempDir(), "secrets")
	require.NoError(t, os.WriteFile(secrets, []byte("access_key=admin\nsecret_key="+other.keys.SecretAccessKey+"\n"), 0o600))
	_, err := c.Node("a1").Cairn(t.Context(), "target", "add", "other", "s3", other.url, "--secrets", secrets)
	require.NoError(t, err)
	trust := document(t, object{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": object{"Service": "s3.amazonaws.com"}})
	role := root.query("iam", "CreateRole", "RoleName", "replication", "AssumeRolePolicyDocument", trust).field("Arn")
	root.query("iam", "AttachRolePolicy", "RoleName", "replication", "PolicyArn", "arn:aws:iam::aws:policy/AmazonS3FullAccess").ok()
	root.s3(http.MethodPut, "/primary?replication", `<ReplicationConfiguration><Role>`+role+`</Role><Rule><Priority>1</Priority><Status>Enabled</Status><Filter/>
		<DeleteMarkerReplication><Status>Enabled</Status></DeleteMarkerReplication><Destination><Bucket>arn:cairn:s3:::other/replica</Bucket></Destination></Rule></ReplicationConfiguration>`).ok()
	root.send("s3", http.MethodPut, "/primary/tagged", "data", "X-Amz-Tagging", "k=v").ok()
	root.putParts("/primary/parts", strings.Repeat("p", 5<<20), "end")
	for _, key := range []string{"tagged", "parts"} {
		want := root.s3(http.MethodGet, "/primary/"+key, "").ok().body
		require.Eventually(t, func() bool { return other.s3(http.MethodGet, "/replica/"+key, "").body == want }, time.Minute, 100*time.Millisecond, key)
	}
	root.s3(http.MethodDelete, "/primary/parts", "").ok()
	require.Eventually(t, func() bool { return other.s3(http.MethodHead, "/replica/parts", "").status == http.StatusNotFound }, time.Minute, 100*time.Millisecond)
}

// testExportTo uses a bucket with Object Lock, which rejects uploads without a digest.
func testExportTo(t *testing.T, c *testproc.Cluster, other caller) {
	other.t = t
	other.send("s3", http.MethodPut, "/exports", "", "X-Amz-Bucket-Object-Lock-Enabled", "true").ok()
	other.s3(http.MethodPut, "/exports?object-lock", "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule><DefaultRetention><Mode>GOVERNANCE</Mode><Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>").ok()
	n, image := c.Node("a1"), filepath.Join(t.TempDir(), "image")
	cairn := newTool(t, c, cairnBinary).with("CAIRN_ADMIN="+n.Dir, "AWS_ENDPOINT_URL="+other.url, "AWS_ACCESS_KEY_ID=admin", "AWS_SECRET_ACCESS_KEY="+other.keys.SecretAccessKey)
	uri := func(volume string) string { return "nbd://" + n.NBD + "/" + volume }
	writeFile(t, image, 20<<20)
	cairn.run(t, "volume", "create", "db", "--size", "1GiB")
	newTool(t, c, "nbdcopy").run(t, "--flush", image, uri("db"))
	cairn.run(t, "volume", "export", "db@"+strings.TrimSpace(cairn.run(t, "volume", "snapshot", "db")), "s3://exports/volumes")
	cairn.run(t, "volume", "import", "s3://exports/volumes", "copy")
	newTool(t, c, "qemu-img").run(t, "compare", "-f", "raw", "-F", "raw", image, uri("copy"))

	require.Contains(t, cairn.run(t, "backup", "s3://exports/metadata"), "s3://exports/metadata/")
}
