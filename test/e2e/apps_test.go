package e2e

import (
	"crypto/md5"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

func testBoto(t *testing.T, c *testproc.Cluster) {
	newTool(t, c, "/usr/bin/python3").with("AWS_ENDPOINT_URL="+c.Node("a1").S3).run(t, "testdata/apps/boto.py")
}

// testNginx puts nginx in front, with the lines that docs/objects/clients.md gives.
func testNginx(t *testing.T, c *testproc.Cluster) {
	port, dir := freePort(t), t.TempDir()
	config := fmt.Sprintf(`daemon off; master_process off; pid %[1]s/pid; error_log stderr; events {}
http {
	access_log off;
	client_body_temp_path %[1]s; proxy_temp_path %[1]s; fastcgi_temp_path %[1]s; uwsgi_temp_path %[1]s; scgi_temp_path %[1]s;
	server {
		listen 127.0.0.1:%[2]s ssl; ssl_certificate %[3]s.crt; ssl_certificate_key %[3]s.key;
		client_max_body_size 0;
		location / {
			proxy_pass %[4]s;
			proxy_http_version 1.1; proxy_buffering off; proxy_request_buffering off;
			proxy_set_header Host $http_host;
			proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for;
			proxy_set_header X-Forwarded-Proto $scheme;
		}
	}
}`, dir, port, strings.TrimSuffix(c.CertFile(), ".crt"), c.Node("a1").S3)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nginx.conf"), []byte(config), 0o644))
	newTool(t, c, "/usr/sbin/nginx").serve(t, port, "-e", "stderr", "-c", filepath.Join(dir, "nginx.conf"))

	front := rootCaller(t, c)
	front.url = "https://127.0.0.1:" + port
	s := newSDK(t, c, "a1", func(o *s3.Options) { o.BaseEndpoint = aws.String(front.url) })
	s.createBucket(t, "nginx")
	const key = "a b+c//é"
	s.put(t, "nginx", key, random(1, 3<<20))
	require.Equal(t, random(1, 3<<20), s.get(t, "nginx", key))
	s.put(t, "nginx", key, []byte("shared"))
	link, err := s3.NewPresignClient(s.Client).PresignGetObject(t.Context(), &s3.GetObjectInput{Bucket: aws.String("nginx"), Key: aws.String(key)})
	require.NoError(t, err)
	require.Equal(t, "shared", fetch(t, c, link.URL))
	require.Equal(t, front.url+"/nginx/parts", front.putParts("/nginx/parts", "data").field("Location"))
	front.as(aws.Credentials{}).s3(http.MethodGet, "/minio/health/ready", "").ok()
}

// putParts makes an object with a multipart upload.
func (c caller) putParts(path string, parts ...string) reply {
	upload := path + "?uploadId=" + c.s3(http.MethodPost, path+"?uploads", "").field("UploadId")
	var list strings.Builder
	for i, p := range parts {
		c.s3(http.MethodPut, fmt.Sprint(upload, "&partNumber=", i+1), p).ok()
		fmt.Fprintf(&list, "<Part><PartNumber>%d</PartNumber><ETag>%x</ETag></Part>", i+1, md5.Sum([]byte(p)))
	}
	return c.s3(http.MethodPost, upload, "<CompleteMultipartUpload>"+list.String()+"</CompleteMultipartUpload>").ok()
}

// Larger applications, each given only the endpoint and a key.
func TestApplications(t *testing.T) {
	tools := needTools(t)
	c := startCluster(t, testproc.Options{Zones: 3, Nodes: 1, HTTPS: []string{"b1"}})
	endpoint := "AWS_ENDPOINT_URL=" + c.Node("a1").S3
	t.Run("javascript", func(t *testing.T) {
		newTool(t, c, filepath.Join(tools, "bin/node")).with(endpoint, "NODE_PATH="+filepath.Join(tools, "node_modules")).run(t, "testdata/apps/sdk.cjs")
	})
	t.Run("pyarrow", func(t *testing.T) {
		rootCaller(t, c).s3(http.MethodPut, "/arrow", "").ok()
		newTool(t, c, filepath.Join(tools, "bin/python")).with(endpoint).run(t, "testdata/apps/arrow.py")
	})
	t.Run("mc", func(t *testing.T) { testMC(t, c) })
	t.Run("registry", func(t *testing.T) { testRegistry(t, c) })
	t.Run("pgbackrest", func(t *testing.T) { testPgBackRest(t, c) })
}

func testMC(t *testing.T, c *testproc.Cluster) {
	root := rootCaller(t, c)
	mc, up, down := newMC(t, c, map[string]caller{"cairn": root}), t.TempDir(), t.TempDir()
	require.Contains(t, mc.run(t, "ready", "cairn"), "is ready")
	mc.run(t, "mb", "cairn/mirror")
	writeFile(t, filepath.Join(up, "a dir/large+"), 40<<20)
	require.NoError(t, os.WriteFile(filepath.Join(up, "small"), []byte("small"), 0o644))
	mc.run(t, "mirror", up, "cairn/mirror")
	mc.run(t, "mirror", "cairn/mirror", down)
	requireSame(t, up, down)

	var link struct{ Share string }
	require.NoError(t, json.Unmarshal([]byte(mc.run(t, "share", "download", "--json", "cairn/mirror/small")), &link))
	require.Equal(t, "small", fetch(t, c, link.Share))
	require.NoError(t, json.Unmarshal([]byte(mc.run(t, "share", "upload", "--json", "cairn/mirror/shared")), &link))
	newTool(t, c, "sh").run(t, "-c", strings.Replace(link.Share, "<FILE>", filepath.Join(up, "small"), 1)+" --fail")
	require.Equal(t, "small", mc.run(t, "cat", "cairn/mirror/shared"))

	// A new bucket blocks public policies, as at AWS, and the error says how to allow them.
	out, errw, err := mc.try(t, "anonymous", "set", "download", "cairn/mirror")
	require.Error(t, err)
	require.Contains(t, out+errw, "public-access-block")
	root.s3(http.MethodDelete, "/mirror?publicAccessBlock", "").ok()
	mc.run(t, "anonymous", "set", "download", "cairn/mirror")
	require.Contains(t, mc.run(t, "anonymous", "get", "cairn/mirror"), "download")
	require.Equal(t, "small", fetch(t, c, root.url+"/mirror/small"))
}

// testRegistry pushes and pulls an image with the registry's HTTP API.
func testRegistry(t *testing.T, c *testproc.Cluster) {
	root, port, config := rootCaller(t, c), freePort(t), filepath.Join(t.TempDir(), "config.yml")
	root.s3(http.MethodPut, "/registry", "").ok()
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil,
		"version: 0.1\nhttp: {addr: '127.0.0.1:%s'}\nstorage: {s3: {region: us-east-1, regionendpoint: '%s', bucket: registry}}\n", port, root.url), 0o644))
	newTool(t, c, "docker-registry").serve(t, port, "serve", config)
	base := "http://127.0.0.1:" + port + "/v2/app/"
	send := func(method, url, body, kind string) (location, text string) {
		r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(body))
		require.NoError(t, err)
		r.Header = http.Header{"Content-Type": {kind}, "Accept": {kind}}
		resp, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer resp.Body.Close()
		b, err := io.ReadAll(resp.Body)
		require.NoError(t, err)
		require.Equal(t, 2, resp.StatusCode/100, "%s %s: %.500s", method, url, b)
		return resp.Header.Get("Location"), string(b)
	}
	const octets, image = "application/octet-stream", "application/vnd.oci.image.manifest.v1+json"
	push := func(blob, kind string) object {
		digest := fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(blob)))
		at, _ := send(http.MethodPost, base+"blobs/uploads/", "", octets)
		at, _ = send(http.MethodPatch, at, blob[:len(blob)/3], octets)
		at, _ = send(http.MethodPatch, at, blob[len(blob)/3:], octets)
		send(http.MethodPut, at+"&digest="+digest, "", octets)
		_, pulled := send(http.MethodGet, base+"blobs/"+digest, "", octets) // redirected to a presigned URL
		require.True(t, pulled == blob)
		return object{"mediaType": "application/vnd.oci.image." + kind, "digest": digest, "size": len(blob)}
	}
	manifest := toJSON(t, object{"schemaVersion": 2, "mediaType": image, "config": push("{  }", "config.v1+json"), "layers": []object{push(string(random(1, 45<<20)), "layer.v1.tar")}})
	send(http.MethodPut, base+"manifests/v1", manifest, image)
	_, pulled := send(http.MethodGet, base+"manifests/v1", "", image)
	require.Equal(t, manifest, pulled)
	_, tags := send(http.MethodGet, base+"tags/list", "", "application/json")
	require.Contains(t, tags, `["v1"]`)
}

