package e2e

import (
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/chaos/testproc"
)

// needTools skips a test in `make test`, and otherwise finds the programs that test/install.sh has
// put into $TEST_CAIRN_TOOLS. Those of the system come first.
func needTools(t *testing.T) (dir string) {
	if !*long {
		t.Skip("needs -long, and the programs that `make test-all` installs")
	}
	dir = os.Getenv("TEST_CAIRN_TOOLS")
	t.Setenv("PATH", os.Getenv("PATH")+":"+filepath.Join(dir, "bin"))
	return dir
}

func freePort(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	return strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
}

// serve starts the program as a server that ends with the test, and waits until it listens on port.
func (c *tool) serve(t *testing.T, port string, args ...string) {
	t.Helper()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	cmd := exec.Command(c.path, slices.Concat(c.args, args)...)
	cmd.Env, cmd.Dir, cmd.Stdout, cmd.Stderr = c.env, t.TempDir(), log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		log.Close()
		if text, _ := os.ReadFile(log.Name()); t.Failed() {
			t.Logf("the end of the log of %s:\n%s", c.path, text[max(len(text)-3000, 0):])
		}
	})
	require.Eventually(t, func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		return err == nil && conn.Close() == nil
	}, 2*time.Minute, 50*time.Millisecond, "%s does not listen", c.path)
}

// with returns the program with more variables in its environment.
func (c *tool) with(env ...string) *tool {
	return &tool{path: c.path, args: c.args, env: slices.Concat(c.env, env)}
}

func rootCaller(t *testing.T, c *testproc.Cluster) caller {
	keys, err := c.Keys()
	require.NoError(t, err)
	return caller{t: t, url: c.Node("a1").S3, http: httpClient(t, c), keys: aws.Credentials{AccessKeyID: keys.AccessKey, SecretAccessKey: keys.Secret}}
}

// startMinIO starts a MinIO with a KMS key, and returns its root user.
func startMinIO(t *testing.T, c *testproc.Cluster) caller {
	port := freePort(t)
	newTool(t, c, "minio").with(
		"MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CALLHOME_ENABLE=off", "MINIO_CI_CD=1", "MINIO_ROOT_USER=admin", "MINIO_ROOT_PASSWORD=secret-of-admin",
		"MINIO_KMS_SECRET_KEY=key:MDEyMzQ1Njc4OTAxMjM0NTY3ODkwMTIzNDU2Nzg5MDE=",
	).serve(t, port, "server", "--address", "127.0.0.1:"+port, "data")
	return awaitStore(t, port)
}

// startSeaweedFS is startMinIO for SeaweedFS.
func startSeaweedFS(t *testing.T, c *testproc.Cluster) caller {
	port, args := freePort(t), []string{"server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-s3", "-master.telemetry=false", "-master.volumeSizeLimitMB=256", "-volume.max=100"}
	for _, service := range []string{"master", "volume", "filer"} {
		args = append(args, "-"+service+".port="+freePort(t), "-"+service+".port.grpc="+freePort(t))
	}
	newTool(t, c, "weed").with("AWS_ACCESS_KEY_ID=admin", "AWS_SECRET_ACCESS_KEY=secret-of-admin").serve(t, port, append(args, "-s3.port="+port, "-s3.port.grpc="+freePort(t), "-s3.port.iceberg=0")...)
	return awaitStore(t, port)
}

func awaitStore(t *testing.T, port string) caller {
	once := &http.Transport{DisableKeepAlives: true} // MinIO resets a connection after it has rejected an upload
	root := caller{t: t, url: "http://127.0.0.1:" + port, http: &http.Client{Transport: once}, keys: keyOf("admin")}
	require.Eventually(t, func() bool { return root.s3(http.MethodGet, "/", "").status == http.StatusOK }, time.Minute, 100*time.Millisecond)
	return root
}

func keyOf(name string) aws.Credentials {
	return aws.Credentials{AccessKeyID: name, SecretAccessKey: "secret-of-" + name}
}

// newMC returns MinIO's client with an alias for each store.
func newMC(t *testing.T, c *testproc.Cluster, stores map[string]caller) *tool {
	mc := newTool(t, c, "mc").with("MC_UPDATE=off")
	for alias, s := range stores {
		mc.run(t, "alias", "set", alias, s.url, s.keys.AccessKeyID, s.keys.SecretAccessKey)
	}
	return mc
}
