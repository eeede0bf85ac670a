package e2e

import (
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/cairn-storage/cairn/client"
)

// The admin API serves the operator's certificate, warns of its expiry, and reloads it.
func TestAdminWithOwnCertificate(t *testing.T) {
	dir := t.TempDir()
	issue := func(days string) {
		out, err := exec.Command("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", days,
			"-subj", "/CN=admin", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", dir+"/key", "-out", dir+"/cert").CombinedOutput()
		require.NoError(t, err, "%s", out)
	}
	issue("3")
	cli := &tool{path: cairnBinary, env: []string{"HOME=" + dir}}
	node, said := startByHand(t, cli.with("CAIRN_ADMIN_TLS_CERT="+dir+"/cert", "CAIRN_ADMIN_TLS_KEY="+dir+"/key"), "AWS_SECRET",
		"server", "--bootstrap", "--dir", dir+"/node", "--listen", "127.0.0.1:"+freePort(t))
	info, err := client.ReadServerInfo(dir + "/node")
	require.NoError(t, err)
	url := strings.Replace(info.URL, "http:", "https:", 1)
	cli = cli.with(regexp.MustCompile(`AWS_\w+_KEY\w*=\S+`).FindAllString(said, -1)...)

	requireExit(t, cli, 6, "name its CA with --ca", "login", url)
	cli.run(t, "login", url, "--ca", dir+"/cert")
	require.Contains(t, cli.run(t, "status", "--json"), "certificate-expiring")

	issue("90")
	require.NoError(t, node.Signal(syscall.SIGHUP))
	require.EventuallyWithT(t, func(c *assert.CollectT) {
		_, errw, err := cli.try(t, "login", url, "--ca", dir+"/cert")
		require.NoError(c, err, errw)
		out, errw, err := cli.try(t, "status", "--json")
		require.NoError(c, err, errw)
		require.NotContains(c, out, "certificate-expiring")
	}, time.Minute, 200*time.Millisecond)
}