// pgBackRestScript backs a database up, writes more, and restores both from the backup and the WAL.
const pgBackRestScript = `set -eu
start() { pg_ctl -s -w -l log -o "-k $PWD -h ''" start; }
initdb >/dev/null
printf 'archive_mode=on\narchive_command=%s\n' "'pgbackrest archive-push %p'" >>db/postgresql.conf
trap 'pg_ctl -s -m immediate stop' EXIT
start
pgbackrest stanza-create
psql -qc 'create table t as select generate_series(1, 100000) n'
pgbackrest backup
psql -qc 'insert into t values (0)'
pgbackrest check
pg_ctl -s stop
rm -r db
pgbackrest restore
start
until [ "$(psql -Atc 'select pg_is_in_recovery()')" = f ]; do sleep 0.2; done
psql -Atc 'select count(*) from t'`

func testPgBackRest(t *testing.T, c *testproc.Cluster) {
	root := rootCaller(t, c)
	root.s3(http.MethodPut, "/postgres", "").ok()
	bins, _ := filepath.Glob("/usr/lib/postgresql/*/bin")
	require.NotEmpty(t, bins, "install postgresql")
	dir, err := os.MkdirTemp("", "cairn-postgres-") // PostgreSQL does not run as root, and must reach it
	require.NoError(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	require.NoError(t, exec.Command("sh", "-c", `cp "$1" "$0/ca.crt" && chown -R postgres "$0"`, dir, c.CertFile()).Run())
	env := []string{"PATH=" + bins[0] + ":/usr/bin:/bin", "PGDATA=" + dir + "/db", "PGHOST=" + dir}
	for name, value := range map[string]string{
		"STANZA": "db", "PG1_PATH": dir + "/db", "PG1_SOCKET_PATH": dir, "LOCK_PATH": dir, "LOG_PATH": dir, "SPOOL_PATH": dir, "START_FAST": "y",
		"REPO1_TYPE": "s3", "REPO1_PATH": "/repo", "REPO1_S3_BUCKET": "postgres", "REPO1_S3_REGION": region, "REPO1_S3_URI_STYLE": "path",
		"REPO1_S3_ENDPOINT": strings.Replace(c.Node("b1").S3, "127.0.0.1", "localhost", 1), "REPO1_STORAGE_CA_FILE": dir + "/ca.crt",
		"REPO1_S3_KEY": root.keys.AccessKeyID, "REPO1_S3_KEY_SECRET": root.keys.SecretAccessKey, "REPO1_RETENTION_FULL": "1",
	} {
		env = append(env, "PGBACKREST_"+name+"="+value)
	}
	out := newTool(t, c, "setpriv").with(env...).run(t, "--reuid=postgres", "--regid=postgres", "--clear-groups", "sh", "-c", `cd "$PGHOST"; `+pgBackRestScript)
	require.True(t, strings.HasSuffix(out, "100001\n"), out)
}
