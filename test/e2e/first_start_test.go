package e2e

import (
	"bufio"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// startByHand runs a node as a person does, and returns what it has printed when it prints until.
func startByHand(t *testing.T, cli *tool, until string, args ...string) (*os.Process, string) {
	for _, listener := range []string{"--s3", "--nbd", "--files", "--admin"} {
		args = append(args, listener, "127.0.0.1:0")
	}
	cmd := exec.Command(cairnBinary, args...)
	cmd.Env, cmd.Stderr = cli.env, t.Output()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	defer time.AfterFunc(toolTime(), func() { _ = cmd.Process.Kill() }).Stop()
	var text string
	for lines := bufio.NewScanner(out); !strings.Contains(text, until); text += lines.Text() + "\n" {
		require.True(t, lines.Scan(), "it ended after:\n%s", text)
	}
	return cmd.Process, text
}

// A first node needs no name, zone or address, and prints what the next one needs. Variables of
// Kubernetes and a proxy in the environment do no harm.
func TestFirstStart(t *testing.T) {
	proxy, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer proxy.Close()
	var proxied atomic.Bool
	go func() {
		if conn, err := proxy.Accept(); err == nil {
			proxied.Store(true)
			conn.Close()
		}
	}()
	dir := t.TempDir()
	cli := &tool{path: cairnBinary, env: []string{"CAIRN_SERVICE_HOST=127.0.0.1", "CAIRN_PORT=tcp://127.0.0.1:9000", "CAIRN_TYPO=1"}}
	server := cli.with("HTTPS_PROXY=http://" + proxy.Addr().String())
	// Proxies are skipped for "localhost" and loopback addresses, but not for this spelling.
	_, said := startByHand(t, server, "AWS_SECRET", "server", "--bootstrap", "--dir", dir+"/1", "--disk", dir+"/1a", "--disk", dir+"/1b",
		"--listen", "127.0.0.1:"+freePort(t), "--advertise", "LocalHost")
	found := regexp.MustCompile(`(?s)cairn join (\S+) --dir \S+/1 --disk \S+/1a --disk .*S3 at (\S+);.*KEY_ID=(\S+) AWS_SECRET_ACCESS_KEY=(\S+)`).FindStringSubmatch(said)
	require.NotNil(t, found, said)
	token := found[1]
	caller{t: t, url: found[2], http: http.DefaultClient, keys: aws.Credentials{AccessKeyID: found[3], SecretAccessKey: found[4]}}.s3("PUT", "/first", "").ok()

	file := filepath.Join(dir, "node.yaml")
	settings := "name: second\ndir: " + dir + "/2\nlisten: 127.0.0.1:" + freePort(t) + "\ndown_out: 10 min\ndisks:\n  - " + dir + "/2a\n"
	require.NoError(t, os.WriteFile(file, []byte(settings), 0o600))
	require.Contains(t, cli.run(t, "config", "check", file), `warning: "CAIRN_TYPO" is not a setting`)
	second, _ := startByHand(t, server, "is ready", "join", token, "--config", file)
	arguments, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", second.Pid))
	require.NoError(t, err)
	require.Contains(t, string(arguments), file)
	require.NotContains(t, string(arguments), token[len(token)-12:])
	require.False(t, proxied.Load())

	admin := cli.with("CAIRN_ADMIN=" + dir + "/1")
	admin.run(t, "disk", "add", "second", dir+"/2b", "--bytes", "2 GB")
	require.NoError(t, os.WriteFile(file, []byte(settings+"  - "+dir+"/2c\n"), 0o600))
	require.NoError(t, second.Signal(syscall.SIGHUP))
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		out, _, _ := admin.try(t, "node", "list", "--json")
		assert.Equal(c, 5, strings.Count(out, `"state": "in"`), out)
	}, time.Minute, 500*time.Millisecond)

	once := admin.run(t, "node", "token", "--single-use", "--valid", "7d")
	require.NoError(t, os.WriteFile(dir+"/token", []byte(once+"\r\n"), 0o600))
	cli.run(t, "join", "--token-file", dir+"/token", "--once", "--dir", dir+"/3", "--name", "third")
	requireExit(t, cli.with("CAIRN_JOIN_TOKEN="+once), 6, "third has used it", "join", "--once", "--dir", dir+"/4", "--name", "fourth")
	admin.run(t, "node", "token", "revoke", token)
	requireExit(t, cli, 6, "was revoked", "join", token, "--once", "--dir", dir+"/4", "--name", "fourth")

	admin.run(t, "volume", "create", "db", "--size", "500MiB")
	admin.run(t, "volume", "snapshot", "db", "--name", "monday")
	admin.run(t, "volume", "clone", "db@monday", "copy")
	info, err := client.ReadServerInfo(dir + "/1")
	require.NoError(t, err)
	size, err := exec.Command("nbdinfo", "--size", "nbd://"+info.NBD+"/db@monday").CombinedOutput()
	require.NoError(t, err, "%s", size)
	require.Equal(t, "1073741824\n", string(size))
	admin.run(t, "volume", "delete", "db@monday")
	requireExit(t, admin, 4, "not found", "volume", "clone", "db@monday", "again")

	require.NoError(t, os.WriteFile(file, []byte("dir: x\ndown_out: 600\n"), 0o600))
	for _, command := range [][]string{{"config", "check", file}, {"server", "--config", file}} {
		requireExit(t, cli, 2, file+`:2: down_out: "600" needs a unit`, command...)
	}
}
